/**
 * Whether this node may vote, lead and follow. Several detectors each persist their own finding, and `standingOf`
 * combines these into one value. Membership and eligibility are separate: the rulesets determine them.
 */

import { withHint } from "../failure.js";
import { reinitHint } from "../hints.js";
import type { State } from "../state/state.js";
import { isRelocating } from "./relocation.js";

export type Standing =
  /** Has all WAL that it ever acknowledged. This includes a new node, which has acknowledged none. */
  | "voter"
  /**
   * Cannot read the rulesets at its final position. Rulesets read earlier are no substitute: one proposed since then
   * would be missed (design/invariants.md#h6).
   */
  | "rulesets_unknown"
  /** Runs on a copy of its `data_dir`, which may lack WAL that the original acknowledged. */
  | "copied"
  /** May lack WAL that it acknowledged, after a rewind, a clone, a reverted snapshot or a loss of WAL. */
  | "catching_up"
  /** Its WAL is damaged or its rewind did not finish, so it has no position. A leader can replace the data. */
  | "damaged"
  /** Began a rewind as a voter, and has acknowledged nothing since (design/rejoining.md#votes-during-a-rewind). */
  | "position_only"
  /** Like `position_only`, but the data directory has since been lost. */
  | "position_without_data"
  /** Runs on a copy of its `data_dir`, and another instance may still count. */
  | "relocating"
  /** Data that may have counted toward a quorum is missing, or was replaced with that of another system. */
  | "data_lost"
  /** Was force-removed, or followed a leader that was. This is final for the incarnation. */
  | "removed";

export interface Rights {
  /**
   * How its reply counts in a recruitment. Only a node with a `full` or `conditional` vote coordinates an election, or
   * catches up as a candidate. A node in any standing promises terms.
   */
  readonly vote: "full" | "conditional" | "position" | "none";
  readonly mayLead: boolean;
  /** Only a follower acknowledges a leader's WAL and grants leases. */
  readonly mayFollow: boolean;
}

export function rightsOf(standing: Standing): Rights {
  switch (standing) {
    case "voter":
      return { vote: "full", mayLead: true, mayFollow: true };
    case "copied":
      return { vote: "conditional", mayLead: true, mayFollow: true };
    // `Promote` contains the rulesets, which the coordinator took from the votes.
    case "rulesets_unknown":
      return { vote: "none", mayLead: true, mayFollow: true };
    case "catching_up":
    case "damaged":
      return { vote: "none", mayLead: false, mayFollow: true };
    case "position_only":
      return { vote: "position", mayLead: false, mayFollow: true };
    case "position_without_data":
      return { vote: "position", mayLead: false, mayFollow: false };
    case "relocating":
    case "data_lost":
    case "removed":
      return { vote: "none", mayLead: false, mayFollow: false };
  }
}

/**
 * If several findings apply, the first one decides.
 * @param data "present" gives the standing regardless of the condition of the data directory.
 */
export function standingOf(state: State, data = state.volatile.postgres.data): Standing {
  const { conditionalVote, forceRemoved, hadData, nonVoter, rewindsFrom } = state.durable;
  if (forceRemoved === true) return "removed";
  const isDamaged = hadData && (data === "rewind_incomplete" || data === "wal_damaged");
  const isLost = hadData && data !== "present" && !isDamaged;
  if (isRelocating(state)) return isLost ? "data_lost" : "relocating";
  if (nonVoter && rewindsFrom !== undefined) return isLost ? "position_without_data" : "position_only";
  if (isLost) return "data_lost";
  if (isDamaged) return "damaged";
  if (nonVoter) return "catching_up";
  if (data === "present" && state.volatile.postgres.finalPosition?.rulesets === null) return "rulesets_unknown";
  return conditionalVote === true ? "copied" : "voter";
}

export function isRemoved(state: State): boolean {
  return standingOf(state) === "removed";
}

export function describeLostData({ self, initial }: State["config"]): string {
  return withHint(
    `the data directory of ${self} is missing`,
    "check that its disk is mounted. If the data is lost and another node is the leader, " +
      `${reinitHint(self, initial.kubernetes)}`,
    "open",
  );
}
