/** When a node with blocked hot standby sends its WAL to a candidate: design/elections.md#nodes-without-sql */

import { effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import { memberOf } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { comparePositions, TERM_NONE } from "../wal/position.js";
import { decide } from "./decide.js";
import { byRank, predictReplies } from "./pre_vote.js";

export const RECRUITED = { term: TERM_NONE, leader: null, firstHand: true, cause: "recruited", sinceMs: 0 };

/**
 * Whether this node must begin to serve its WAL before it replies to a `Recruit`. That stops PostgreSQL, which would
 * delay the node's own promotion, so it serves only if it expects another candidate to need its WAL. A wrong prediction
 * costs time, never safety.
 *
 * Example: n4 has the newest WAL, but the policy requires a copy in its own zone, which is down. n1 has a quorum, and
 * can be promoted once it has fetched that WAL.
 */
export function mustServeWal(state: State): boolean {
  const { pending, postgres } = state.volatile;
  const { sql, finalPosition, walFrom, position, rulesets } = postgres;
  if (pending === null || sql !== "blocked" || finalPosition === null || walFrom !== position.lsn) return false;
  const { self, initial } = state.config;
  const newest = effectiveRulesetsOf(rulesets)?.newest;
  if (newest === undefined) return false;
  if (memberOf(newest, self)?.eligible !== true) return true;
  const decision = decide(predictReplies(state, RECRUITED), initial, byRank(state));
  if (!decision.ok) return false;
  const { proposal } = decision;
  return proposal.catchUpFrom !== null && comparePositions(proposal.position, position) === 0;
}
