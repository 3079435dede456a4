/**
 * A sidecar started as root performs its privileged setup here, then permanently switches to the PostgreSQL OS user. It
 * accesses the node's directories only as that user, who could create symbolic links there:
 * docs/security/threat-model.md#running-as-root
 */

import { constants, existsSync } from "node:fs";
import { type FileHandle, open } from "node:fs/promises";
import { bootstrapRecordDir, type ClusterConfig, type NodeConfig } from "../../../config/cluster_config.js";
import { Failure } from "../../../core/failure.js";
import { findUnsafeComponent, isProtectedFrom } from "../../../platform/path_safety.js";
import { findInaccessibleDirectory, type OsUser } from "../../../platform/process/os_user.js";
import { asUser, switchUserPermanently } from "../../../platform/process/switch_user.js";
import { startPriorityHelper } from "../../../platform/scheduling/server_priority.js";
import { shellQuote } from "../../../platform/shell_quote.js";
import type { TlsFiles } from "../../../platform/tls/files.js";
import type { TlsPaths } from "../../../platform/tls/material.js";
import { PrivilegedTlsFiles } from "../../../platform/tls/privileged_files.js";
import type { BinarySelection } from "../../../postgres/binaries/selection.js";
import { httpHost, reclaimHttpPort } from "../http_port.js";
import { prepareNodeDirectories, prepareUserDirectory } from "./directories.js";
import { canOpenAs, findNodeBinaries, findUnreadableFiles, resolveNodeUser } from "./node_user.js";
import { FIRST_UNPRIVILEGED_PORT, type OpenPorts, openPorts } from "./privileged_ports.js";

/** Resources acquired before dropping root privileges. */
export interface PrivilegedResources {
  /** Null if the binaries still have to be located. */
  readonly programs: BinarySelection | null;
  /** Null if the sidecar reads the files itself. */
  readonly tlsFiles: TlsFiles | null;
  /** The open recording file. Null if there is none or the sidecar opens it itself. */
  readonly record: FileHandle | null;
  readonly openPorts: OpenPorts;
}

/** Returns the resources that remain for the next sidecar in this process. The first sidecar closes the ports. */
export function resourcesAfterReload(root: PrivilegedResources): PrivilegedResources {
  return { ...root, programs: null, openPorts: new Map() };
}

const { O_APPEND, O_CREAT, O_NOFOLLOW, O_RDWR } = constants;

/** Returns null if the process is not root. */
export async function dropPrivileges(
  config: ClusterConfig,
  node: NodeConfig,
  recordPath: string | null,
): Promise<PrivilegedResources | null> {
  if (process.geteuid?.() !== 0) return null;
  const { data_dir } = node;
  const user = await resolveNodeUser(node);
  prepareNodeDirectories({ dataDir: data_dir, cluster: config.cluster, node: node.id, user });
  if (!existsSync(data_dir))
    throw new Failure(
      "start_refused",
      `could not create directory ${data_dir}: user ${user.name} has no permission, and root does not create ` +
        "directories where that user could move them",
      { hint: `run install -d -o ${shellQuote(user.name)} ${shellQuote(data_dir)}`, layout: "open" },
    );
  const inaccessible = await findInaccessibleDirectory(user, data_dir);
  if (inaccessible !== null)
    throw new Failure(
      "start_refused",
      `could not access data_dir: user ${user.name} has no search permission on ${inaccessible}`,
      { hint: "grant execute (x) permission on that directory, or choose another data_dir" },
    );
  const programs = node.witness ? null : await findNodeBinaries(node, user);
  const record = recordPath === null ? null : await openRecord(recordPath, user);
  const tlsFiles = node.tls === null ? null : await createPrivilegedTlsReader(node.tls, user);
  if ((node.http.port ?? FIRST_UNPRIVILEGED_PORT) < FIRST_UNPRIVILEGED_PORT)
    await reclaimHttpPort(node, httpHost(node), (run) => asUser(user, run));
  const ports = await openPorts(node, httpHost(node));
  if (config.kubernetes === undefined) prepareRecordDirectory(config, user);
  if (!node.witness) startPriorityHelper(user);
  switchUserPermanently(user);
  return { programs, tlsFiles, record, openPorts: ports };
}

function prepareRecordDirectory(config: ClusterConfig, user: OsUser): void {
  try {
    prepareUserDirectory(bootstrapRecordDir(config), user);
  } catch {
    // The configuration may be read-only. The sidecar then uses the home directory, and reports if that fails too.
  }
}

/** Returns a privileged reader for the TLS files, or null if the user can read all of them. */
async function createPrivilegedTlsReader(paths: TlsPaths, user: OsUser): Promise<TlsFiles | null> {
  const inaccessible = await findUnreadableFiles(paths, user);
  if (inaccessible.length === 0) return null;
  for (const { name, problem } of inaccessible)
    if (problem !== null) throw new Failure("start_refused", `tls.${name}: ${problem.text}; ${problem.next}`);
  return new PrivilegedTlsFiles(
    paths,
    new Set(Object.values(paths).filter((path) => findUnsafeComponent(path) === null)),
  );
}

/**
 * Opens the file as root only at a path that the user cannot modify: a symbolic link could otherwise make root open any
 * file.
 */
async function openRecord(path: string, user: OsUser): Promise<FileHandle | null> {
  if (canOpenAs(path, O_RDWR | O_APPEND | O_CREAT, user)) return null;
  const groups = asUser(user, () => process.getgroups?.() ?? []);
  if (!isProtectedFrom(path, { uid: user.uid, groups }))
    throw new Failure(
      "start_refused",
      `--record: could not open ${path} for writing as user ${user.name}, which the sidecar runs as`,
      { hint: "remove the file or specify another one" },
    );
  return open(path, O_RDWR | O_APPEND | O_CREAT | O_NOFOLLOW, 0o600);
}

/**
 * Returns why a sidecar that has dropped root privileges cannot reload with this configuration, or null if it can.
 * Privileged ports were opened as root, and the privileged TLS reader is restricted to the old paths.
 */
export function reasonReloadNeedsRoot(
  current: NodeConfig,
  next: NodeConfig,
  { tlsFiles }: PrivilegedResources,
): string | null {
  if (tlsFiles !== null && JSON.stringify(current.tls) !== JSON.stringify(next.tls))
    return "the TLS file paths have changed, and only root can read the TLS files";
  const privilegedPort = [next.port, next.http.port].find((port) => port !== null && port < FIRST_UNPRIVILEGED_PORT);
  return privilegedPort == null ? null : `only root can listen on port ${privilegedPort}`;
}
