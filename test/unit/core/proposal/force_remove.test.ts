import { describe, expect, it } from "vitest";
import { decide } from "../../../../src/core/proposal/decide.js";
import { anyNode } from "../../../../src/core/proposal/decision_cache.js";
import { buildRemainingRuleset, decideForceRemoval } from "../../../../src/core/proposal/force_remove.js";
import type { InitialRuleset, NodeId, Ruleset, RulesetRecord } from "../../../../src/core/ruleset/ruleset.js";
import type { Decision, NodeReply } from "../../../../src/core/state/election.js";
import { everySubset, ids, member } from "../rulesets.js";

const INITIAL: InitialRuleset = { policy: "majority", nodes: [] };
const byName = (a: string, b: string) => (a < b ? -1 : 1);
const NODES = ["n0", "n1", "n2", "n3", "n4"];
const OLD: Ruleset = { policy: "majority", members: ["n0", "n1", "n2"].map((id) => member(id)) };
const NEW: Ruleset = { policy: { at_least: 2 }, members: ["n2", "n3", "n4"].map((id) => member(id)) };
const proposed = (subterm: number, ruleset: Ruleset): RulesetRecord => ({
  number: { term: 2n, subterm },
  state: "proposed",
  ruleset,
  writtenBy: "n0",
});

const answer = (id: NodeId, rulesets: readonly RulesetRecord[], lsn: bigint): NodeReply => ({
  id,
  incarnation: `${id}-a`,
  position: { timeline: 2n, lsn },
  rulesets,
  voter: true,
  systemIdentifier: "s",
  initial: "",
  unknownNode: false,
});

function forceRemoved(
  answers: readonly NodeReply[],
  gone: readonly NodeId[],
  policy: Ruleset["policy"] | null = null,
): Decision {
  const ordinary = decide(answers, INITIAL, byName);
  const members = gone.map((id) => ({ id, incarnation: `${id}-a` }));
  return decideForceRemoval(
    ordinary,
    answers,
    { members, policy, observers: [] },
    { prefer: byName, failed: [], mayBeCandidate: anyNode },
  );
}

describe("a force-removal proposal", () => {
  it("recruits every remaining member of every effective ruleset, so any two proposals intersect", () => {
    for (const records of [[proposed(0, OLD)], [proposed(0, OLD), proposed(1, NEW)]]) {
      const members = NODES.filter((id) =>
        records.some(({ ruleset }) => ruleset !== null && ids(ruleset).includes(id)),
      );
      for (const gone of everySubset(members).filter((set) => set.length > 0))
        for (const answering of everySubset(members.filter((id) => !gone.includes(id)))) {
          const decision = forceRemoved(
            answering.map((id, i) => answer(id, records, BigInt(i))),
            gone,
          );
          if (!decision.ok || decision.proposal.forceRemoved === undefined) continue;
          expect([...answering, ...gone].sort()).toEqual(members);
          expect(decision.proposal).toMatchObject({ candidate: answering.at(-1), voids: null });
          expect(ids(decision.proposal.ruleset).some((id) => gone.includes(id))).toBe(false);
          expect(decision.proposal.rulesInForce).toEqual([decision.proposal.ruleset]);
        }
    }
  });

  it("is made only if no ordinary proposal exists", () => {
    const two = ["n1", "n2"].map((id) => answer(id, [proposed(0, OLD)], 1n));
    expect(forceRemoved(two, ["n0"])).toMatchObject({ ok: true, proposal: { ruleset: OLD } });
    expect(forceRemoved(two.slice(1), ["n0"])).toMatchObject({ ok: false, blocked: { missing: ["n1"] } });
  });

  it("also lists members that were force-removed earlier", () => {
    const before = [{ id: "n9", incarnation: "n9-a" }];
    const records = [
      { ...proposed(0, { policy: "majority", members: NODES.map((id) => member(id)) }), forceRemoved: before },
    ];
    const decision = forceRemoved([answer("n3", records, 1n), answer("n4", records, 1n)], ["n0", "n1", "n2"]);
    expect(decision).toMatchObject({
      ok: true,
      proposal: { forceRemoved: [...before, { id: "n0" }, { id: "n1" }, { id: "n2" }] },
    });
  });
});

describe("the ruleset of the remaining members", () => {
  const without = (ruleset: Ruleset, gone: readonly NodeId[], policy: Ruleset["policy"] | null = null) =>
    buildRemainingRuleset(
      ruleset,
      gone.map((id) => ({ id, incarnation: `${id}-a` })),
      policy,
    );

  it("keeps the policy if they can satisfy it, and otherwise uses a majority", () => {
    const five: Ruleset = { policy: { at_least: 3 }, members: NODES.map((id) => member(id)) };
    expect(without(five, ["n0", "n1"])).toMatchObject({ ok: true, ruleset: { policy: { at_least: 3 } } });
    expect(without(five, ["n0", "n1", "n2"])).toMatchObject({ ok: true, ruleset: { policy: "majority" } });
    expect(without(five, ["n0", "n1", "n2"], { at_least: 3 })).toMatchObject({ ok: false });
  });

  it("makes every member eligible if none was", () => {
    const members = [member("n0"), member("n1", false), member("n2", false)];
    expect(without({ policy: "majority", members }, ["n0"])).toMatchObject({
      ok: true,
      ruleset: {
        members: [
          { id: "n1", eligible: true },
          { id: "n2", eligible: true },
        ],
      },
    });
  });
});
