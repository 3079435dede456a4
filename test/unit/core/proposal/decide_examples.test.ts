import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { decide } from "../../../../src/core/proposal/decide.js";
import type { InitialRuleset, Ruleset, RulesetRecord } from "../../../../src/core/ruleset/ruleset.js";
import {
  BOOTSTRAP_DISABLED,
  type BootstrapHold,
  initialRulesetText,
  parseBootstrapNodes,
  withBootstrapHold,
} from "../../../../src/core/ruleset/ruleset.js";
import type { NodeReply } from "../../../../src/core/state/election.js";
import { POSITION_EMPTY } from "../../../../src/core/wal/position.js";
import { everySubset } from "../rulesets.js";

const INITIAL: InitialRuleset = {
  policy: "majority",
  nodes: ["n0", "n1", "n2"].map((id) => ({ id, labels: {} })),
};
const failedFrom = (source: string, ...candidates: string[]) => candidates.map((candidate) => ({ candidate, source }));
const byName = (a: string, b: string) => (a < b ? -1 : 1);

const empty = (id: string, change: Partial<NodeReply> = {}): NodeReply => ({
  id,
  incarnation: `${id}-a`,
  position: POSITION_EMPTY,
  rulesets: [],
  voter: true,
  systemIdentifier: null,
  unknownNode: false,
  initial: initialRulesetText(INITIAL),
  ...change,
});

describe("bootstrap", () => {
  const all = ["n0", "n1", "n2"];

  it("requires all nodes to be empty and identically configured, and records their incarnations", () => {
    const decision = decide(
      all.map((id) => empty(id)),
      INITIAL,
      byName,
    );
    expect(decision).toMatchObject({ ok: true, proposal: { bootstrapping: true, candidate: "n0", recruited: all } });
    if (decision.ok)
      expect(decision.proposal.ruleset.members.map((m) => m.incarnation)).toEqual(["n0-a", "n1-a", "n2-a"]);
  });

  it("is rejected for every proper subset, and reports the missing nodes (H9)", () => {
    for (const set of everySubset(all)) {
      if (set.length === all.length) continue;
      const decision = decide(
        set.map((id) => empty(id)),
        INITIAL,
        byName,
      );
      expect(decision).toMatchObject({ ok: false, blocked: { code: "founding_incomplete" } });
      if (!decision.ok) expect(decision.blocked.missing).toEqual(all.filter((id) => !set.includes(id)));
    }
  });

  it("is rejected if a node has lost its data, has data or is configured differently", () => {
    const withThirdNode = (change: Partial<NodeReply>) => [empty("n0"), empty("n1"), empty("n2", change)];
    const rulesets: RulesetRecord[] = [
      {
        number: { term: 2n, subterm: 0 },
        state: "proposed",
        ruleset: { policy: "majority", members: [] },
        writtenBy: "n2",
      },
    ];
    for (const [change, code] of [
      [{ voter: false }, "founding_incomplete"],
      [{ initial: BOOTSTRAP_DISABLED }, "founded_already"],
      // The node's data is missing or unreadable, but it still has the system identifier.
      [{ voter: false, systemIdentifier: "s" }, "founded_already"],
      [{ initial: "majority; n2{}" }, "different_configuration"],
      [{ position: { timeline: 2n, lsn: 1n }, rulesets, systemIdentifier: "s" }, "needs_catch_up"],
    ] as const)
      expect(decide(withThirdNode(change), INITIAL, byName)).toMatchObject({ ok: false, blocked: { code } });
  });

  it("waits until every node has confirmed that the repository is empty, unless there is data to adopt", () => {
    const held = (id: string, repository: BootstrapHold, change: Partial<NodeReply> = {}) =>
      empty(id, { initial: withBootstrapHold(initialRulesetText(INITIAL), repository), ...change });
    const outcome = (...replies: NodeReply[]) => {
      const decision = decide([held("n0", "empty"), ...replies], INITIAL, byName);
      return decision.ok ? decision.proposal.candidate : decision.blocked.code;
    };
    expect(outcome(held("n1", "empty"), held("n2", "empty"))).toBe("n0");
    expect(outcome(held("n1", "empty"), held("n2", "unchecked"))).toBe("repository_unchecked");
    expect(outcome(held("n1", "restorable"), held("n2", "unchecked"))).toBe("restore_required");
    const adopted = { position: { timeline: 1n, lsn: 1n }, systemIdentifier: "s" };
    expect(outcome(held("n1", "restorable"), held("n2", "unchecked", adopted))).toBe("n2");
    // A bootstrap record prevents only an empty cluster, and a restore is the better advice.
    expect(outcome(held("n1", "empty"), held("n2", "recorded"))).toBe("founded_already");
    expect(outcome(held("n1", "recorded"))).toBe("founded_already");
    expect(outcome(held("n1", "restorable"), held("n2", "recorded"))).toBe("restore_required");
    expect(outcome(held("n1", "recorded"), held("n2", "empty", adopted))).toBe("n2");
    expect(parseBootstrapNodes(held("n1", "restorable").initial)).toEqual(["n0", "n1", "n2"]);
  });
});

describe("the nodes of an initial ruleset", () => {
  it("are the configured nodes regardless of labels, and none for a node that does not bootstrap", async () => {
    await fc.assert(
      fc.property(
        fc.uniqueArray(fc.stringMatching(/^[a-z][a-z0-9-]{0,9}$/), { minLength: 1, maxLength: 5 }),
        fc.string(),
        fc.boolean(),
        (names, label, witness) => {
          const nodes = names.map((id) => ({ id, labels: { zone: label }, witness }));
          const text = initialRulesetText({ policy: { at_least: 2 }, nodes });
          expect(parseBootstrapNodes(text)).toEqual([...names].sort());
        },
      ),
    );
    expect(parseBootstrapNodes(BOOTSTRAP_DISABLED)).toBeNull();
  });
});

describe("an unknown node", () => {
  it("prevents bootstrap if it has data, and does not replace a configured node", () => {
    const bootstrapNodes = ["n0", "n1", "n2"].map((id) => empty(id));
    const data = { position: { timeline: 9n, lsn: 9n }, systemIdentifier: "s", unknownNode: true };
    expect(decide([...bootstrapNodes, empty("n9", data)], INITIAL, byName)).toMatchObject({
      ok: false,
      blocked: { code: "founded_already" },
    });
    expect(decide([...bootstrapNodes, empty("n9", { unknownNode: true })], INITIAL, byName).ok).toBe(true);
  });
});

describe("the copy of a leader that has less WAL than a standby", () => {
  const members = ["n0", "n1", "n2"].map((id) => ({ id, incarnation: `${id}-a`, labels: {}, eligible: true }));
  const rulesets: RulesetRecord[] = [
    { number: { term: 2n, subterm: 0 }, state: "proposed", ruleset: { policy: "majority", members }, writtenBy: "n0" },
  ];
  const at = (id: string, lsn: bigint, change: Partial<NodeReply>) =>
    empty(id, { position: { timeline: 2n, lsn }, rulesets, systemIdentifier: "s", ...change });
  const copies = ["n0", "n1"].map((id) => at(id, 5n, { conditionalVote: true }));
  const outdated = { ok: false, blocked: { code: "commits_missing" } };

  it.for<[string, Partial<NodeReply>, object]>([
    ["is outdated if that position is final", {}, outdated],
    ["is outdated if that standby has replayed more", { isEstimate: true, statusReplayLsn: 6n }, outdated],
    [
      "passes the pre-vote if the rest may be a partial record",
      { isEstimate: true, statusReplayLsn: 5n },
      { ok: true },
    ],
  ])("%s", ([, standby, decision]) => {
    expect(decide([...copies, at("n2", 9n, standby)], INITIAL, byName)).toMatchObject(decision);
  });
});

describe("a wiped node", () => {
  const ruleset: Ruleset = {
    policy: "majority",
    members: ["n0", "n1", "n2"].map((id) => ({ id, incarnation: `${id}-a`, labels: {}, eligible: true })),
  };
  const rulesets: RulesetRecord[] = [{ number: { term: 2n, subterm: 0 }, state: "proposed", ruleset, writtenBy: "n0" }];
  const withData = (id: string, change: Partial<NodeReply> = {}) =>
    empty(id, { position: { timeline: 2n, lsn: 5n }, rulesets, systemIdentifier: "s", ...change });

  it("does not count under its old name, and is reported (H8)", () => {
    expect(decide([withData("n0"), empty("n1", { incarnation: "n1-b" })], INITIAL, byName)).toMatchObject({
      ok: false,
      blocked: { code: "wiped_node", missing: ["n1"] },
    });
  });

  it("does not hide stranded WAL if the other members are a quorum", () => {
    const members = ruleset.members.map((m) => (m.id === "n2" ? { ...m, eligible: false, witness: true as const } : m));
    const withWitness = rulesets.map((record) => ({ ...record, ruleset: { ...ruleset, members } }));
    const replies = [
      withData("n0", { rulesets: withWitness }),
      empty("n1", { incarnation: "n1-b", unknownNode: true }),
      withData("n2", { rulesets: withWitness, position: { timeline: 2n, lsn: 9n }, walFrom: 6n }),
    ];
    expect(decide(replies, INITIAL, byName)).toMatchObject({
      ok: false,
      blocked: { code: "needs_catch_up", missing: ["n2"] },
    });
  });

  it("is not a candidate even if it has the highest position", () => {
    const newest = withData("n1", { incarnation: "n1-b", position: { timeline: 2n, lsn: 9n } });
    const decision = decide([withData("n0"), withData("n2"), newest], INITIAL, byName);
    expect(decision).toMatchObject({
      ok: true,
      proposal: { candidate: "n0", position: { lsn: 9n }, catchUpFrom: "n1" },
    });
    // If the catch-up failed, the highest position of an eligible node is used.
    expect(
      decide([withData("n0"), withData("n2"), newest], INITIAL, byName, failedFrom("n1", "n0", "n2")),
    ).toMatchObject({
      ok: true,
      proposal: { candidate: "n0", position: { lsn: 5n }, catchUpFrom: null },
    });
  });

  it("is not a catch-up candidate while empty, because it needs a clone", () => {
    const newest = withData("n1", { incarnation: "n1-b", position: { timeline: 2n, lsn: 9n } });
    expect(decide([empty("n0"), withData("n2"), newest], INITIAL, byName, failedFrom("n1", "n2"))).toMatchObject({
      ok: true,
      proposal: { candidate: "n2", position: { lsn: 5n } },
    });
  });

  it("is rejected if it has another system identifier", () => {
    expect(decide([withData("n0"), withData("n1", { systemIdentifier: "t" })], INITIAL, byName)).toMatchObject({
      ok: false,
      blocked: { code: "mixed_clusters" },
    });
  });
});
