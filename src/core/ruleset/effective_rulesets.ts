/**
 * Derives from a node's ruleset records which rulesets a recruitment and a leader must satisfy
 * (design/invariants.md#h2).
 */

import { assert } from "../assert.js";
import type { NodeId, NodeIdentity, Ruleset, RulesetNumber, RulesetRecord } from "./ruleset.js";
import { compareNumbers, sameRuleset } from "./ruleset.js";

/** The rulesets in effect according to one node's WAL. */
export interface EffectiveRulesets {
  /** The last decided ruleset. */
  readonly decided: Ruleset;
  readonly decidedNumber: RulesetNumber;
  /** The proposal of the decided ruleset, with its writer. */
  readonly base: RulesetProposal;
  /** The last ruleset that is not void. A new leader proposes it again. */
  readonly newest: Ruleset;
  readonly newestNumber: RulesetNumber;
  readonly newestDecided: boolean;
  /** The later proposals that are neither decided nor void, oldest first. */
  readonly pending: readonly RulesetProposal[];
  /**
   * The decided ruleset and every later one that is not void, without duplicates. Every recruitment and every commit
   * must satisfy all of them.
   */
  readonly effectiveRulesets: readonly Ruleset[];
  /** `effectiveRulesets` followed by the newest ruleset: what a new leader must satisfy and enforce. */
  readonly all: readonly Ruleset[];
  /** The newest proposal that force-removed nodes, or null. */
  readonly forceRemovedBy: RulesetProposal | null;
}

/** A proposal. All but `base` are undecided. */
export interface RulesetProposal {
  readonly number: RulesetNumber;
  readonly ruleset: Ruleset;
  readonly writtenBy: NodeId;
  /** The force-removed nodes. */
  readonly forceRemoved?: readonly NodeIdentity[];
}

/** Cached per array: the result is needed on every event, and the records rarely change. */
const effectiveCache = new WeakMap<readonly RulesetRecord[], { readonly effective: EffectiveRulesets | undefined }>();

/**
 * Evaluates ruleset records, oldest first. The first ruleset counts as decided
 * (design/bootstrap.md#bootstrap). Returns undefined if there is no ruleset, in which case the data counts as
 * empty.
 *
 * For example, after (2, 0) decided, (2, 1) proposed and (3, 0) proposed, all three apply. The decided marker of (3, 0)
 * supersedes the other two.
 */
export function effectiveRulesetsOf(records: readonly RulesetRecord[]): EffectiveRulesets | undefined {
  const cached = effectiveCache.get(records);
  if (cached !== undefined) return cached.effective;
  const effective = readRecords(records);
  effectiveCache.set(records, { effective });
  return effective;
}

function readRecords(records: readonly RulesetRecord[]): EffectiveRulesets | undefined {
  let decided: RulesetProposal | undefined;
  let pending: RulesetProposal[] = [];
  let forceRemovedBy: RulesetProposal | null = null;
  for (const record of records) {
    switch (record.state) {
      case "proposed": {
        assert(record.ruleset !== null, "a proposed record must contain a ruleset");
        // A leader that received no result for a write repeats the same record.
        const known = [...(decided === undefined ? [] : [decided]), ...pending];
        if (known.some((k) => compareNumbers(k.number, record.number) === 0)) break;
        const { number, ruleset, writtenBy, forceRemoved } = record;
        const proposal = {
          number,
          ruleset,
          writtenBy,
          ...(forceRemoved === undefined ? {} : { forceRemoved }),
        };
        if (forceRemoved !== undefined) forceRemovedBy = proposal;
        // A leader rewrites deleted records, possibly after newer ones. In that case the following marker determines
        // what is decided.
        const isNewest = decided === undefined || compareNumbers(number, decided.number) > 0;
        if (forceRemoved !== undefined && isNewest) {
          decided = proposal;
          pending = [];
        } else if (decided === undefined) decided = proposal;
        else pending.push(proposal);
        break;
      }
      case "decided": {
        const at = pending.findIndex((p) => compareNumbers(p.number, record.number) === 0);
        const marked = pending[at];
        if (marked !== undefined) {
          decided = marked;
          pending = pending.slice(at + 1);
        } else if (decided !== undefined && compareNumbers(decided.number, record.number) === 0)
          pending = laterThan(decided.number, pending);
        break;
      }
      case "void":
        // A void marker cancels this proposal and all earlier undecided ones. Its writer has already proposed its own
        // ruleset, with a higher number.
        pending = laterThan(record.number, pending);
        break;
    }
  }
  if (decided === undefined) return undefined;
  const newest = pending.at(-1) ?? decided;
  const effective = {
    decided: decided.ruleset,
    decidedNumber: decided.number,
    base: decided,
    newest: newest.ruleset,
    newestNumber: newest.number,
    newestDecided: newest === decided,
    pending,
    effectiveRulesets: distinct([decided, ...pending].map((p) => p.ruleset)),
    forceRemovedBy,
  };
  return { ...effective, all: [...effective.effectiveRulesets, effective.newest] };
}

function laterThan(number: RulesetNumber, pending: readonly RulesetProposal[]): RulesetProposal[] {
  return pending.filter((p) => compareNumbers(p.number, number) > 0);
}

/**
 * The records that still apply: the last decided proposal and the later ones that are not void. Nodes exchange only
 * these, because every term adds two records. `effectiveRulesetsOf` returns the same result for both lists.
 */
export function compact(records: readonly RulesetRecord[]): readonly RulesetRecord[] {
  const cached = compactCache.get(records);
  if (cached !== undefined) return cached;
  const kept = computeCompact(records);
  compactCache.set(records, kept);
  return kept;
}

/** The same input array yields the same output array, so that `===` detects changes. */
const compactCache = new WeakMap<readonly RulesetRecord[], readonly RulesetRecord[]>();

function computeCompact(records: readonly RulesetRecord[]): readonly RulesetRecord[] {
  const effective = effectiveRulesetsOf(records);
  if (effective === undefined) return [];
  const { base, pending, forceRemovedBy } = effective;
  const binding = [base, ...pending].map(asProposed);
  // The list of force-removed nodes is kept permanently.
  if (forceRemovedBy === null || forceRemovedBy === base) return binding;
  const [decided, ...undecided] = binding;
  return decided === undefined ? [] : [asProposed(forceRemovedBy), decided, asDecided(decided), ...undecided];
}

function asProposed(proposal: RulesetProposal): RulesetRecord {
  const { number, ruleset, writtenBy, forceRemoved } = proposal;
  return {
    number,
    state: "proposed",
    ruleset,
    writtenBy,
    ...(forceRemoved === undefined ? {} : { forceRemoved }),
  };
}

function asDecided({ number, writtenBy }: RulesetRecord): RulesetRecord {
  return { number, state: "decided", ruleset: null, writtenBy };
}

/**
 * The records that the table must contain before the leader appends another, which would count as decided if it were
 * the first. They include the decided marker, so they have the same meaning regardless of which older records remain
 * before them.
 */
export function effectiveRecordsOf(records: readonly RulesetRecord[]): readonly RulesetRecord[] {
  const binding = compact(records);
  const [decided, ...pending] = binding;
  if (decided === undefined) return [];
  return pending.some(({ state }) => state === "decided") ? binding : [decided, asDecided(decided), ...pending];
}

function distinct(rulesets: readonly Ruleset[]): Ruleset[] {
  const kept: Ruleset[] = [];
  for (const ruleset of rulesets) if (!kept.some((k) => sameRuleset(k, ruleset))) kept.push(ruleset);
  return kept;
}
