/** The file with the database addresses that PgBouncer's configuration includes. Only the agent writes it. */

import { readFileSync } from "node:fs";
import { chmod, stat, writeFile } from "node:fs/promises";
import { OWN_USER, writeFileDurably } from "../../../platform/durable_files.js";
import { hasCode } from "../../../platform/errors.js";
import type { HostPort } from "../decide/node_view.js";
import type { StandaloneSource } from "../decide/standalone_source.js";
import { type DatabaseLine, FALLBACK, formatLine, parseLines, quoteValue } from "./database_lines.js";

export interface Targets {
  readonly leader: HostPort;
  /** Followers that clients may read from. */
  readonly readers: readonly HostPort[];
  /** The standalone server whose databases were migrated to this leader. */
  readonly migratedFrom?: HostPort;
}

/** A read-only alias: for example, `shop_ro` routes to `shop` on the followers. */
export interface ReadName {
  readonly name: string;
  readonly database: string;
}

/**
 * Records the cutover for an agent that starts after the migration has ended. The text is parsed and must not change.
 */
export const migratedLine = ({ host, port }: HostPort): string => `; the databases of ${host}:${port} have moved`;

/**
 * A database line that no client uses. SHOW DATABASES shows whether PgBouncer has read the file up to this last line.
 */
export const MARKER = "quorate_route";

/** Identifies a file that was written before any leader was known. The text is parsed and must not change. */
export const NO_LEADER_LINE = "; no leader is known yet";

/** Precedes the copy of a line of `--databases`, for an agent that starts while that file is invalid. */
const COPY = ";databases: ";

/** @param lines of `--databases`. Their `host` and `port` are replaced. */
export function hostsText(
  { leader, readers, migratedFrom }: Targets,
  reads: readonly ReadName[],
  lines: readonly DatabaseLine[] = [],
): string {
  const readTargets = readers.length === 0 ? [leader] : readers;
  // PgBouncer accepts several hosts, but only one port for all of them.
  const port = readTargets[0]?.port ?? leader.port;
  const hosts = readTargets.filter((address) => address.port === port).map(({ host }) => host);
  const named = new Set(lines.map(({ name }) => name));
  for (const name of [FALLBACK, ...reads.map(({ name }) => name)]) named.delete(name);
  return [
    "; written by quorate pooler at each change of the leader",
    ...(migratedFrom === undefined ? [] : [migratedLine(migratedFrom)]),
    ...lines.map((line) => COPY + formatLine(line)),
    ...reads.map(({ name, database }) =>
      routed(name, { host: hosts.join(","), port }, optionsOf(name, lines), { dbname: quoteValue(database) }),
    ),
    ...[...named, FALLBACK].map((name) => routed(name, leader, optionsOf(name, lines))),
    "",
  ].join("\n");
}

/**
 * It has the options of the fallback, which PgBouncer would otherwise validate only when a client connects.
 * @param stamp differs for each RELOAD.
 */
export function markerLine({ leader }: Targets, lines: readonly DatabaseLine[], stamp: string): string {
  return `${routed(MARKER, leader, optionsOf(FALLBACK, lines), { dbname: stamp, min_pool_size: "0" })}\n`;
}

type Options = DatabaseLine["options"];

const optionsOf = (name: string, lines: readonly DatabaseLine[]): Options =>
  lines.findLast((line) => line.name === name)?.options ?? {};

function routed(name: string, { host, port }: HostPort, options: Options, fixed: Options = {}): string {
  const address = { host, port: String(port) };
  return formatLine({ name, options: { ...address, ...options, ...address, ...fixed } });
}

/** The lines of `--databases` that an earlier agent has written to this file. */
export function copiedLines(file: string): readonly DatabaseLine[] {
  const copies = hostsFileText(file)
    .split("\n")
    .filter((line) => line.startsWith(COPY));
  return parseLines(copies.map((line) => line.slice(COPY.length)).join("\n"));
}

/** Empty before the first start, when the file does not exist. */
export function hostsFileText(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}

/**
 * Replaces the file atomically, so that PgBouncer never reads a partial file. The mode is preserved unless the file
 * contains a password. On Debian the directory belongs to root and only the file to PgBouncer's user. The file is then
 * overwritten in place, and the RELOAD that follows corrects any partial read. The file is synced because PgBouncer
 * starts from it after a reboot, and the agent uses it to detect an earlier cutover.
 */
export async function writeHosts(path: string, text: string): Promise<void> {
  const before = ((await stat(path).catch(() => null))?.mode ?? 0o644) & 0o777;
  const mode = text.includes(" password=") ? before & 0o700 : before;
  try {
    await writeFileDurably({ path, content: Buffer.from(text), user: OWN_USER, mode });
  } catch (error) {
    if (!hasCode((error as Error).cause ?? error, "EACCES")) throw error;
    if (mode !== before) await chmod(path, mode);
    await writeFile(path, text, { flush: true });
  }
}

/** @param file the include file, as an earlier agent wrote it. */
export function loadStandaloneSource(address: HostPort, file: string): StandaloneSource {
  return { ...address, isCutOver: hostsFileText(file).split("\n").includes(migratedLine(address)) };
}
