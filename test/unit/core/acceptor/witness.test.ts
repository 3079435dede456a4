import { describe, expect, it } from "vitest";
import { decide } from "../../../../src/core/proposal/decide.js";
import { buildRemainingRuleset } from "../../../../src/core/proposal/force_remove.js";
import type { InitialRuleset } from "../../../../src/core/ruleset/ruleset.js";
import { initialRulesetText } from "../../../../src/core/ruleset/ruleset.js";
import { initialDurable } from "../../../../src/core/state/durable.js";
import { initialState } from "../../../../src/core/state/state.js";
import { step } from "../../../../src/core/step.js";
import { timingsFrom } from "../../../../src/core/timings.js";
import { POSITION_EMPTY } from "../../../../src/core/wal/position.js";

const NODES = ["n1", "n2", "n3"].map((id) => ({ id, labels: {}, ...(id === "n1" ? { witness: true as const } : {}) }));
const INITIAL: InitialRuleset = { policy: "majority", nodes: NODES };

describe("a witness", () => {
  it("is an ineligible member of the initial ruleset and never the bootstrap node", () => {
    const answers = NODES.map(({ id }) => ({
      id,
      incarnation: `${id}-a`,
      position: POSITION_EMPTY,
      rulesets: [],
      voter: true,
      systemIdentifier: null,
      initial: initialRulesetText(INITIAL),
      unknownNode: false,
    }));
    const decision = decide(answers, INITIAL, (a, b) => (a < b ? -1 : 1));
    expect(decision).toMatchObject({ ok: true, proposal: { candidate: "n2", bootstrapping: true } });
    expect(decision.ok && decision.proposal.ruleset.members.map((m) => m.eligible)).toEqual([false, true, true]);
    const witnesses = { ...INITIAL, nodes: NODES.map((n) => ({ ...n, witness: true })) };
    const alone = answers.map((a) => ({ ...a, initial: initialRulesetText(witnesses) }));
    expect(decide(alone, witnesses, (a, b) => (a < b ? -1 : 1))).toMatchObject({ ok: false });
  });

  it("is marked in the initial ruleset text, and other nodes are not", () => {
    expect(initialRulesetText(INITIAL)).toBe("majority; n1!{} n2{} n3{}");
  });

  it("rejects every promotion", () => {
    const config = {
      self: "n1",
      sidecarStart: "n1.1",
      initial: INITIAL,
      timings: timingsFrom(3000),
      host: "n1",
      postgresPort: 1,
      postgresVersion: null,
      dataDir: "data",
      sidecarPid: 1,
      unixOffsetMs: 0,
      admitObservers: false,
      observers: [],
      witness: true,
    };
    const attempt = { node: "n2", nonce: "x" };
    const durable = { ...initialDurable("shop", "n1", "n1-a"), promise: { term: 2n, attempt } };
    const state = initialState(config, durable, { present: false, previousDataKept: false }, 0);
    const ruleset = { policy: INITIAL.policy, members: [] };
    const request = {
      term: 2n,
      attempt,
      position: POSITION_EMPTY,
      rulesInForce: [],
      ruleset,
      bootstrapping: true,
      recruited: [],
      cause: "a test",
      voids: null,
      leases: [],
    };
    const from = { node: "n2", incarnation: "n2-a", systemIdentifier: null };
    const { output } = step(state, { kind: "promote", call: "c", from, request }, { nowMs: 1, jitter: 0.5 });
    expect(output.persist).toBeNull();
    expect(output.after).toContainEqual(
      expect.objectContaining({
        kind: "answer_promote",
        result: expect.objectContaining({ refusal: expect.objectContaining({ code: "cannot_lead" }) }),
      }),
    );
  });

  it("is not a catch-up source for WAL that it no longer has, and cannot be the only remaining member", () => {
    const members = NODES.map(({ id, witness }) => ({
      id,
      incarnation: `${id}-a`,
      labels: {},
      eligible: witness !== true,
      ...(witness === true ? { witness } : {}),
    }));
    const ruleset = { policy: INITIAL.policy, members };
    const record = { number: { term: 2n, subterm: 0 }, state: "proposed" as const, ruleset, writtenBy: "n2" };
    const answer = (id: string, lsn: bigint) => ({
      id,
      incarnation: `${id}-a`,
      position: { timeline: 2n, lsn },
      rulesets: [record],
      voter: true,
      systemIdentifier: "1",
      initial: initialRulesetText(INITIAL),
      unknownNode: false,
    });
    const byName = (a: string, b: string) => (a < b ? -1 : 1);
    const from = (walFrom: bigint) => decide([{ ...answer("n1", 90n), walFrom }, answer("n2", 50n)], INITIAL, byName);
    expect(from(50n)).toMatchObject({ ok: true, proposal: { candidate: "n2", catchUpFrom: "n1" } });
    expect(from(51n)).toMatchObject({ ok: false, blocked: { code: "needs_catch_up" } });
    const gone = ["n2", "n3"].map((id) => ({ id, incarnation: `${id}-a` }));
    expect(buildRemainingRuleset(ruleset, gone, null)).toMatchObject({
      ok: false,
      fault: { code: "invalid_ruleset", path: [], reason: expect.stringContaining("n1") },
    });
    expect(buildRemainingRuleset(ruleset, gone.slice(1), null)).toMatchObject({ ok: true });
  });
});
