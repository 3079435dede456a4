/** Lines shared by `status` and `explain`: the copies of the data, and the requests in progress. */

import { withHint } from "../../core/failure.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import { parseLsn } from "../../core/wal/lsn.js";
import type { StatusJson } from "../../json_output/schemas.js";

/**
 * Describes which nodes hold the data; null if the cluster has no witness. A witness counts for commits and elections
 * like any member, so it is easily mistaken for a copy of the data.
 */
export function describeDataCopies(status: StatusJson): string | null {
  // A node that was removed, or has not joined yet, receives no WAL.
  const nodes = status.nodes.filter(({ member, streaming }) => member !== false || streaming === true);
  const witnesses = nodes.filter((node) => !hasPostgres(node)).map(({ id }) => id);
  if (witnesses.length === 0) return null;
  const running = nodes.filter((node) => hasPostgres(node) && node.reachable && node.postgres === "running");
  const names = running.map(({ id }) => id).join(" and ");
  const copies = ["none running", `only 1 running, on ${names}`][running.length] ?? `${running.length}, on ${names}`;
  return `${copies}; only recent WAL on ${witnesses.join(" and ")}${describeWalGap(nodes)}`;
}

/** Names the nodes whose WAL ends before the oldest WAL on every witness. */
function describeWalGap(nodes: StatusJson["nodes"]): string {
  const walStarts = nodes.flatMap(({ wal_from: from }) => (from == null ? [] : [parseLsn(from)]));
  const ids = nodes
    .filter((node) => hasPostgres(node) && node.member === true && node.role !== "leader")
    .filter(
      ({ flush_lsn: end }) => end !== null && walStarts.length > 0 && walStarts.every((from) => parseLsn(end) < from),
    )
    .map(({ id }) => id);
  return ids.length === 0 ? "" : `, which is not enough to promote ${ids.join(" or ")}`;
}

const CANCEL_COMMAND = "quorate cancel";

/** One line per request in progress. */
export function adminRequestLines({ orders }: StatusJson): string[] {
  return (orders ?? []).map(({ node, order, waits_for, left_ms, cancellable, job }) => {
    const command = job === undefined ? CANCEL_COMMAND : `${CANCEL_COMMAND} --job ${job}`;
    const hint = cancellable ? `to cancel it, run \`${command}\`` : undefined;
    const detail = waits_for === null ? "" : `: ${waits_for}`;
    if (job !== undefined) return withHint(`job on ${node} (${order})${detail}`, hint, "open");
    const state = left_ms === null ? "is in progress" : `is waiting for up to ${formatRemaining(left_ms)}${detail}`;
    return withHint(`request to ${node} (${order}) ${state}`, hint, "open");
  });
}

function formatRemaining(ms: number): string {
  const s = Math.ceil(ms / 1000);
  return s < 120 ? `${s} s` : `${Math.ceil(s / 60)} min`;
}
