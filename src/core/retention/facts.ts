/** The facts from which `rule.ts` decides whether data may be deleted. Null always means unknown. */

import { lookUp } from "../lookup.js";
import { type EffectiveRulesets, effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import type { NodeId, Ruleset } from "../ruleset/ruleset.js";
import { sameItems } from "../shallow_equal.js";
import type { Durable } from "../state/durable.js";
import type { Leading } from "../state/leading.js";
import type { State } from "../state/state.js";
import type { StepContext } from "../state/step_context.js";
import { activeAdminRequests } from "../view/active_requests.js";
import { isRestoreSettled, restoringPeer } from "../view/restore.js";
import type { History } from "../wal/history.js";
import type { KnownPositions } from "../wal/known_positions.js";
import { POSITION_EMPTY, type Position, TERM_NONE, type Term } from "../wal/position.js";

export type Deletion =
  | NodeDataDeletion
  | ReplacedDataDeletion
  | TailDeletion
  | KeptTailExpiry
  | PreviousDataDeletion
  | ForceRemovedDataDeletion
  | BackupExpiry;

/** `quorate reinit` */
export interface NodeDataDeletion {
  readonly kind: "node_data";
  readonly node: NodeId;
  readonly isWitness: boolean;
  readonly hasData: boolean;
  readonly stored: StoredFacts | null;
  readonly cluster: ClusterFacts;
  /** The operator accepts the loss of data that does not provably continue the leader's history. */
  readonly acceptsLoss: boolean;
}

/** From the node's state directory, so they are available while its sidecar is stopped. */
export interface StoredFacts {
  readonly systemIdentifier: string;
  readonly isForceRemoved: boolean;
  /** The data has committed WAL that the leader lacks, and has not been set aside yet. */
  readonly hasDiscardedCommits: boolean;
  /** The last position that a leader reported as committed. Empty if the node has recorded none. */
  readonly committed: Position | null;
  readonly restoreTerm: Term;
  readonly settledRestore: Term;
  readonly removedNodes: readonly NodeId[];
}

/** As reported by an established leader itself. */
export interface ClusterFacts {
  readonly leader: NodeId;
  readonly systemIdentifier: string | null;
  /** It may omit early timelines, whose positions then count as outside it. */
  readonly history: History;
  readonly restoreTerm: Term;
  /** All nodes ever force-removed. */
  readonly removedNodes: readonly NodeId[];
  /** Also null during a change. */
  readonly ruleset: Ruleset | null;
  readonly isPaused: boolean;
  readonly nodes: readonly PeerFacts[];
}

export interface PeerFacts {
  readonly id: NodeId;
  /** Why it is not a running voter that leads or streams, as in "is unreachable". False if it is one. */
  readonly defect: string | false;
  readonly isDataSuspect: boolean | null;
  /** Corrupt pages are the only reason for `isDataSuspect`. */
  readonly isOnlyCorrupt?: boolean;
}

/** The data that a clone replaces. Unless it is kept, it is deleted once the node streams. */
export interface ReplacedDataDeletion {
  readonly kind: "replaced_data";
  readonly isInLeadersHistory: boolean;
  readonly hasDiscardedCommits: boolean;
  /** A forced removal may have continued without acknowledged commits that only this witness has. */
  readonly isWitnessBeforeRemoval: boolean;
}

/** The WAL of a former primary that `history` lacks. */
export interface TailDeletion {
  readonly kind: "wal_tail";
  readonly history: History;
  readonly committed: Position | null;
  readonly isPreviousData: boolean;
}

/** The copy of a truncated tail. */
export interface KeptTailExpiry {
  readonly kind: "kept_tail";
  readonly ageMs: number;
  /** The number of newer copies. */
  readonly newer: number;
}

/** `quorate restore --remove-previous` */
export interface PreviousDataDeletion {
  readonly kind: "previous_data";
  readonly isRestoring: boolean | null;
  readonly isRestoreSettled: boolean | null;
}

/** `quorate readmit --discard-old-data` */
export interface ForceRemovedDataDeletion {
  readonly kind: "force_removed_data";
  readonly isLossSaved: boolean | null;
  /** The operator has confirmed a plan that shows this data as unsaved. */
  readonly acceptsLoss: boolean;
}

export interface BackupExpiry {
  readonly kind: "backups";
  readonly restoreTerm: Term;
  /** The members other than witnesses. */
  readonly members: readonly {
    readonly id: NodeId;
    /** The term of the last decided ruleset in its data. */
    readonly decidedTerm: Term | null;
    readonly keepsPreviousData: boolean | null;
  }[];
}

/** Null if the state file has no record of any data. */
export function storedFactsOf(durable: Durable, known: KnownPositions | null): StoredFacts | null {
  const { systemIdentifier, restoreTerm = TERM_NONE, settledRestore = TERM_NONE, removedNodes = [] } = durable;
  if (systemIdentifier === null) return null;
  return {
    systemIdentifier,
    isForceRemoved: durable.forceRemoved === true,
    hasDiscardedCommits: durable.discardedCommits !== undefined,
    committed: known && (known.committed ?? POSITION_EMPTY),
    restoreTerm,
    settledRestore,
    removedNodes,
  };
}

const NO_NODES: readonly NodeId[] = [];

export function removedNodesIn(rules: EffectiveRulesets | undefined): readonly NodeId[] {
  return rules?.forceRemovedBy?.forceRemoved?.map(({ id }) => id) ?? NO_NODES;
}

/** Persists which restore and forced removals this node's data has passed. It writes once after each of them. */
export function recordDataHistory(ctx: StepContext): void {
  const rules = ctx.postgres.data === "present" ? effectiveRulesetsOf(ctx.postgres.rulesets) : undefined;
  if (rules === undefined) return;
  const removedNodes = removedNodesIn(rules);
  if (!sameItems(removedNodes, ctx.durable.removedNodes ?? NO_NODES)) ctx.persist({ removedNodes });
  const { restoreTerm, settledRestore } = ctx.durable;
  if (restoreTerm === undefined || restoreTerm === settledRestore || ctx.config.witness === true) return;
  if (isRestoreSettled(ctx.state())) ctx.persist({ settledRestore: restoreTerm });
}

/** @param state null while the sidecar is starting. */
export function previousDataDeletionOf(state: State | null): PreviousDataDeletion {
  const isRestoring =
    state && (activeAdminRequests(state).some(({ kind }) => kind === "restore") || restoringPeer(state) !== null);
  return { kind: "previous_data", isRestoring, isRestoreSettled: state && isRestoreSettled(state) };
}

/** The last status of an unreachable member counts, because only another restore can give it previous data. */
export function backupExpiryOf({ config, durable, volatile }: State, { ruleset }: Leading): BackupExpiry {
  const members = ruleset.members
    .filter(({ witness }) => witness !== true)
    .map(({ id }) => {
      const reported = id === config.self ? volatile.postgres : lookUp(volatile.peers, id)?.status;
      if (reported == null) return { id, decidedTerm: null, keepsPreviousData: null };
      const decidedTerm = effectiveRulesetsOf(reported.rulesets)?.decidedNumber.term ?? null;
      return { id, decidedTerm, keepsPreviousData: reported.interlocks.keepsPreviousData ?? null };
    });
  // The leader may have missed an attempt that was abandoned.
  const restoreTerm = ruleset.members
    .map(({ id }) => lookUp(volatile.peers, id)?.status?.restoreTerm ?? TERM_NONE)
    .reduce((a, b) => (a > b ? a : b), durable.restoreTerm ?? TERM_NONE);
  return { kind: "backups", restoreTerm, members };
}
