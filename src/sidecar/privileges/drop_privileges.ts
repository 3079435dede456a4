/**
 * A sidecar started as root performs its privileged setup here, then permanently switches to the PostgreSQL OS user. It
 * accesses the node's directories only as that user, who could create symbolic links there:
 * docs/security/threat-model.md#running-as-root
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

/** Resources acquired before dropping root privileges. */
export interface FromRoot {
  /** Null if the binaries still have to be located. */
  readonly programs: Fitting | null;
  /** Null if the sidecar reads the files itself. */
  readonly tlsFiles: TlsFiles | null;
  /** The open recording file. Null if there is none or the sidecar opens it itself. */
  readonly record: FileHandle | null;
  readonly openPorts: OpenPorts;
}

/** Returns the resources that remain for the next sidecar in this process. The first sidecar closes the ports. */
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
      `could not create directory ${data_dir}: user ${user.name} has no permission, and root does not create ` +
        `directories where that user could move them. Hint: run install -d -o ${shellWord(user.name)} ` +
        `${shellWord(data_dir)}`,
    );
  const closed = await closedDirectory(user, data_dir);
  if (closed !== null)
    throw new StartRefused(
      `could not access data_dir: user ${user.name} has no search permission on ${closed}. Hint: grant execute ` +
        "(x) permission on that directory, or choose another data_dir.",
    );
  const programs = node.witness ? null : await programsOf(node, user);
  const record = recordPath === null ? null : await openRecord(recordPath, user);
  const tlsFiles = node.tls === null ? null : await rootFiles(node.tls, user);
  const ports = await openPorts(node, httpHost(node));
  becomeForGood(user);
  return { programs, tlsFiles, record, openPorts: ports };
}

/** Returns a privileged reader for the TLS files, or null if the user can read all of them. */
async function rootFiles(paths: TlsPaths, user: OsUser): Promise<TlsFiles | null> {
  const closed = await closedFiles(paths, user);
  if (closed.length === 0) return null;
  for (const { name, trouble } of closed)
    if (trouble !== null) throw new StartRefused(`tls.${name}: ${trouble.text}; ${trouble.next}`);
  return new RootFiles(paths, new Set(Object.values(paths).filter((path) => bentAt(path) === null)));
}

/**
 * Opens the file as root only at a path that the user cannot modify: a symbolic link could otherwise make root open any
 * file.
 */
async function openRecord(path: string, user: OsUser): Promise<FileHandle | null> {
  if (mayOpen(path, O_RDWR | O_APPEND | O_CREAT, user)) return null;
  const groups = asUser(user, () => process.getgroups?.() ?? []);
  if (!isOutOfReach(path, { uid: user.uid, groups }))
    throw new StartRefused(
      `--record: could not open ${path} for writing as user ${user.name}, which the sidecar runs as. Hint: ` +
        "remove the file or specify another one.",
    );
  return open(path, O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW, 0o600);
}

/**
 * Returns why a sidecar that has dropped root privileges cannot reload with this configuration, or null if it can.
 * Privileged ports were opened as root, and the privileged TLS reader is restricted to the old paths.
 */
export function needsRoot(now: NodeConfig, next: NodeConfig, { tlsFiles }: FromRoot): string | null {
  if (tlsFiles !== null && JSON.stringify(now.tls) !== JSON.stringify(next.tls))
    return "the TLS file paths have changed, and only root can read the TLS files";
  const low = [next.port, next.http.port].find((port) => port !== null && port < UNPRIVILEGED);
  return low == null ? null : `only root can listen on port ${low}`;
}
