/**
 * A sidecar that is started as root does here what only root can, and then becomes Postgres' user for good. It reads
 * and writes below the node's directories only as that user, who could plant links there: docs/security/threat-model.md#running-as-root
 */
import { constants, existsSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { asUser, becomeForGood } from "../../platform/become_user.js";
import { closedDirectory, type OsUser } from "../../platform/os_user.js";
import { shellWord } from "../../platform/shell_word.js";
import type { Fitting } from "../../postgres/programs/fitting.js";
import type { TlsFiles } from "../../tls/files.js";
import type { TlsPaths } from "../../tls/material.js";
import { RootFiles } from "../../tls/root_files.js";
import { httpHost } from "../endpoints.js";
import { StartRefused } from "../state.js";
import { giveDirectories } from "./directories.js";
import { closedFiles, mayOpen, programsOf, userOf } from "./node_user.js";
import { type OpenPorts, openPorts, UNPRIVILEGED } from "./open_ports.js";
import { bentAt, isOutOfReach } from "./out_of_reach.js";

/** What the sidecar keeps from the time when it was root. */
export interface FromRoot {
  /** Null: to be looked for. */
  readonly programs: Fitting | null;
  /** Null: the sidecar reads the files itself. */
  readonly tlsFiles: TlsFiles | null;
  /** The open record file; null: there is none, or the sidecar opens it itself. */
  readonly record: FileHandle | null;
  readonly openPorts: OpenPorts;
}

/** What is left of it for the next sidecar of this process: ports are closed with the first one. */
export function forNext(root: FromRoot): FromRoot {
  return { ...root, programs: null, openPorts: new Map() };
}

const { O_APPEND, O_CREAT, O_NOFOLLOW, O_RDWR } = constants;

/** Returns null if the process is not root. */
export async function leaveRoot(
  config: ClusterConfig,
  node: NodeConfig,
  recordPath: string | null,
): Promise<FromRoot | null> {
  if (process.geteuid?.() !== 0) return null;
  const { data_dir } = node;
  const user = await userOf(node);
  giveDirectories({ dataDir: data_dir, cluster: config.cluster, node: node.id, user });
  if (!existsSync(data_dir))
    throw new StartRefused(
      `user ${user.name} may not make ${data_dir}, and root makes nothing where that user could move it; type: ` +
        `install -d -o ${shellWord(user.name)} ${shellWord(data_dir)}`,
    );
  const closed = await closedDirectory(user, data_dir);
  if (closed !== null)
    throw new StartRefused(
      `user ${user.name} may not enter ${closed}; give it x permission there, or put data_dir elsewhere`,
    );
  const programs = node.witness ? null : await programsOf(node, user);
  const record = recordPath === null ? null : await openRecord(recordPath, user);
  const tlsFiles = node.tls === null ? null : await rootFiles(node.tls, user);
  const ports = await openPorts(node, httpHost(node));
  becomeForGood(user);
  return { programs, tlsFiles, record, openPorts: ports };
}

/** What reads the TLS files if only root may; null: this user may read all of them. */
async function rootFiles(paths: TlsPaths, user: OsUser): Promise<TlsFiles | null> {
  const closed = await closedFiles(paths, user);
  if (closed.length === 0) return null;
  for (const { name, trouble } of closed)
    if (trouble !== null) throw new StartRefused(`tls.${name}: ${trouble.text}; ${trouble.next}`);
  return new RootFiles(paths, new Set(Object.values(paths).filter((path) => bentAt(path) === null)));
}

/** Root opens the file only where this user cannot: a link of this user's would lead root to any file. */
async function openRecord(path: string, user: OsUser): Promise<FileHandle | null> {
  if (mayOpen(path, O_RDWR | O_APPEND | O_CREAT, user)) return null;
  const groups = asUser(user, () => process.getgroups?.() ?? []);
  if (!isOutOfReach(path, { uid: user.uid, groups }))
    throw new StartRefused(
      `--record: ${path} cannot be written by ${user.name}, as whom the sidecar runs; remove it, or name another file`,
    );
  return open(path, O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW, 0o600);
}

/**
 * Why a sidecar that was root once, and is Postgres' user for good, cannot begin anew with these values; null: it can.
 * Root has opened the low ports, and the process that reads the TLS files as root knows the old paths alone.
 */
export function needsRoot(now: NodeConfig, next: NodeConfig, { tlsFiles }: FromRoot): string | null {
  if (tlsFiles !== null && JSON.stringify(now.tls) !== JSON.stringify(next.tls))
    return "only root may read the TLS files, and the file names others than before";
  const low = [next.port, next.http.port].find((port) => port !== null && port < UNPRIVILEGED);
  return low == null ? null : `only root may open the port ${low}`;
}
