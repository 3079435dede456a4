import type { Blocked } from "../messages/nodes.js";
import { type BootstrapHold, bootstrapHoldOf, type InitialRuleset, type NodeId } from "../ruleset/ruleset.js";
import { AWAITS_ADOPTION } from "../view/adoption.js";

const RESTORE = "quorate restore --to latest --commit";

/**
 * All responding nodes are empty, but the cluster exists, so the data is on other nodes or lost.
 * @param reporters the nodes that report its existence.
 */
export function refusedBootstrap(
  { kubernetes, hasRepository }: InitialRuleset,
  reporters: readonly NodeId[],
  missing: readonly NodeId[],
): Blocked {
  const [evidence, reset] =
    kubernetes === true
      ? ["the bootstrap ConfigMap records it", "start all pods and follow the hint that quorate status then shows"]
      : [
          "the host has a bootstrap record, founded: true is set",
          "stop the sidecars, rename the state directories, delete the bootstrap records that quorate status names, " +
            "remove any `founded: true` from the configuration files, and start the sidecars",
        ];
  return {
    code: "founded_already",
    reason:
      `bootstrap refused: no available node has the data, but ${reporters.join(" and ")} ` +
      `${reporters.length > 1 ? "report" : "reports"} that the cluster exists (${evidence}, the cluster was ` +
      "observed earlier, or there is data under another name)",
    missing,
    nextStep:
      `bring ${[...missing, "a node that has the data"].join(" or ")} back online, and check that the disks are mounted. If the cluster or its nodes ` +
      "were renamed in the configuration, restore the old names. Only if the data is lost on every node, " +
      `${hasRepository === true ? `run ${RESTORE}, or ` : ""}${reset} to bootstrap again`,
  };
}

type Reporting = readonly { readonly id: NodeId; readonly initial: string }[];

export function nodesWithHold(nodes: Reporting, hold: BootstrapHold): NodeId[] {
  return nodes.filter(({ initial }) => bootstrapHoldOf(initial) === hold).map(({ id }) => id);
}

/** Why empty nodes wait for data; null if each has confirmed that there is nothing to restore or adopt. */
export function heldByRepository(nodes: Reporting): Blocked | null {
  const reporting = (hold: BootstrapHold) => nodesWithHold(nodes, hold);
  if (reporting("adoption").length > 0) return AWAITS_ADOPTION;
  if (reporting("restorable").length > 0)
    return {
      code: "restore_required",
      reason: "bootstrap refused: no node has data, but the repository has backups or WAL, or restore_from is set",
      missing: [],
      nextStep:
        `run ${RESTORE}. To start an empty cluster instead, remove restore_from and set backup to an unused ` +
        "stanza or repository on every node, then run quorate reload --all",
    };
  const unchecked = reporting("unchecked").sort();
  if (unchecked.length === 0) return null;
  return {
    code: "repository_unchecked",
    reason: `bootstrap is waiting for ${unchecked.join(" and ")} to confirm that the backup repository is empty`,
    missing: [],
    nextStep:
      "make the repository readable; the nodes keep retrying. To start an empty cluster without this check, " +
      "remove the section backup on every node until the cluster exists",
  };
}
