/**
 * `quorate init`: creates whatever is missing in the administrator's working directory. A bundle links to the
 * configuration and certificates instead of copying them, so that an edit or a renewal cannot leave it outdated.
 */

import { realpath } from "node:fs/promises";
import { dirname, isAbsolute, join, relative, resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { AdminContext } from "../../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../../admin_client/errors.js";
import type { ClusterConfig, NodeConfig } from "../../../config/cluster_config.js";
import { loadConfig } from "../../../config/load.js";
import { formatProblem, type Problem } from "../../../config/problems.js";
import { CLUSTER_NAME } from "../../../config/schema.js";
import { isFailure } from "../../../core/failure.js";
import { errorMessage } from "../../../platform/errors.js";
import { exists, readIfExists } from "../../../platform/exists.js";
import type { Identity } from "../../../platform/tls/identity.js";
import { readMaterial } from "../../../platform/tls/material.js";
import {
  BUNDLES_DIR,
  CERTIFICATE_DAYS,
  CONFIG_FILE,
  certificateNames,
  NODE_FILE,
  NODE_TLS_DIR,
  TLS_DIR,
  TLS_FILES,
  tlsPathsIn,
} from "../layout.js";
import { NewFiles, requireTrustedPath, writeFailed } from "../new_files.js";
import { type NodeArguments, readNodeList } from "../node_list.js";
import { configText, type NewCluster } from "./config_template.js";

export interface InitRequest extends NodeArguments, Pick<NewCluster, "detectMs" | "backupDir"> {
  readonly dir: string;
  readonly cluster: string | null;
  readonly dataRoot: string | null;
}

export interface InitResult {
  /** Absolute, like all paths here. */
  readonly dir: string;
  readonly config: ClusterConfig;
  readonly warnings: readonly Problem[];
  readonly created: readonly string[];
}

type Context = Pick<AdminContext, "env">;

const PRIVATE_DIRECTORY = 0o700;

export const bundleDir = (dir: string, id: string): string => join(dir, BUNDLES_DIR, id);

export async function initWorkingDirectory(context: Context, request: InitRequest): Promise<InitResult> {
  const dir = resolve(request.dir);
  const file = join(dir, CONFIG_FILE);
  const wanted = readRequest(request);
  const isNew = !(await exists(file).catch((error: unknown) => Promise.reject(writeFailed(error))));
  requireTrustedPath(context, file);
  if (isNew) await requireNoOtherConfig(dir, wanted);
  const text = isNew && wanted !== null ? configText(wanted) : null;
  const loaded = await loadConfig({
    file,
    env: context.env,
    secrets: "skip",
    strict: true,
    ...(text === null ? {} : { text }),
  });
  if (loaded.kind === "refused")
    throw new CommandFailed(EXIT.configuration, "invalid_config", loaded.problems.map(formatProblem).join("\n"));
  const { config, warnings } = loaded;
  if (wanted !== null) requireSameCluster(config, wanted);
  requireBundledTls(config, dir);
  let issued: readonly string[] = [];
  const created = await NewFiles.allOrNone(async (files) => {
    await files.directory(dir, PRIVATE_DIRECTORY);
    if (text !== null) await files.file(file, text, 0o644);
    issued = await writeCertificates(context, files, config, join(dir, TLS_DIR));
    for (const { id } of config.nodes) await writeBundle(context, files, dir, id);
  });
  // A bundle links to its certificate, so it has changed if that was replaced.
  return { dir, config, warnings, created: [...new Set([...created, ...issued.map((id) => bundleDir(dir, id))])] };
}

/** Returns null if the request names no cluster, and so refers to the existing file. */
function readRequest(request: InitRequest): NewCluster | null {
  const { cluster, dataRoot, detectMs, backupDir, hosts, witnesses, zones } = request;
  if (
    (cluster ?? dataRoot ?? detectMs ?? backupDir) === undefined &&
    hosts.length + witnesses.length + zones.length === 0
  )
    return null;
  if (cluster === null)
    throw new CommandFailed(EXIT.usage, "missing_argument", "missing cluster name", { hint: "specify --cluster NAME" });
  if (!CLUSTER_NAME.test(cluster))
    throw new CommandFailed(EXIT.usage, "invalid_cluster_name", `invalid cluster name ${JSON.stringify(cluster)}`, {
      hint: "use at most 63 letters, digits, `_`, `.` and `-`, beginning with a letter or digit",
    });
  if (dataRoot !== null) requirePlainPath("--data-dir", "invalid_data_dir", dataRoot);
  if (backupDir !== undefined) requirePlainPath("--backup", "invalid_argument", backupDir);
  return { cluster, dataRoot, detectMs, backupDir, nodes: readNodeList(request) };
}

function requirePlainPath(option: string, code: string, path: string): void {
  if (isAbsolute(path) && !/[$\p{Cc}]/u.test(path)) return;
  const hint = "specify an absolute path without `$`";
  throw new CommandFailed(EXIT.usage, code, `invalid ${option} ${JSON.stringify(path)}`, { hint });
}

async function requireNoOtherConfig(dir: string, wanted: NewCluster | null): Promise<void> {
  const other = join(dir, "quorate.yml");
  if (await exists(other))
    throw new CommandFailed(
      EXIT.refused,
      "config_exists",
      `${other} exists, and a new ${CONFIG_FILE} would take precedence`,
      { hint: `rename it to ${CONFIG_FILE}, or specify another directory with --dir` },
    );
  if (wanted === null)
    throw new CommandFailed(
      EXIT.usage,
      "missing_argument",
      `missing hosts: ${dir} has no ${CONFIG_FILE} that lists them`,
      { hint: "run quorate init --cluster NAME HOST HOST HOST", layout: "open" },
    );
}

/** The file may have been edited since, as long as it still agrees with every argument. */
function requireSameCluster({ cluster, nodes, timings, file }: ClusterConfig, wanted: NewCluster): void {
  const { detectMs = timings.detect_ms, backupDir } = wanted;
  const backsUp = ({ backup }: NodeConfig) =>
    backupDir === undefined || isDeepStrictEqual(backup?.repository, { kind: "path", path: resolve(backupDir) });
  const isListed = ({ id, host, witness, zone }: NewCluster["nodes"][number]) =>
    nodes.some(
      (node) =>
        node.id === id &&
        node.host === host &&
        node.witness === witness &&
        (zone === null || node.labels.zone === zone) &&
        (wanted.dataRoot === null || node.data_dir === join(wanted.dataRoot, id)),
    );
  const hasSameKeys = cluster === wanted.cluster && detectMs === timings.detect_ms && nodes.some(backsUp);
  if (hasSameKeys && nodes.length === wanted.nodes.length && wanted.nodes.every(isListed)) return;
  throw new CommandFailed(EXIT.refused, "config_exists", `${file} already exists and differs from the arguments`, {
    hint: "edit the file and run quorate init without hosts, or specify another directory with --dir",
  });
}

/** Requires that every node reads its certificate from where a bundle has it, given the directory of the file. */
export function requireBundledTls({ nodes, file }: ClusterConfig, dir: string): void {
  const other = nodes.find(({ tls }) => !isDeepStrictEqual(tls, tlsPathsIn(join(dir, NODE_TLS_DIR))));
  if (other === undefined) return;
  throw new CommandFailed(
    EXIT.configuration,
    "unsupported_tls_paths",
    `${file} does not use the TLS files of a bundle for ${other.id}`,
    {
      hint:
        "set `tls: { ca: tls/ca.crt, cert: tls/tls.crt, key: tls/tls.key }` at the top level, or install the " +
        "files by hand",
    },
  );
}

/** Returns the nodes whose certificates were written. */
async function writeCertificates(
  context: Context,
  files: NewFiles,
  config: ClusterConfig,
  dir: string,
): Promise<string[]> {
  // Imported lazily, because the module is large and help does not need it.
  const { identityDir, isOutdated, writeCertificateDir } = await import("../../../platform/tls/certificate_dir.js");
  const { cluster } = config;
  const ca = tlsPathsIn(dir).ca;
  if (config.founded && !(await exists(ca)))
    throw new CommandFailed(
      EXIT.refused,
      "ca_missing",
      `could not find the CA of cluster ${cluster}: ${ca} does not exist, and the running nodes would reject a new CA`,
      { hint: "run the command in the directory where the cluster's certificates were created" },
    );
  const all: { identity: Identity; hosts: string[] }[] = [
    { identity: { kind: "admin" }, hosts: [] },
    ...config.nodes.map((node) => ({
      identity: { kind: "node" as const, node: node.id },
      hosts: certificateNames(node),
    })),
  ];
  const members: typeof all = [];
  const authority = (await exists(join(dir, "ca.key"))) ? await readIfExists(ca) : null;
  for (const member of all) {
    const paths = { ...tlsPathsIn(identityDir(dir, member.identity)), ca };
    requireTrustedPath(context, paths.key);
    const cert = await readIfExists(paths.cert);
    if (cert === null || (authority !== null && isOutdated(cert, authority, member.hosts[0], Date.now())))
      members.push(member);
    else await requireUsable(paths, cluster, member.identity);
  }
  // The key of the CA is needed only to issue a certificate, and may be stored elsewhere.
  if (members.length === 0) return [];
  await files.directory(dir, PRIVATE_DIRECTORY, "recursive");
  for (const { identity } of members) await files.directory(identityDir(dir, identity), PRIVATE_DIRECTORY, "recursive");
  const { nodes } = config;
  await writeCertificateDir({
    dir,
    cluster,
    members,
    nodes,
    renew: false,
    days: CERTIFICATE_DAYS,
    nowMs: Date.now(),
  }).catch((error: unknown) => {
    if (!isFailure(error, "INVALID_CERTIFICATE_DIR")) throw error;
    throw new CommandFailed(EXIT.failed, "tls_init_failed", `could not create certificates: ${errorMessage(error)}`);
  });
  for (const { identity } of members) await requireUsable(tlsPathsIn(identityDir(dir, identity)), cluster, identity);
  return members.flatMap(({ identity }) => (identity.kind === "node" ? [identity.node] : []));
}

async function requireUsable(paths: ReturnType<typeof tlsPathsIn>, cluster: string, identity: Identity): Promise<void> {
  const node = identity.kind === "node" ? identity.node : null;
  const read = await readMaterial(paths, { cluster, node, nowMs: Date.now() });
  if (read.kind === "read") return;
  throw new CommandFailed(
    EXIT.refused,
    "unusable_certificate",
    `could not use the certificate of ${node ?? "the administrator"} for cluster ${cluster}:\n` +
      read.problems.map(({ message }) => message).join("\n"),
  );
}

async function writeBundle(context: Context, files: NewFiles, dir: string, id: string): Promise<void> {
  const bundle = bundleDir(dir, id);
  const conflict = (path: string) =>
    new CommandFailed(EXIT.refused, "bundle_differs", `${path} exists and differs from what quorate init would write`, {
      hint: "move it aside and repeat the command",
    });
  const nodeFile = join(bundle, NODE_FILE);
  const tlsDir = join(bundle, NODE_TLS_DIR);
  for (const path of [nodeFile, tlsDir]) requireTrustedPath(context, path);
  await files.directory(tlsDir, PRIVATE_DIRECTORY);
  const line = `QUORATE_NODE=${id}\n`;
  const existing = await readIfExists(nodeFile);
  if (existing === null) await files.file(nodeFile, line, 0o644);
  else if (existing !== line) throw conflict(nodeFile);
  // One link per file, because scp -r of OpenSSH 9.2 does not follow a link to a directory.
  const [linked, certificates] = [tlsPathsIn(tlsDir), tlsPathsIn(join(dir, TLS_DIR, "nodes", id))];
  const links = [
    [join(bundle, CONFIG_FILE), join(dir, CONFIG_FILE)],
    ...TLS_FILES.map((name) => [linked[name], certificates[name]] as const),
  ] as const;
  for (const [path, target] of links) {
    if (!(await exists(path))) await files.symlink(path, relative(dirname(path), target));
    if ((await realpath(path)) !== (await realpath(target))) throw conflict(path);
  }
}
