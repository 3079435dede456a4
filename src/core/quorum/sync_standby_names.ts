/** `synchronous_standby_names`, by which Postgres releases a commit (docs/development/protocol.md#commits). */

import type { Term } from "../log/position.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { NativeRule } from "./enforcement.js";

/**
 * The name under which a follower of this term streams: a connection of another term never counts
 * (docs/development/postgres.md#trap-1).
 */
export function followerName(id: NodeId, term: Term): string {
  return `${id}@${term}`;
}

/** The follower that streams under this name. */
export function followerOf(name: string): NodeId {
  return name.replace(/@\d+$/, "");
}

/** The text of the setting. Names are quoted, since they contain `@`. */
export function formatNames(rule: NativeRule, term: Term): string {
  return `ANY ${rule.need} (${rule.followers.map((id) => `"${followerName(id, term)}"`).join(", ")})`;
}

/** The reverse of `formatNames`; null for names that a leader of this term did not make. */
export function parseNames(text: string, term: Term): Pick<NativeRule, "need" | "followers"> | null {
  const names = [...text.matchAll(/"([^"]+)"/g)].map(([, name = ""]) => name);
  const rule = { need: Number(/^ANY (\d+) /.exec(text)?.[1]), followers: names.map(followerOf) };
  return formatNames({ ...rule, exact: false }, term) === text ? rule : null;
}
