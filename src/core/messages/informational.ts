/** The parts of a status that are for display only and affect no decision. */

import type { NodeId, RulesetNumber } from "../ruleset/ruleset.js";
import type { Term } from "../wal/position.js";
import type { RejoinFacts, RuleDigests } from "./postgres_facts.js";
import type { DivergedWal } from "./wal_tail.js";

/** Information about a node, for display only. */
export interface NodeFacts extends RuleDigests {
  readonly postgresVersion: string | null;
  readonly host: string;
  readonly postgresPort: number;
  readonly labels: Readonly<Record<string, string>>;
  readonly sidecarPid: number;
  readonly postmasterPid: number | null;
  readonly dataDir: string;
  /** Phase durations of the last election that this node coordinated or won, in ms. */
  readonly phases: ElectionPhases | null;
  readonly rejoin: RejoinFacts | null;
  /** The last since the sidecar started. */
  readonly divergedWal?: DivergedWal;
  /** From the node's configuration. If absent, the node is eligible and has the default priority. */
  readonly lead?: false;
  readonly priority?: number;
  /**
   * The configured locale for a new cluster. Absent if the host lacks it, the node has data, or the node does not
   * report it.
   */
  readonly locale?: string;
  /** The version of Quorate that the sidecar runs. */
  readonly quorateVersion?: string;
  /** The `recovery_min_apply_delay` of a delayed observer. */
  readonly applyDelayMs?: number;
  /** Whether the running server has loaded a tested commit guard. Absent if the guard is neither loaded nor enabled. */
  readonly commitGuard?: boolean;
  /** Whether no module has passed its test yet. Absent if the guard is disabled. */
  readonly awaitsCommitGuard?: boolean | undefined;
  readonly http?: HttpAddress;
}

/** Where a node answers health checks, according to its own configuration. */
export interface HttpAddress {
  /** The listen address, if one is configured. */
  readonly host: string | null;
  /** Null if the node has no HTTP port. */
  readonly port: number | null;
  readonly isHttps: boolean;
}

/** A ruleset change in progress. */
export interface ChangeSummary {
  readonly stage: string;
  /** Null until the ruleset has been numbered. */
  readonly number: RulesetNumber | null;
  readonly cause: string;
  /** The requested members. */
  readonly members: readonly NodeId[];
  /** What the change is waiting for; empty if it is not waiting. */
  readonly waitsFor: string;
}

/** The leader's `synchronous_standby_names`. */
export interface EnforcedSetting {
  readonly names: string;
  /** False if the setting is stricter than the rulesets require, as during a ruleset change. */
  readonly exact: boolean;
}

/** Durations of the consecutive phases of an election, in ms. */
export interface ElectionPhases {
  readonly term: Term;
  /** Unix time at which the coordinator started, in ms. For display and tests only, never for decisions. */
  readonly startedUnixMs: number;
  readonly detectMs: number;
  readonly recruitMs: number;
  readonly promoteMs: number;
  readonly establishMs: number;
}

/**
 * Default results of the informational checks on the primary.
 *
 * To add a finding, add a field here, the check that reports it, a field in `cluster.proto` and in
 * `grpc/wire/status.ts`, and its JSON name in `json_output/schemas.ts`. All other code passes it through.
 */
export const NO_FINDINGS = Object.freeze({
  /** Number of non-empty unlogged tables. A leader change or a crash empties them. */
  unloggedTables: 0,
});

export type Findings = Readonly<Record<keyof typeof NO_FINDINGS, number>>;
