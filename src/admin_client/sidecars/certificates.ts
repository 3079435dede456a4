import { dirname, join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import { releaseKeyPaths } from "../../config/release_key_paths.js";
import { hintLine } from "../../core/failure.js";
import { inKubernetes } from "../../platform/deployment.js";
import { reissueAdministrator } from "../../platform/tls/administrator.js";
import { readMaterial, type TlsMaterial, type TlsPaths, type TlsProblem } from "../../platform/tls/material.js";
import { ReleaseKeys } from "../../platform/tls/release_keys.js";
import { otherInstalledConfig, requireNodeByName } from "../configuration/lookup.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";

/**
 * Loads the client certificate that a command presents to the sidecars: that of a local node, or the administrator's.
 * Returns null if TLS is not configured.
 * @param ownKeys the release keys of a process that renews the certificate itself. The default is those of the nodes.
 * @throws CommandFailed if no certificate is usable.
 */
export async function requireClientTls(
  context: AdminContext,
  config: ClusterConfig,
  node: string | undefined,
  hint = inKubernetes()
    ? hintLine("commands need a client certificate. Run this one in a database pod, with kubectl exec.")
    : hintLine(
        "commands need a client certificate. Run this one as root on a node, with sudo, or use the `admin` " +
          "directory that `quorate tls init` creates.",
      ),
  ownKeys?: ReleaseKeys,
): Promise<TlsMaterial | null> {
  // A witness certificate cannot run administrative commands, so prefer any other.
  const preferredNode = config.nodes.find(({ id, witness }) => id === node && !witness)?.id;
  const nodeCertificates = candidateCertificates(config, preferredNode, context.hosts);
  // `quorate tls init` writes the administrator's certificate here. It is preferred because a removed node still has a
  // certificate, but the members reject its requests.
  const authorityDir = join(dirname(config.file), "quorate-tls");
  const admin = nodeCertificates.length > 0 ? [pathsIn(join(authorityDir, "admin"))] : [];
  const candidates = preferredNode === undefined ? [...admin, ...nodeCertificates] : [...nodeCertificates, ...admin];
  const rejected: (readonly TlsProblem[])[] = [];
  for (const paths of candidates) {
    const reissued = admin.includes(paths) ? await reissueAdministrator(authorityDir, paths, config.cluster) : null;
    if (reissued !== null) return reissued;
    const releaseKeys = ownKeys ?? releaseKeysOfNodes(config, paths);
    const read = await readMaterial(paths, { cluster: config.cluster, node: null, nowMs: Date.now(), releaseKeys });
    if (read.kind === "read") return read.material;
    if (nodeCertificates.includes(paths) || hasCertificate(read.problems)) rejected.push(read.problems);
  }
  // A certificate that exists explains more than the paths of another host.
  const problems = rejected.find(hasCertificate) ?? rejected[0];
  if (problems === undefined) return null;
  let refusal = problems.map(({ file, message }) => `tls.${file}: ${message}`).join("\n");
  const installed = otherInstalledConfig(config.file);
  if (installed !== null)
    refusal += `\nThe configuration file in use is ${config.file}. This host also has ${installed}; to use it, add -c ${installed}`;
  throw new CommandFailed(EXIT.configuration, "no_usable_certificate", `${refusal}\n${hint}`);
}

/**
 * Like `requireClientTls`, but validates `--node` first. If that node does not exist, the request must not go to
 * another one.
 */
export async function requireClientTlsForNode(
  context: AdminContext,
  config: ClusterConfig,
  flag: string | undefined,
): Promise<TlsMaterial | null> {
  return requireClientTls(context, config, flag === undefined ? undefined : requireNodeByName(config, flag).id);
}

/** The distinct certificates to try, in order: the specified node, local nodes, other nodes, witnesses. */
function candidateCertificates(config: ClusterConfig, node: string | undefined, hosts: readonly string[]): TlsPaths[] {
  const rank = ({ id, host, witness }: NodeConfig) =>
    id === node ? 0 : witness ? 3 : isOnThisHost(host, hosts) ? 1 : 2;
  const sorted = [...config.nodes].sort((a, b) => rank(a) - rank(b));
  const seen = new Set<string>();
  return sorted.flatMap(({ tls }) => {
    if (tls === null || seen.has(tls.key)) return [];
    seen.add(tls.key);
    return [tls];
  });
}

/** All nodes may have the same paths, and only the key of the local one decrypts this file. */
function releaseKeysOfNodes(config: ClusterConfig, { key }: TlsPaths): ReleaseKeys {
  const paths = config.nodes.filter(({ tls }) => tls?.key === key).map((node) => releaseKeyPaths(config, node));
  // Those in `data_dir` come last, because its disk may hang.
  return new ReleaseKeys([...paths.flatMap((each) => each.slice(0, -1)), ...paths.flatMap((each) => each.slice(-1))]);
}

function hasCertificate(problems: readonly TlsProblem[]): boolean {
  return !problems.some(({ file, code }) => file === "cert" && code === "file_missing");
}

function pathsIn(directory: string): TlsPaths {
  return { ca: join(directory, "ca.crt"), cert: join(directory, "tls.crt"), key: join(directory, "tls.key") };
}

/** Like `requireClientTls`, but returns undefined if no certificate is usable. */
export async function optionalClientTls(
  context: AdminContext,
  config: ClusterConfig,
  node: string,
): Promise<TlsMaterial | null | undefined> {
  try {
    return await requireClientTls(context, config, node);
  } catch (error) {
    if (error instanceof CommandFailed) return undefined;
    throw error;
  }
}
