import { describe, expect, test } from "vitest";
import { explainCluster } from "../../../src/admin_client/analysis/explanation.js";
import { describeSets } from "../../../src/admin_client/analysis/what_if.js";
import { paintFor } from "../../../src/cli/output/terminal.js";
import { registerExplain } from "../../../src/commands/explain.js";
import { renderExplanation } from "../../../src/commands/output/inspection_text.js";
import { explainShape } from "../../../src/json_output/inspection_schemas.js";
import type { StatusJson } from "../../../src/json_output/schemas.js";
import { cli, errorCode } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";
import { answersOf, type NodeJson, statusOf } from "../cli/statuses.js";

const plain = paintFor({}, false);
const explained = (answers: ReturnType<typeof answersOf>) =>
  explainCluster({ cluster: "shop", answers, startHint: "start n1" });
const text = (answers: ReturnType<typeof answersOf>) => renderExplanation(explained(answers), plain);

const NO_QUORUM: StatusJson["blocked"] = {
  code: "no_quorum",
  reason: "n1 leads term 3, but its followers are too few for the policy: every commit waits",
  missing: ["n2", "n3"],
  next_step: "start n2 or n3",
  enough: [["n2"], ["n3"]],
};

describe("the fields of the explanation", () => {
  const lost = { leader: null, established: false, survives: [], spare: [] };
  const down = { n3: { reachable: false, why_not: "connection refused" } };
  const noNodes = { without_pause: [], with_failover: [] };

  test.each([
    [
      "a healthy cluster",
      answersOf(statusOf()),
      {
        state: "healthy",
        writable: true,
        next_step: null,
        may_die: { without_pause: [["n2"], ["n3"]], with_failover: [["n1"]] },
      },
    ],
    [
      "a node that is down",
      answersOf(statusOf({ survives: [], spare: [] }, down), ["n1", "n2"]),
      { state: "degraded", writable: true, reasons: ["n3: connection refused"], may_die: noNodes },
    ],
    [
      "paused elections",
      answersOf(statusOf({ paused: true })),
      { state: "degraded", writable: true, next_step: "quorate resume" },
    ],
    [
      "a leader without a quorum",
      answersOf(statusOf({ blocked: NO_QUORUM }), ["n1"]),
      { writable: false, missing: ["n2", "n3"], next_step: "start n2 or n3", may_die: noNodes },
    ],
    [
      "no possible election",
      answersOf(statusOf({ ...lost, blocked: { ...NO_QUORUM, code: "not_enough" } }), ["n1"]),
      { state: "no_leader", writable: false, enough: [["n2"], ["n3"]] },
    ],
    [
      "no reachable sidecar",
      answersOf(statusOf(), []),
      { state: "unreachable", missing: ["n1", "n2", "n3"], next_step: "start n1" },
    ],
  ])("%s", (_, answers, fields) => expect(explained(answers)).toMatchObject(fields));
});

describe("the text of the explanation", { tags: ["wording"] }, () => {
  test("healthy cluster: lists the tolerated failures, with and without a failover", () => {
    const all = text(answersOf(statusOf()));
    expect(all).toMatch(/^shop: n1 is the leader in term 3 and accepts writes$/m);
    expect(all).toMatch(/^ {2}followers +n2 or n3$/m);
    expect(all).toMatch(/including the leader +n1, after a failover$/m);
    expect(all).toMatch(/^ {2}n1 +leader in term 3; PostgreSQL running$/m);
    expect(all).toMatch(/^ {2}n2 +follower of n1 in term 3; PostgreSQL running, streaming, lag 0 B$/m);
    expect(all).not.toMatch(/next:|nodes needed for a quorum/);
  });

  test("one node down: degraded, with the reason, and no further failure is tolerated", () => {
    const down: Partial<NodeJson> = { reachable: false, postgres: null, role: "none", seen_age_ms: 12_340 };
    const status = statusOf({ survives: [], spare: [] }, { n3: { ...down, why_not: "connection refused" } });
    const output = explained(answersOf(status, ["n1", "n2"]));
    expect(output.nodes[2]).toEqual({
      id: "n3",
      answers: false,
      says: "not responding (nothing listens there); last contact with n1 12.3 s ago",
    });
    const rendered = renderExplanation(output, plain);
    expect(rendered).toMatch(/followers +none: one more failure blocks commits$/m);
    expect(rendered).toMatch(
      /including the leader +none: if n1 fails, no node that is fit to take over can be elected$/m,
    );
  });

  test("paused elections", () => {
    expect(explained(answersOf(statusOf({ paused: true }))).reasons).toEqual([
      "automatic failover is paused: a failed leader will not be replaced",
    ]);
  });

  test("leader without a quorum: lists the missing nodes and the sets that would restore it", () => {
    const rendered = text(answersOf(statusOf({ blocked: NO_QUORUM }), ["n1"]));
    expect(rendered).toMatch(/^shop: n1 is the leader in term 3, but all commits are blocked$/m);
    expect(rendered).toMatch(/^nodes needed for a quorum: n2 or n3$/m);
    expect(rendered).toMatch(/^next: start n2 or n3$/m);
    expect(rendered).not.toMatch(/failures tolerated now/);
  });

  test("no leader: distinguishes an impossible election, a running election and no bootstrap", () => {
    const lost = { leader: null, established: false, survives: [], spare: [] };
    const cannot = explained(answersOf(statusOf({ ...lost, blocked: { ...NO_QUORUM, code: "not_enough" } }), ["n1"]));
    expect(cannot.summary).toBe("no leader is reachable, and none can be elected");
    expect(explained(answersOf(statusOf(lost))).summary).toBe("no leader is reachable; an election is in progress");
    expect(explained(answersOf(statusOf({ ...lost, ruleset: null, system_identifier: null }))).summary).toBe(
      "the cluster has not been bootstrapped yet",
    );
    const output = { ...NO_QUORUM, code: "founded_already", reason: "the data is on n3" };
    expect(explained(answersOf(statusOf({ ...lost, ruleset: null, blocked: output })))).toMatchObject({
      summary: "the cluster exists, but no reachable node has its data",
      reasons: expect.arrayContaining(["the data is on n3"]),
    });
    const early = statusOf({ established: false });
    expect(explained(answersOf(early)).summary).toMatch(/not established and does not accept writes yet/);
  });

  test("the line of each node comes from that node's own response", () => {
    const behind = statusOf(
      { term: 2, leader: "n2" },
      { n3: { role: "none", promise: 4, term: 0, postgres: "stopped" } },
    );
    const [one, two] = answersOf(statusOf());
    const answers = [one, two, { id: "n3", status: behind, reason: null, certificateUntilMs: null }].flatMap(
      (answer) => answer ?? [],
    );
    const output = explained(answers);
    expect(output.nodes[2]?.says).toBe("no known leader; promised term 4; PostgreSQL stopped");
    expect(output.reasons).toContain("n3 reports n2 as the leader in term 2");
  });

  test("nodes that are not ready: shows their current activity", () => {
    const cloning = { postgres: "cloning" as const, rejoin: { percent: 42 } };
    const status = statusOf({}, { n2: cloning, n3: { streaming: false } });
    expect(explained(answersOf(status)).reasons).toEqual([
      "n2: PostgreSQL state is cloning, 42 %",
      "n3: following the leader, but not streaming yet",
    ]);
  });

  test("removed node that still streams: reported as an observer", () => {
    const removed = statusOf({}, { n3: { role: "observer", voter: false } });
    expect(explained(answersOf(removed)).reasons).toEqual(["n3: observer; does not count toward the quorum"]);
  });

  test("witness that is not a member yet: does not mention PostgreSQL", () => {
    const joining = statusOf({}, { n3: { role: "observer", voter: false, wal_from: "0/1000000" } });
    expect(explained(answersOf(joining)).nodes[2]?.says).toBe(
      "observer in term 3, does not count toward the quorum; streaming WAL",
    );
  });

  test("with a witness: two copies of the data, and one until a lost node is cloned again", () => {
    const n3 = { role: "witness", wal_from: "0/1000000" } as const;
    const copies = (n2 = {}) => explained(answersOf(statusOf({}, { n2, n3 }))).copies;
    expect(copies()).toBe("2, on n1 and n2; only recent WAL on n3");
    for (const n2 of [{ reachable: false }, { postgres: "cloning" }, { member: false, streaming: false }])
      expect(copies(n2)).toMatch(/^only 1 running, on n1;/);
    expect(copies({ member: true, flush_lsn: "0/FFFFF8" })).toMatch(
      /only recent WAL on n3, which is not enough to promote n2$/,
    );
    expect(explained(answersOf(statusOf())).copies).toBeUndefined();
  });

  test("no sidecar responds", () => {
    const output = explained(answersOf(statusOf(), []));
    expect(output.nodes[0]?.says).toBe("not responding (nothing listens there)");
  });
});

describe("formatting of node sets", { tags: ["wording"] }, () => {
  test.each([
    [[], "none"],
    [[["n1"]], "n1"],
    [[["n1"], ["n2"]], "n1 or n2"],
    [[["n1", "n2"]], "n1 and n2"],
    [
      [
        ["n1", "n2"],
        ["n1", "n3"],
        ["n2", "n3"],
      ],
      "any 2 of n1, n2, n3",
    ],
    [
      [
        ["n1", "n2"],
        ["n1", "n3"],
      ],
      "n1 and n2, or n1 and n3",
    ],
    [[["n1", "n2"], ["n3"]], "n1 and n2, or n3"],
  ])("%j", (sets, expected) => expect(describeSets(sets)).toBe(expected));
});

describe("colors", () => {
  test.each([
    [{}, true, true],
    [{}, false, false],
    [{ NO_COLOR: "1" }, true, false],
    [{ NO_COLOR: "" }, true, true],
    [{ TERM: "dumb" }, true, false],
  ])("environment %j, terminal %s: %s", (env, isTty, colored) => {
    expect(paintFor(env, isTty)("red", "x") !== "x").toBe(colored);
  });
});

describe("quorate explain", () => {
  test("prints JSON that matches its schema; exits with 0, or 3 if no sidecar responds", async () => {
    const { file, serve } = await servedCluster();
    const unreachable = await cli(["explain", "-c", file, "-o", "json"], [registerExplain]);
    expect(unreachable.code).toBe(3);
    expect(explainShape.parse(JSON.parse(unreachable.stdout)).next_step).toMatch(/ run -c \S+ --node n1/);
    await serve("n1", { snapshot: () => JSON.stringify(statusOf({ blocked: NO_QUORUM })) });
    await serve("n2", { snapshot: () => "no JSON" });
    const blocked = await cli(["explain", "-c", file, "-o", "json"], [registerExplain]);
    expect(blocked.code).toBe(0);
    const output = explainShape.parse(JSON.parse(blocked.stdout));
    expect(output).toMatchObject({ writable: false, missing: ["n2", "n3"] });
    expect(output.nodes.map(({ answers }) => answers)).toEqual([true, false, false]);
  });

  test("reports why the leader was chosen, and the effect of losing nodes", async () => {
    const { file, serve } = await servedCluster();
    const termEntry = {
      term: 3,
      leader: "n1",
      at: "2026-12-01T10:00:00.000Z",
      ended_at: null,
      lsn: null,
      established: true,
      cause: "n2 is silent",
      chosen: "its log is the newest",
      founding: null,
      coordinator: null,
      recruited: null,
      started_unix_ms: null,
      phases: null,
      changes: [],
    };
    const history = { schema: "quorate.history/1", cluster: "shop", node: "n1", terms: [termEntry] };
    await serve("n1", { snapshot: () => JSON.stringify(statusOf()), history: async () => JSON.stringify(history) });
    const { stdout } = await cli(["explain", "-c", file], [registerExplain]);
    expect(stdout).toMatch(/2026-12-01 10:00:00 UTC.*n2 is silent\n.*its log is the newest/);
    const without = await cli(["explain", "--without", "n1", "-c", file, "--json"], [registerExplain]);
    expect(explainShape.parse(JSON.parse(without.stdout)).what_if).toMatchObject({
      writes: "after_failover",
      leader: "n2",
      electable: ["n2", "n3"],
    });
    const text = await cli(["explain", "--without", "n1", "-c", file], [registerExplain]);
    expect(text.stdout).toContain(JSON.parse(without.stdout).what_if.says);
    const unknown = await cli(["explain", "--without-zone", "b", "-c", file], [registerExplain]);
    expect([unknown.code, errorCode(unknown)]).toEqual([64, "invalid_argument"]);
    expect(unknown.stderr).toContain("zone=b");
  });
});

test("without a leader, the next step for a survivor that cannot vote is that of the last copy", () => {
  const troubles = [{ code: "last_copy", text: "n3 cannot be elected", next: "keep n3" }];
  const nextStep = (change: Partial<StatusJson>) =>
    explained(answersOf(statusOf(change, { n3: { voter: false, troubles } }), ["n3"])).next_step;
  expect(nextStep({ leader: null, established: false })).toBe("keep n3");
  expect(nextStep({})).toBeNull();
});
