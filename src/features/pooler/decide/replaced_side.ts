/**
 * Recognizes the nodes on the replaced side of a forced removal: design/regions.md#forks
 *
 * A node's report remains evidence after its connection is lost, because a network partition can leave the agent with
 * only the replaced side.
 */
import { lookUp } from "../../../core/lookup.js";
import type { Route } from "../../../core/view/route.js";
import { TERM_NONE } from "../../../core/wal/position.js";
import type { NodeView, TermReport } from "./node_view.js";

type Nodes = Readonly<Record<string, NodeView>>;

/** Null unless the node leads or follows. */
export function termReportOf(route: Route | null): TermReport | null {
  return route === null || route.state === "closed" || route.term === TERM_NONE ? null : route;
}

/** Within one history, neither the term nor the number of removed nodes decreases. */
export function isOfAnotherHistory(now: TermReport, before: TermReport): boolean {
  // A clone may not have replayed the removal of its own term yet.
  return now.term < before.term || (now.term > before.term && removalsAhead(before, now) > 0);
}

/** An older version reports no removals, so only the terms can be compared with it. */
function removalsAhead(one: TermReport, other: TermReport): number {
  return one.forceRemoved === undefined || other.forceRemoved === undefined ? 0 : one.forceRemoved - other.forceRemoved;
}

/** The side that a forced promotion has replaced may have the higher term. */
export function succeeds(next: TermReport, earlier: TermReport): boolean {
  const ahead = removalsAhead(next, earlier);
  return ahead === 0 ? next.term > earlier.term : ahead > 0;
}

/**
 * Stores the report in the node's current route. If the node has left its history, as when the cluster is bootstrapped
 * again, the earlier reports of its cluster are discarded: a node that never returns must not block the new cluster.
 */
export function withTermReport(nodes: Nodes, node: string): Nodes {
  const view = lookUp(nodes, node);
  const report = termReportOf(view?.route ?? null);
  if (view === undefined || report === null) return nodes;
  if (view.lastTerm == null || !isOfAnotherHistory(report, view.lastTerm))
    return { ...nodes, [node]: { ...view, lastTerm: report } };
  const current = (each: NodeView) => ({ ...each, lastTerm: each.connected ? termReportOf(each.route) : null });
  return Object.fromEntries(
    Object.entries(nodes).map(([id, each]) => [id, each.clusterIndex === view.clusterIndex ? current(each) : each]),
  );
}

/** Whether a node of its cluster has reported a forced removal, in a history that succeeds this node's. */
export function isReplaced(nodes: Nodes, node: string): boolean {
  return someReport(nodes, node, (other, own) => (other.forceRemoved ?? 0) > 0 && succeeds(other, own));
}

/** Unlike `isReplaced`, false for a leader that an ordinary failover has replaced. */
export function lacksRemoval(nodes: Nodes, node: string): boolean {
  return someReport(nodes, node, (other, own) => removalsAhead(other, own) > 0);
}

function someReport(nodes: Nodes, node: string, matches: (other: TermReport, own: TermReport) => boolean): boolean {
  const { lastTerm: own, clusterIndex } = lookUp(nodes, node) ?? {};
  if (own == null) return false;
  return Object.values(nodes).some(
    ({ lastTerm: other, clusterIndex: index }) => index === clusterIndex && other != null && matches(other, own),
  );
}
