/** Rereads the configuration of a running sidecar and checks whether the sidecar can reload with it. */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { loadConfig } from "../../config/load.js";
import { formatProblem } from "../../config/problems.js";
import { placesIn } from "../../config/source.js";
import type { OrderRefusal, OrderRefusalCode } from "../../core/messages/operators.js";
import { type SeenCluster, whyNotReload } from "../../core/status/reload_refusal.js";
import { shellWord } from "../../platform/shell_word.js";
import type { FromRoot } from "../privileges/drop_privileges.js";
import { needsRoot } from "../privileges/drop_privileges.js";
import { portTrouble } from "../privileges/open_ports.js";
import { tryNode, whyStartsAnew } from "./dry_run.js";

export interface Configured {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
}

export type ReadAgain =
  | ({ readonly kind: "taken" } & Configured)
  | { readonly kind: "refused"; readonly refusal: OrderRefusal };

export interface Asked {
  readonly now: Configured;
  readonly fromRoot: FromRoot | null;
  /** Null if the sidecar has only just started. */
  readonly seen: SeenCluster | null;
  readonly force: boolean;
}

export async function readAgain({ now, fromRoot, seen, force }: Asked): Promise<ReadAgain> {
  const { file } = now.config;
  const { id } = now.node;
  const onItsHost = `on ${now.node.host}: sudo quorate reload -c ${shellWord(file)} --node ${id}`;
  const refused = (code: OrderRefusalCode, reason: string, nextStep: string): ReadAgain => ({
    kind: "refused",
    refusal: { code, reason, missing: [], nextStep },
  });
  const onlyRoot =
    fromRoot === null ? "" : `; if only root can read that file or a file it references, run ${onItsHost}`;
  const mend = `fix ${file} on ${now.node.host}, then run the command again${onlyRoot}`;
  const secrets = fromRoot === null ? "read" : "passwords";
  const read = await loadConfig({ file, env: process.env, secrets, node: id });
  if (read.kind === "refused")
    return refused("configuration_refused", read.problems.map(formatProblem).join("\n"), mend);
  const node = read.config.nodes.find((one) => one.id === id);
  if (node === undefined)
    return refused("configuration_refused", `node ${id}, which this sidecar runs, is not defined in ${file}`, mend);
  const next = { config: read.config, node };
  const bound = whyBound(now, next) ?? (fromRoot === null ? null : needsRoot(now.node, node, fromRoot));
  if (bound !== null) return refused("needs_its_host", bound, onItsHost);
  // Check the port first: a sidecar that exits because its port is in use could not start again.
  const taken = await portTrouble(now.node, node);
  if (taken !== null) return refused("configuration_refused", taken, mend);
  const problemAt = await placesIn(file);
  const troubles = (await tryNode(node)).map((one) => problemAt(id, one.key, `${one.text}; ${one.next}`));
  if (troubles.length > 0) return refused("configuration_refused", troubles.map(formatProblem).join("\n"), mend);
  const refusal = force || seen === null ? null : whyNotReload(seen, id, await whyStartsAnew(node));
  return refusal === null ? { kind: "taken", ...next } : { kind: "refused", refusal };
}

/**
 * Describes a change that requires a full restart, because the data would be left behind or belong to another cluster.
 */
function whyBound(now: Configured, next: Configured): string | null {
  if (now.config.cluster !== next.config.cluster)
    return (
      `the configuration file is for cluster "${next.config.cluster}", but this sidecar belongs to cluster ` +
      `"${now.config.cluster}"`
    );
  const moved = now.node.data_dir !== next.node.data_dir || now.node.postgres.data_dir !== next.node.postgres.data_dir;
  return moved ? "data_dir has changed, but the data is still in the old directory" : null;
}
