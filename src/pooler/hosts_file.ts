/** The file that the configuration of PgBouncer includes: where its databases are. The agent alone writes it. */

import { open, rename, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import type { Place } from "./heard.js";

export interface Targets {
  readonly leader: Place;
  /** Followers that clients may read from. */
  readonly readers: readonly Place[];
  /** The single Postgres whose databases have moved to this leader. */
  readonly movedFrom?: Place;
}

/** A database for reads alone: `shop_ro` leads to `shop` on the followers. */
export interface ReadName {
  readonly name: string;
  readonly database: string;
}

/** An agent that begins after the end of a move finds here that it has taken place. */
export const movedLine = ({ host, port }: Place): string => `; the databases of ${host}:${port} have moved`;

export function hostsText({ leader, readers, movedFrom }: Targets, reads: readonly ReadName[]): string {
  const anywhere = readers.length === 0 ? [leader] : readers;
  // PgBouncer takes several hosts, and one port for all of them.
  const port = anywhere[0]?.port ?? leader.port;
  const hosts = anywhere.filter((place) => place.port === port).map(({ host }) => host);
  return [
    "; written by quorate pooler at each change of the leader",
    ...(movedFrom === undefined ? [] : [movedLine(movedFrom)]),
    ...reads.map(
      ({ name, database }) => `${quoted(name)} = host=${hosts.join(",")} port=${port} dbname='${escaped(database)}'`,
    ),
    `* = host=${leader.host} port=${leader.port}`,
    "",
  ].join("\n");
}

const quoted = (name: string): string =>
  /^[A-Za-z_][A-Za-z0-9_]*$/.test(name) ? name : `"${name.replaceAll('"', '""')}"`;
const escaped = (value: string): string => value.replaceAll("'", "''");

/**
 * Replaces the file at once, so that PgBouncer never reads half of it. Its mode stays. Debian's folder belongs to root, and only the
 * file to PgBouncer's user: then the file is written in place, and the RELOAD that follows makes good for a reader in between.
 * The file is synced: after a reboot PgBouncer starts from it, and the agent learns from it that a migration has cut over.
 */
export async function writeHosts(path: string, text: string): Promise<void> {
  const mode = (await stat(path).catch(() => null))?.mode ?? 0o644;
  const fresh = `${path}.new`;
  try {
    await writeFile(fresh, text, { mode: mode & 0o777, flush: true });
    await rename(fresh, path);
    const directory = await open(dirname(path), "r");
    await directory.sync().finally(() => directory.close());
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EACCES") throw error;
    await writeFile(path, text, { flush: true });
  }
}
