/**
 * Derives from a node's ruleset records which rulesets a recruitment and a leader must satisfy
 * (docs/development/protocol.md#h2).
 */

import { assert } from "../assert.js";
import type { NodeId, NodeIdentity, Ruleset, RulesetNumber, RulesetRecord } from "./ruleset.js";
import { compareNumbers, sameRuleset } from "./ruleset.js";

/** The rulesets in effect according to one node's WAL. */
export interface InForce {
  /** The last decided ruleset. */
  readonly decided: Ruleset;
  readonly decidedNumber: RulesetNumber;
  /** The proposal of the decided ruleset, with its writer. */
  readonly base: Pending;
  /** The last ruleset that is not void. A new leader proposes it again. */
  readonly newest: Ruleset;
  readonly newestNumber: RulesetNumber;
  readonly newestDecided: boolean;
  /** The later proposals that are neither decided nor void, oldest first. */
  readonly pending: readonly Pending[];
  /**
   * The decided ruleset and every later one that is not void, without duplicates. Every recruitment and every commit
   * must satisfy all of them.
   */
  readonly rulesInForce: readonly Ruleset[];
  /** `rulesInForce` followed by the newest ruleset: what a new leader must satisfy and enforce. */
  readonly all: readonly Ruleset[];
  /** The newest proposal that force-removed nodes, or null. */
  readonly givenUpBy: Pending | null;
}

/** A proposal. All but `base` are undecided. */
export interface Pending {
  readonly number: RulesetNumber;
  readonly ruleset: Ruleset;
  readonly writtenBy: NodeId;
  readonly givenUp?: readonly NodeIdentity[];
}

/** Cached per array: the result is needed on every event, and the records rarely change. */
const readBefore = new WeakMap<readonly RulesetRecord[], { readonly rules: InForce | undefined }>();

/**
 * Evaluates ruleset records, oldest first. The first ruleset counts as decided
 * (docs/development/protocol.md#bootstrap). Returns undefined if there is no ruleset, in which case the data counts as
 * empty.
 *
 * For example, after (2, 0) decided, (2, 1) proposed and (3, 0) proposed, all three apply. The decided marker of (3, 0)
 * supersedes the other two.
 */
export function inForce(records: readonly RulesetRecord[]): InForce | undefined {
  const before = readBefore.get(records);
  if (before !== undefined) return before.rules;
  const rules = readRecords(records);
  readBefore.set(records, { rules });
  return rules;
}

function readRecords(records: readonly RulesetRecord[]): InForce | undefined {
  let decided: Pending | undefined;
  let pending: Pending[] = [];
  let givenUpBy: Pending | null = null;
  for (const record of records) {
    switch (record.state) {
      case "proposed": {
        assert(record.ruleset !== null, "a proposed record must contain a ruleset");
        // A leader that received no result for a write repeats the same record.
        const known = [...(decided === undefined ? [] : [decided]), ...pending];
        if (known.some((k) => compareNumbers(k.number, record.number) === 0)) break;
        const { number, ruleset, writtenBy, givenUp } = record;
        const proposal = { number, ruleset, writtenBy, ...(givenUp === undefined ? {} : { givenUp }) };
        if (givenUp !== undefined) givenUpBy = proposal;
        // A leader rewrites deleted records, possibly after newer ones. In that case the following marker determines
        // what is decided.
        const isNewest = decided === undefined || compareNumbers(number, decided.number) > 0;
        if (givenUp !== undefined && isNewest) {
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
  const rules = {
    decided: decided.ruleset,
    decidedNumber: decided.number,
    base: decided,
    newest: newest.ruleset,
    newestNumber: newest.number,
    newestDecided: newest === decided,
    pending,
    rulesInForce: distinct([decided, ...pending].map((p) => p.ruleset)),
    givenUpBy,
  };
  return { ...rules, all: [...rules.rulesInForce, rules.newest] };
}

function laterThan(number: RulesetNumber, pending: readonly Pending[]): Pending[] {
  return pending.filter((p) => compareNumbers(p.number, number) > 0);
}

/**
 * The records that still apply: the last decided proposal and the later ones that are not void. Nodes exchange only
 * these, because every term adds two records. `inForce` returns the same result for both lists.
 */
export function compact(records: readonly RulesetRecord[]): readonly RulesetRecord[] {
  const before = compactBefore.get(records);
  if (before !== undefined) return before;
  const kept = compactly(records);
  compactBefore.set(records, kept);
  return kept;
}

/** The same input array yields the same output array, so that `===` detects changes. */
const compactBefore = new WeakMap<readonly RulesetRecord[], readonly RulesetRecord[]>();

function compactly(records: readonly RulesetRecord[]): readonly RulesetRecord[] {
  const rules = inForce(records);
  if (rules === undefined) return [];
  const { base, pending, givenUpBy } = rules;
  const binding = [base, ...pending].map(asProposed);
  // The list of force-removed nodes is kept permanently.
  if (givenUpBy === null || givenUpBy === base) return binding;
  const [decided, ...undecided] = binding;
  return decided === undefined ? [] : [asProposed(givenUpBy), decided, asDecided(decided), ...undecided];
}

function asProposed(proposal: Pending): RulesetRecord {
  const { number, ruleset, writtenBy, givenUp } = proposal;
  return { number, state: "proposed", ruleset, writtenBy, ...(givenUp === undefined ? {} : { givenUp }) };
}

function asDecided({ number, writtenBy }: RulesetRecord): RulesetRecord {
  return { number, state: "decided", ruleset: null, writtenBy };
}

/**
 * The records that the table must contain before the leader appends another, which would count as decided if it were
 * the first. They include the decided marker, so they have the same meaning regardless of which older records remain
 * before them.
 */
export function recordsInForce(records: readonly RulesetRecord[]): readonly RulesetRecord[] {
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
