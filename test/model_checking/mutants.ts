/** Each mutant removes one rule from spec/quorate.m, and must have a counterexample. */
import { programOf, type Scenario } from "./model.js";

export interface ModelMutant {
  readonly name: string;
  readonly find: string;
  readonly replace: string;
  /** The only invariant that is checked, so that the search continues until this harm is done. */
  readonly violates: "I1" | "I2" | "I3" | "I4" | "I7";
  readonly scenario: Scenario;
}

function without(rule: string): Pick<ModelMutant, "find" | "replace"> {
  return { find: `assume "${rule}"`, replace: `assume "${rule}" false ->` };
}

const ACTIONS: Scenario = { policy: "majority", search: "actions", nodes: 3, terms: 2, records: 2 };
const FAILOVERS: Scenario = { policy: "majority", search: "concurrent", nodes: 3, terms: 3, records: 4 };
const MOVES: Scenario = { policy: "majority", search: "concurrent", nodes: 3, terms: 2, records: 3, moves: true };
const HANDOVER: Scenario = { policy: "single", search: "serial", nodes: 2, terms: 4, records: 6, rulesets: 2 };
const REPLACEMENT: Scenario = { ...HANDOVER, policy: "replace_node", nodes: 4 };

export const MODEL_MUTANTS: readonly ModelMutant[] = [
  {
    name: "H1",
    find: "terms[t].enforced := InEffect(source)",
    replace: "terms[t].enforced := Only(RulesetAt(LastRulesetRecord(source)))",
    violates: "I1",
    scenario: { ...REPLACEMENT, terms: 3, records: 4 },
  },
  {
    name: "H2",
    find: "With(InEffect(Previous(p)),",
    replace: "With(Only(RulesetAt(LastRulesetRecord(Previous(p)))),",
    violates: "I1",
    scenario: HANDOVER,
  },
  { name: "H3", find: "if t > nodes[n].promise then", replace: "if false then", violates: "I1", scenario: FAILOVERS },
  {
    name: "H4",
    find: "a = nodes[n].attempt;",
    replace: "true;",
    violates: "I3",
    scenario: { ...ACTIONS, records: 1, attempts: 2 },
  },
  {
    name: "H5",
    find: "HasAnyQuorum(r, Without(s, leader))",
    replace: "exists absent: Node do HasAnyQuorum(r, With(s, absent)) end",
    violates: "I1",
    scenario: { ...REPLACEMENT, terms: 2, records: 5 },
  },
  {
    name: "H6",
    find: "source := newest;",
    replace: "source := terms[t].replies[candidate].wal;",
    violates: "I1",
    scenario: { ...REPLACEMENT, terms: 3, records: 5 },
  },
  {
    name: "H7",
    ...without("the copy is beyond the old position, or has all WAL of the node's leader (H7)"),
    violates: "I1",
    scenario: FAILOVERS,
  },
  { name: "H8", ...without("a wiped node has no vote (H8)"), violates: "I4", scenario: { ...ACTIONS, wipes: true } },
  { name: "H10", find: "Stop(n);\n  terms[t].replies", replace: "terms[t].replies", violates: "I4", scenario: ACTIONS },
  {
    name: "H14",
    ...without("the candidate is at exactly the newest position (H14)"),
    violates: "I4",
    scenario: ACTIONS,
  },
  {
    name: "H15",
    find: "terms[t].replies[writer].discarded >= TermOf(p)",
    replace: "false",
    violates: "I1",
    scenario: REPLACEMENT,
  },
  {
    name: "revocation",
    ...without("revocation"),
    violates: "I2",
    scenario: { ...FAILOVERS, policy: "flexible", nodes: 4, terms: 2, records: 3 },
  },
  {
    // The rule of 0.8.0: a copy has a full vote if there is no leader, and the other voters cannot elect one.
    name: "H16",
    find: "nodes[n].instance := Conditional",
    replace:
      "nodes[n].instance := " +
      "(HasAnyQuorum(0, confirming - copies) | exists t: Term do Leading(t) end) ? Conditional : Current",
    violates: "I1",
    scenario: MOVES,
  },
  {
    name: "candidacy",
    ...without("candidacy"),
    violates: "I3",
    scenario: { ...ACTIONS, policy: "cross_zone", records: 1, attempts: 2 },
  },
  {
    name: "establishment",
    find: "if terms[t].acks[n] >= i then",
    replace: "if terms[t].acks[n] >= i | (i = 1 & nodes[n].wal = terms[t].start) then",
    violates: "I1",
    scenario: FAILOVERS,
  },
  { name: "joint-quorum", ...without("a joint quorum has the proposal"), violates: "I7", scenario: HANDOVER },
  {
    name: "void-proof",
    ...without("only its writer proves a proposal void"),
    violates: "I1",
    scenario: { ...REPLACEMENT, terms: 3, records: 5 },
  },
  { name: "truncation", ...without("an elected leader has left the tail out"), violates: "I1", scenario: FAILOVERS },
  {
    name: "former-slot",
    find: "if nodes[n].former = t then",
    replace: "if false then",
    violates: "I1",
    scenario: MOVES,
  },
  { name: "copy-promise", find: "if highest > nodes[n].promise", replace: "if false", violates: "I1", scenario: MOVES },
];

export function mutatedProgram({ name, find, replace, violates, scenario }: ModelMutant): string {
  const parts = programOf(scenario).split(find);
  if (parts.length !== 2) throw new Error(`${name}: expected one occurrence of its text, found ${parts.length - 1}`);
  return parts.join(replace).replaceAll(new RegExp(`^invariant "(?!${violates}")\\w+"`, "gm"), "$& false ->");
}
