/** Lines that `status` and `explain` share: the copies of the data, and the operations in progress. */

import type { StatusJson } from "../../api/schemas.js";
import { parseLsn } from "../../core/log/lsn.js";
import { hasPostgres } from "../../core/status/cluster_state.js";

/** Null: the cluster has no witness. */
/** A witness counts like a node for commits and elections, and people would take it for a copy of their data too. */
export function copiesText(status: StatusJson): string | null {
  // A node that was removed, or has not joined yet, gets no writes.
  const nodes = status.nodes.filter(({ member, streaming }) => member !== false || streaming === true);
  const witnesses = nodes.filter((node) => !hasPostgres(node)).map(({ id }) => id);
  if (witnesses.length === 0) return null;
  const running = nodes.filter((node) => hasPostgres(node) && node.reachable && node.postgres === "running");
  const names = running.map(({ id }) => id).join(" and ");
  const copies =
    ["none that runs", `only 1 that runs, on ${names}`][running.length] ?? `${running.length}, on ${names}`;
  return `${copies}; on ${witnesses.join(" and ")} the end of the WAL alone${leftBehind(nodes)}`;
}

/** Tells of the nodes whose log ends before that of each witness begins. */
function leftBehind(nodes: StatusJson["nodes"]): string {
  const begins = nodes.flatMap(({ wal_from: from }) => (from == null ? [] : [parseLsn(from)]));
  const ids = nodes
    .filter((node) => hasPostgres(node) && node.member === true && node.role !== "leader")
    .filter(({ flush_lsn: end }) => end !== null && begins.length > 0 && begins.every((from) => parseLsn(end) < from))
    .map(({ id }) => id);
  return ids.length === 0 ? "" : `, which is not enough for ${ids.join(" or ")} to take over`;
}

const TAKE_BACK = "quorate cancel";

/** One line for each. Sidecars of an earlier version do not report them. */
export function orderLines({ orders }: StatusJson): string[] {
  return (orders ?? []).map(({ node, order, waits_for, left_ms, cancellable }) => {
    const left = left_ms === null ? "" : `, for up to ${leftText(left_ms)}`;
    const waits = left_ms === null ? "" : waits_for === null ? ` waits${left}` : ` waits${left}: ${waits_for}`;
    const next = cancellable ? `; \`${TAKE_BACK}\` takes it back` : "";
    return `order to ${node} (${order})${waits === "" ? " is being carried out" : waits}${next}`;
  });
}

function leftText(ms: number): string {
  const s = Math.ceil(ms / 1000);
  return s < 120 ? `${s} s` : `${Math.ceil(s / 60)} min`;
}
