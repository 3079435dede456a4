/** Rereads the configuration of a running sidecar and checks whether the sidecar can reload with it. */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { loadConfig } from "../../config/load.js";
import { formatProblem } from "../../config/problems.js";
import { loadProblemLocator } from "../../config/source.js";
import type { AdminRefusal, AdminRefusalCode } from "../../core/messages/admin_requests.js";
import { checkReloadSafety, type ReloadClusterStatus } from "../../core/status/reload_refusal.js";
import { inKubernetes } from "../../platform/deployment.js";
import { shellQuote } from "../../platform/shell_quote.js";
import type { PrivilegedResources } from "../../sidecar/node/privileges/drop_privileges.js";
import { reasonReloadNeedsRoot } from "../../sidecar/node/privileges/drop_privileges.js";
import { checkNewPort } from "../../sidecar/node/privileges/privileged_ports.js";
import { postgresRestartReason, validateNode } from "./dry_run.js";

export interface NodeConfiguration {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
}

export type RereadResult =
  ({ readonly kind: "taken" } & NodeConfiguration) | { readonly kind: "refused"; readonly refusal: AdminRefusal };

export interface RereadOptions {
  readonly current: NodeConfiguration;
  readonly privileged: PrivilegedResources | null;
  /** Null if the sidecar has only just started. */
  readonly observed: ReloadClusterStatus | null;
  readonly force: boolean;
  /** The content that `automatic.reload` has read. Without it, the file is read now. */
  readonly text?: string;
}

export async function rereadConfiguration({
  current,
  privileged,
  observed,
  force,
  text,
}: RereadOptions): Promise<RereadResult> {
  const { file } = current.config;
  const { id } = current.node;
  const localReloadCommand = inKubernetes()
    ? `kubectl delete pod ${id}`
    : `on ${current.node.host}: sudo quorate reload -c ${shellQuote(file)} --node ${id}`;
  const refused = (code: AdminRefusalCode, reason: string, nextStep: string): RereadResult => ({
    kind: "refused",
    refusal: { code, reason, missing: [], nextStep },
  });
  const rootHint =
    privileged === null ? "" : `; if only root can read that file or a file it references, run ${localReloadCommand}`;
  const fixHint = inKubernetes()
    ? "correct the chart's values, and run helm upgrade"
    : `fix ${file} on ${current.node.host}, then run the command again${rootHint}`;
  const secrets = privileged === null ? "read" : "passwords";
  const source = { file, env: process.env, secrets, node: id } as const;
  const read = await loadConfig(text === undefined ? source : { ...source, text });
  if (read.kind === "refused")
    return refused("configuration_refused", read.problems.map(formatProblem).join("\n"), fixHint);
  const node = read.config.nodes.find((entry) => entry.id === id);
  if (node === undefined)
    return refused("configuration_refused", `node ${id}, which this sidecar runs, is not defined in ${file}`, fixHint);
  const next = { config: read.config, node };
  const restartReason =
    describeUnreloadableChange(current, next) ??
    (privileged === null ? null : reasonReloadNeedsRoot(current.node, node, privileged));
  if (restartReason !== null) return refused("needs_its_host", restartReason, localReloadCommand);
  // Check the port first: a sidecar that exits because its port is in use could not start again.
  const portError = await checkNewPort(current.node, node);
  if (portError !== null) return refused("configuration_refused", portError, fixHint);
  const problemAt = await loadProblemLocator(file);
  // The hints describe a manual reload.
  const problems = (await validateNode(node, { kind: "reload", running: current.node })).map((entry) =>
    problemAt(id, entry.key, text === undefined ? `${entry.text}; ${entry.next}` : entry.text),
  );
  if (problems.length > 0) return refused("configuration_refused", problems.map(formatProblem).join("\n"), fixHint);
  if (force || observed === null) return { kind: "taken", ...next };
  const refusal = checkReloadSafety(withoutRemoved(observed, read.config), id, await postgresRestartReason(node));
  return refusal === null ? { kind: "taken", ...next } : { kind: "refused", refusal };
}

/** With `automatic.membership`, a dead member is removed only after the leader has loaded a file that omits it. */
function withoutRemoved(observed: ReloadClusterStatus, { automatic, nodes }: ClusterConfig): ReloadClusterStatus {
  if (automatic?.membership !== true || observed.ruleset === null) return observed;
  const cohort = observed.ruleset.cohort.filter((member) => nodes.some(({ id }) => id === member));
  return { ...observed, ruleset: { cohort } };
}

/**
 * Describes a change that requires a full restart, because the data would be left behind or belong to another cluster.
 */
function describeUnreloadableChange(current: NodeConfiguration, next: NodeConfiguration): string | null {
  if (current.config.cluster !== next.config.cluster)
    return (
      `the configuration file is for cluster "${next.config.cluster}", but this sidecar belongs to cluster ` +
      `"${current.config.cluster}"`
    );
  const dataDirChanged =
    current.node.data_dir !== next.node.data_dir || current.node.postgres.data_dir !== next.node.postgres.data_dir;
  return dataDirChanged ? "data_dir has changed, but the data is still in the old directory" : null;
}
