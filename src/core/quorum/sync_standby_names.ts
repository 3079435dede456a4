/** Formats and parses `synchronous_standby_names` (design/commits.md#commits). */

import type { NodeId } from "../ruleset/ruleset.js";
import type { Term } from "../wal/position.js";
import type { SyncStandbyRule } from "./enforcement.js";

/**
 * The application name of a follower in this term. It includes the term, so that a connection from another term never
 * counts (design/postgres.md#trap-1).
 */
export function followerName(id: NodeId, term: Term): string {
  return `${id}@${term}`;
}

/** The node that uses this application name. */
export function followerOf(name: string): NodeId {
  return name.replace(/@\d+$/, "");
}

/** Names are quoted because they contain `@`. */
export function formatSyncStandbyNames(rule: SyncStandbyRule, term: Term): string {
  return `ANY ${rule.need} (${rule.followers.map((id) => `"${followerName(id, term)}"`).join(", ")})`;
}

/** The inverse of `formatSyncStandbyNames`; null if a leader of this term cannot have generated the text. */
export function parseSyncStandbyNames(text: string, term: Term): Pick<SyncStandbyRule, "need" | "followers"> | null {
  const names = [...text.matchAll(/"([^"]+)"/g)].map(([, name = ""]) => name);
  const rule = { need: Number(/^ANY (\d+) /.exec(text)?.[1]), followers: names.map(followerOf) };
  return formatSyncStandbyNames({ ...rule, exact: false }, term) === text ? rule : null;
}
