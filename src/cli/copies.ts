/** A witness counts like a node for commits and elections, and people would take it for a copy of their data too. */
import { parseLsn } from "../core/log/lsn.js";
import { hasPostgres } from "../core/status/cluster_state.js";
import type { StatusJson } from "./schemas.js";

/** Null: the cluster has no witness. */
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
