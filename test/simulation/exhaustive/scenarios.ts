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
const WITH_CRASH: Size = { ...SMALL, crashes: 1 };

function scenario(name: string, what: string, size: Size, logs: readonly (readonly RulesetRecord[])[]): Scenario {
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

const allOfThree = ruleset("n1 n2 n3", all);
const pair = ruleset("n1 n2", MAJORITY);

/** Each search completes within about a minute of CPU time. */
export const SCENARIOS: readonly Scenario[] = [
  scenario("majority", "majority of 3", SMALL, same(decided(majority))),
  scenario("all", "all of 3", SMALL, same(decided(allOfThree))),
  scenario("witness", "majority of 3, one member ineligible", SMALL, same(decided(ruleset("n1 n2 n3!", MAJORITY)))),
  change("policy", "majority of 3 to all of 3, undecided", SMALL, majority, allOfThree),
  change("shrink", "3 to 2 nodes, undecided", SMALL, majority, ruleset("n1 n2", two)),
  change("grow", "2 to 3 nodes, undecided", SMALL, pair, majority),
  change("leaderout", "the new ruleset removes n1, which proposed it", SMALL, majority, ruleset("n2 n3", two)),
  change("ineligible", "n2 becomes ineligible, undecided", SMALL, majority, ruleset("n1 n2! n3", MAJORITY)),
  scenario("all-crash", "all of 3, one crash at any point", WITH_CRASH, same(decided(allOfThree))),
  change("grow-crash", "2 to 3 nodes, undecided, one crash at any point", WITH_CRASH, pair, majority),
];
