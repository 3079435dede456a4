/** Reads the ruleset records of a log: which rulesets bind a recruitment and a leader (docs/development/protocol.md#h2). */

import { assert } from "../assert.js";
import type { NodeId, NodeIdentity, Ruleset, RulesetNumber, RulesetRecord } from "./ruleset.js";
import { compareNumbers, sameRuleset } from "./ruleset.js";

/** The rules in force, by the records of one log. */
export interface InForce {
  /** The ruleset last marked decided. */
  readonly decided: Ruleset;
  readonly decidedNumber: RulesetNumber;
  /** The proposal of the decided ruleset, with its writer. */
  readonly base: Pending;
  /** The ruleset that a new leader proposes again: the last one that is not void. */
  readonly newest: Ruleset;
  readonly newestNumber: RulesetNumber;
  readonly newestDecided: boolean;
  /** The later proposals that are neither marked nor void, oldest first. */
  readonly pending: readonly Pending[];
  /**
   * The decided one and every later one that is not void, without repetitions of the same content. A recruitment must
   * satisfy each of them, and so must every commit meanwhile.
   */
  readonly rulesInForce: readonly Ruleset[];
  /** The same, with the newest ruleset as the last one: what a new leader must satisfy and enforce. */
  readonly all: readonly Ruleset[];
  /** The newest proposal by which nodes were given up; null if there is none. */
  readonly givenUpBy: Pending | null;
}

/** A proposal. All but `base` are undecided. */
export interface Pending {
  readonly number: RulesetNumber;
  readonly ruleset: Ruleset;
  readonly writtenBy: NodeId;
  readonly givenUp?: readonly NodeIdentity[];
}

/** Each list is read once: every event asks, and the lists seldom change. */
const readBefore = new WeakMap<readonly RulesetRecord[], { readonly rules: InForce | undefined }>();

/**
 * Reads a log's records, oldest first. A log's first ruleset counts as decided (docs/development/protocol.md#bootstrap).
 * Undefined for a log without any ruleset: such a log counts as empty.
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
        assert(record.ruleset !== null, "a proposed record carries its ruleset");
        // A leader that did not see its own write return writes the same record again.
        const known = [...(decided === undefined ? [] : [decided]), ...pending];
        if (known.some((k) => compareNumbers(k.number, record.number) === 0)) break;
        const { number, ruleset, writtenBy, givenUp } = record;
        const proposal = { number, ruleset, writtenBy, ...(givenUp === undefined ? {} : { givenUp }) };
        if (givenUp !== undefined) givenUpBy = proposal;
        // A leader that found records deleted writes them again, behind newer ones: then the mark after them decides.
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
        // A void ends this proposal and all before it. The leader that writes it has already proposed its own ruleset,
        // under a higher number.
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
 * The records that still bind: the proposal last decided, and the later ones that are not void. Nodes tell each other
 * only these, since a log gets two records with each term. `inForce` reads the same from both lists.
 */
export function compact(records: readonly RulesetRecord[]): readonly RulesetRecord[] {
  const before = compactBefore.get(records);
  if (before !== undefined) return before;
  const kept = compactly(records);
  compactBefore.set(records, kept);
  return kept;
}

/** The same list gives the very same result, so that `===` tells a change. */
const compactBefore = new WeakMap<readonly RulesetRecord[], readonly RulesetRecord[]>();

function compactly(records: readonly RulesetRecord[]): readonly RulesetRecord[] {
  const rules = inForce(records);
  if (rules === undefined) return [];
  const { base, pending, givenUpBy } = rules;
  const binding = [base, ...pending].map(asProposed);
  // The nodes that were given up are known for ever.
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
 * The records that a table must hold before the leader adds another one, which would count as decided if it were the
 * first. They include the decided mark: so they say the same as before, whatever is left of the old records in front.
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
