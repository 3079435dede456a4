import type { AdminRefusal } from "../messages/admin_requests.js";
import type { NodeId } from "../ruleset/ruleset.js";

/** The part of `quorate status` that determines whether a sidecar can safely restart. */
export interface ReloadClusterStatus {
  readonly leader: NodeId | null;
  readonly ruleset: { readonly cohort: readonly NodeId[] } | null;
  /** The ruleset change in progress. */
  readonly change?: unknown;
  readonly nodes: readonly { readonly id: NodeId; readonly reachable: boolean; readonly streaming?: boolean | null }[];
}

/**
 * Returns why this node's sidecar should not restart now, or null. Only a restart on the leader can interrupt writes.
 * @param restartReason why PostgreSQL would also restart; null if it keeps running.
 */
export function checkReloadSafety(
  status: ReloadClusterStatus,
  id: NodeId,
  restartReason: string | null,
): AdminRefusal | null {
  if (status.leader !== id) return null;
  if (restartReason !== null && status.ruleset?.cohort.length !== 1)
    return {
      code: "starts_anew",
      missing: [],
      reason: `${id} is the leader, and the reload would restart PostgreSQL: ${restartReason}`,
      nextStep: "reload the other nodes first, run quorate switchover, then reload this node",
    };
  if (status.change != null)
    return {
      code: "change_under_way",
      missing: [],
      reason: `${id} is the leader, and a reload during a ruleset change would cause a failover`,
      nextStep: "wait until quorate status no longer shows the change",
    };
  const members = status.ruleset?.cohort ?? [];
  const unavailable = members.filter((member) => {
    const node = status.nodes.find((each) => each.id === member);
    return member !== id && (node?.reachable !== true || node.streaming !== true);
  });
  if (unavailable.length === 0) return null;
  return {
    code: "others_away",
    missing: unavailable,
    reason:
      `${id} is the leader, and cannot rely on ${unavailable.join(" and ")} during the reload (unreachable or not ` +
      "streaming)",
    nextStep: "wait until quorate status exits with code 0",
  };
}
