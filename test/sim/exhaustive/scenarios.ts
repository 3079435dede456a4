import type { RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { record, ruleset, type Scenario } from "./scenario.js";

const IDS = ["n1", "n2", "n3"];
const MAJORITY = "majority" as const;
const two = { at_least: 2 } as const;
const all = { at_least: 3 } as const;

const majority = ruleset("n1 n2 n3", MAJORITY);
const decided = (rules: typeof majority) => [record([2, 0], "proposed", rules), record([2, 0], "decided", null)];

interface Size {
  readonly termMax: bigint;
  readonly writes: number;
  readonly crashes: number;
  readonly attempts: number;
}

/** One more term, two coordinators. */
const SMALL: Size = { termMax: 3n, writes: 1, crashes: 0, attempts: 2 };

function scenario(
  name: string,
  what: string,
  size: Size,
  logs: readonly (readonly RulesetRecord[] | null)[],
): Scenario {
  const initial = { policy: MAJORITY, nodes: IDS.map((id) => ({ id, labels: {} })) };
  return { name, description: what, ids: IDS, initial, ...size, logs };
}

function same(log: readonly RulesetRecord[]) {
  return IDS.map(() => log);
}

/** n1 proposed `next` and is no longer the leader. n2 has the proposal and n3 does not. */
function change(name: string, what: string, size: Size, old: typeof majority, next: typeof majority): Scenario {
  const proposed = [...decided(old), record([2, 1], "proposed", next)];
  return scenario(name, what, size, [proposed, proposed, decided(old)]);
}

const shrunk = ruleset("n1 n2", two);
const grownFrom = ruleset("n1 n2", MAJORITY);

function changes(size: Size, suffix: string): Scenario[] {
  return [
    change(`policy${suffix}`, "majority of 3 to all of 3, undecided", size, majority, ruleset("n1 n2 n3", all)),
    change(`shrink${suffix}`, "3 to 2 nodes, undecided", size, majority, shrunk),
    change(`grow${suffix}`, "2 to 3 nodes, undecided", size, grownFrom, majority),
    change(
      `leaderout${suffix}`,
      "the new ruleset removes n1, which proposed it",
      size,
      majority,
      ruleset("n2 n3", two),
    ),
    change(`ineligible${suffix}`, "n2 becomes ineligible, undecided", size, majority, ruleset("n1 n2! n3", MAJORITY)),
  ];
}

/** Scenarios whose search completes within seconds. */
export const BOUNDED: readonly Scenario[] = [
  scenario("majority", "majority of 3", SMALL, same(decided(majority))),
  scenario("all", "all of 3", SMALL, same(decided(ruleset("n1 n2 n3", all)))),
  scenario("witness", "majority of 3, one member ineligible", SMALL, same(decided(ruleset("n1 n2 n3!", MAJORITY)))),
  ...changes({ ...SMALL, writes: 1 }, ""),
];

/** Scenarios that take minutes each. */
const LONG: readonly Scenario[] = [
  scenario(
    "majority-two-terms",
    "majority of 3, two more terms, two writes",
    { termMax: 4n, writes: 2, crashes: 0, attempts: 2 },
    same(decided(majority)),
  ),
  scenario(
    "majority-crash",
    "majority of 3, one crash at any point",
    { termMax: 3n, writes: 1, crashes: 1, attempts: 2 },
    same(decided(majority)),
  ),
  scenario(
    "majority-crash-two-terms",
    "two more terms, two writes, one crash at any point",
    { termMax: 4n, writes: 2, crashes: 1, attempts: 2 },
    same(decided(majority)),
  ),
  scenario(
    "all-crash",
    "all of 3, one crash at any point",
    { termMax: 3n, writes: 1, crashes: 1, attempts: 2 },
    same(decided(ruleset("n1 n2 n3", all))),
  ),
  ...changes({ termMax: 4n, writes: 2, crashes: 0, attempts: 2 }, "-two-terms"),
  ...changes({ termMax: 3n, writes: 1, crashes: 1, attempts: 2 }, "-crash"),
  change(
    "whole",
    "all of 3, n2 becomes ineligible, undecided: two more terms, two writes, one crash at any point",
    { termMax: 4n, writes: 2, crashes: 1, attempts: 2 },
    ruleset("n1 n2 n3", all),
    ruleset("n1 n2! n3", all),
  ),
  scenario(
    "bootstrap",
    "three empty nodes, one crash at any point",
    { termMax: 3n, writes: 1, crashes: 1, attempts: 2 },
    [null, null, null],
  ),
];

export const SCENARIOS: readonly Scenario[] = [...BOUNDED, ...LONG];
