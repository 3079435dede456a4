/** The parts of a status that are for display only. No node acts on them. */

import type { Term } from "../log/position.js";
import type { NodeId, RulesetNumber } from "../ruleset/ruleset.js";

/** A change of the rules under way, for people: no node acts on it. */
export interface ChangeShown {
  readonly stage: string;
  /** Null until it has one. */
  readonly number: RulesetNumber | null;
  readonly cause: string;
  /** The cohort that is asked for. */
  readonly cohort: readonly NodeId[];
  /** Why it waits; empty if it does not. */
  readonly waitsFor: string;
}

/** `synchronous_standby_names` of a leader. */
export interface Enforced {
  readonly names: string;
  /** False: stricter than the rules ask for, as long as a change of them lasts. */
  readonly exact: boolean;
}

/** Consecutive parts of one change of leadership, in ms. */
export interface ElectionPhases {
  readonly term: Term;
  /** Wall clock when the coordinator began, in ms since 1970: for people and test programs, never for decisions. */
  readonly startedUnixMs: number;
  readonly detectMs: number;
  readonly recruitMs: number;
  readonly promoteMs: number;
  readonly establishMs: number;
}

/**
 * What the looks at a leader's Postgres find for people alone: no node acts on it.
 *
 * A finding is a line here, the look that reports it, a line in `cluster.proto` and in `transport/wire/status.ts`, and its
 * name in JSON in `api/schemas.ts`. All else takes it along.
 */
export const NOTHING_FOUND = Object.freeze({
  /** Unlogged tables with rows, which the next start of Postgres empties. */
  unloggedTables: 0,
});

export type Findings = Readonly<Record<keyof typeof NOTHING_FOUND, number>>;
