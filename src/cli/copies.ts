/** A witness counts like a node for commits and elections, and people would take it for a copy of their data too. */
import { hasPostgres } from "../core/status/cluster_state.js";
import type { StatusJson } from "./schemas.js";

/** Null: the cluster has no witness. */
export function copiesText({ nodes }: StatusJson): string | null {
  const witnesses = nodes.filter((node) => !hasPostgres(node)).map(({ id }) => id);
  if (witnesses.length === 0) return null;
  const running = nodes.filter((node) => hasPostgres(node) && node.reachable && node.postgres === "running");
  const names = running.map(({ id }) => id).join(" and ");
  const copies =
    ["none that runs", `only 1 that runs, on ${names}`][running.length] ?? `${running.length}, on ${names}`;
  return `${copies}; on ${witnesses.join(" and ")} the end of the WAL alone`;
}
