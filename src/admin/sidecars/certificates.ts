import { dirname, join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { isOnThisHost } from "../../config/hosts.js";
import { readMaterial, type TlsMaterial, type TlsPaths } from "../../tls/material.js";
import { installedInstead, nodeNamed } from "../configuration/lookup.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";

/**
 * The certificate that a command shows to the sidecars: a node's on this host, or an administrator's where the
 * configuration names one. Null if the configuration has no TLS.
 * @throws CommandFailed when no certificate can be used.
 */
export async function requireMaterial(
  context: AdminContext,
  config: ClusterConfig,
  node: string | undefined,
  needs = "A command needs a certificate as well: run it as the sidecar's user on a node, or with the folder `admin` that `quorate tls init` makes.",
): Promise<TlsMaterial | null> {
  // The certificate of a witness cannot run administrative commands, so any other goes first.
  const named = config.nodes.find(({ id, witness }) => id === node && !witness)?.id;
  const ofNodes = candidatesOf(config, named, context.hosts);
  // Where `quorate tls init` has left it, on the machine of the administrator. It goes first: a node that was removed has a
  // certificate as well, and the members take no order from it.
  const admin = ofNodes.length > 0 ? [pathsIn(join(dirname(config.file), "quorate-tls", "admin"))] : [];
  const candidates = named === undefined ? [...admin, ...ofNodes] : [...ofNodes, ...admin];
  let refusal: string | null = null;
  for (const paths of candidates) {
    const read = await readMaterial(paths, { cluster: config.cluster, node: null, nowMs: Date.now() });
    if (read.kind === "read") return read.material;
    if (ofNodes.includes(paths))
      refusal ??= read.problems.map(({ file, message }) => `tls.${file}: ${message}`).join("\n");
  }
  if (refusal === null) return null;
  const installed = installedInstead(config.file);
  if (installed !== null) refusal += `\n${config.file} was read. This host also has ${installed}: add -c ${installed}`;
  throw new CommandFailed(EXIT.configuration, "no_usable_certificate", `${refusal}\n${needs}`);
}

/** The same for `--node`, before anything is done. Who names a node that is not there may have meant the order for it. */
export async function requireMaterialOf(
  context: AdminContext,
  config: ClusterConfig,
  flag: string | undefined,
): Promise<TlsMaterial | null> {
  return requireMaterial(context, config, flag === undefined ? undefined : nodeNamed(config, flag).id);
}

/** The files to try, each once: those of the named node first, then of this host's nodes, then of the others, and witnesses last. */
function candidatesOf(config: ClusterConfig, node: string | undefined, hosts: readonly string[]): TlsPaths[] {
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

function pathsIn(folder: string): TlsPaths {
  return { ca: join(folder, "ca.crt"), cert: join(folder, "tls.crt"), key: join(folder, "tls.key") };
}

/** The same for a command that can do without an answer: undefined if no certificate can be used. */
export async function materialIfAny(
  context: AdminContext,
  config: ClusterConfig,
  node: string,
): Promise<TlsMaterial | null | undefined> {
  try {
    return await requireMaterial(context, config, node);
  } catch (error) {
    if (error instanceof CommandFailed) return undefined;
    throw error;
  }
}
