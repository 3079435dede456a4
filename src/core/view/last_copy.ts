/** What a node reports if its data may be the last copy, and no election can use it. */

import type { Problem } from "../messages/postgres_facts.js";
import type { State } from "../state/state.js";
import { hasLostState, recoveryHint } from "./adoption.js";
import { hasActiveLeader } from "./leaders.js";
import { reachableMembers } from "./membership.js";
import { reportsVote } from "./peers.js";
import { postgresState } from "./postgres.js";
import { mayElect } from "./self.js";
import { unsupervisedLeader } from "./unsupervised.js";

export function lastCopyProblems(state: State): readonly Problem[] {
  const { config, durable, volatile } = state;
  const isUpgrading = config.upgrade === "undecided";
  if ((volatile.suspicion === null && !isUpgrading) || config.witness === true || hasActiveLeader(state)) return [];
  if (unsupervisedLeader(state) !== null) return [];
  const { data, unmanaged } = volatile.postgres;
  const hasOwnData = durable.hadData && data !== "absent" && data !== "wrong_system_id";
  const canLead = mayElect(state) && !volatile.notMember && !isUpgrading && postgresState(state) !== "failed";
  if (unmanaged === null ? !hasOwnData || canLead : !hasLostState(state, config.self)) return [];
  const others = reachableMembers(state);
  if (others.some((status) => reportsVote(status) && status.witness === undefined && status.systemIdentifier !== null))
    return [];
  const text = "no reachable node can be elected, and this node may have the last copy of the data";
  return [{ code: "last_copy", text, next: recoveryHint(state, config.self) }];
}
