import type { InitialRuleset, NodeId } from "../ruleset/ruleset.js";

/** The messages for empty nodes of a cluster that exists. @param reporters the nodes that report its existence. */
export function describeRefusedBootstrap(
  { kubernetes }: InitialRuleset,
  reporters: readonly NodeId[],
  missing: readonly NodeId[],
): { readonly reason: string; readonly nextStep: string } {
  const [evidence, reset] =
    kubernetes === true
      ? ["the bootstrap ConfigMap records it", "delete all volume claims and pods and clear the bootstrap ConfigMap"]
      : ["founded: true is set", "remove the state directories and `founded: true` from the configuration files"];
  return {
    reason:
      `bootstrap refused: no available node has the data, but ${reporters.join(" and ")} ` +
      `${reporters.length > 1 ? "report" : "reports"} that the cluster exists (${evidence}, the cluster was ` +
      "observed earlier, or there is data under another name)",
    nextStep:
      `bring ${[...missing, "a node that has the data"].join(" or ")} back online. If the cluster or its nodes ` +
      "were renamed in the configuration, restore the old names. Only if the data is lost on every node, " +
      `${reset} to bootstrap again`,
  };
}
