import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import type { HandoverRequest, HandoverResult } from "../../../../src/core/messages/admin_requests.js";
import { registerForceRemove } from "../../../../src/features/quorum_loss/command.js";
import { planForceRemoval } from "../../../../src/features/quorum_loss/decide/force_removal.js";
import { forceRemovalShape } from "../../../../src/features/quorum_loss/schema.js";
import { formatForceRemovalPlan } from "../../../../src/features/quorum_loss/text.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../../support/temp_dir.js";
import { answering, cli, errorCode } from "../../cli/cli_run.js";
import { answersOf, type NodeJson, statusOf } from "../../cli/statuses.js";
import { closeAll, createPeer } from "../../grpc/test_peers.js";

afterEach(closeAll);

const LOST_NODE: Partial<NodeJson> = {
  reachable: false,
  role: "none",
  postgres: null,
  flush_lsn: "0/3000100",
  seen_age_ms: 42_000,
};
/** The status of n3 after the leader n1 and n2 were destroyed. */
const SURVIVOR_STATUS = statusOf(
  { leader: null, established: false, survives: [], spare: [] },
  { n1: LOST_NODE, n2: { ...LOST_NODE, flush_lsn: null } },
);
const REQUEST = { nodes: ["n1", "n2"], policy: null, configured: ["n1", "n2", "n3"], observers: [] };

describe("the plan of a forced removal", () => {
  test("lists the remaining nodes, and the sets that may have held the only copies of a commit", () => {
    const planned = planForceRemoval(answersOf(SURVIVOR_STATUS, ["n3"]), REQUEST);
    if (!planned.ok) throw new Error(planned.refusal.reason);
    expect(planned.plan).toMatchObject({ gone: ["n1", "n2"], json: { remaining: ["n3"], lost_with: [["n1", "n2"]] } });
  });

  test("the text gives the possible data loss and the last WAL position of each node", { tags: ["wording"] }, () => {
    const planned = planForceRemoval(answersOf(SURVIVOR_STATUS, ["n3"]), REQUEST);
    if (!planned.ok) throw new Error(planned.refusal.reason);
    const text = formatForceRemovalPlan(planned.plan);
    expect(text).toContain("n3 continues alone with the policy majority");
    expect(text).toContain("A commit could be acknowledged by n1 and n2 alone");
    expect(text).toContain("n1: last contact 42 s ago, at 0/3000100, 160 bytes ahead");
    expect(text).toContain("n2: last WAL position is unknown to all responding nodes");
    const { json } = planned.plan;
    expect(formatForceRemovalPlan({ ...planned.plan, json: { ...json, lost_with: [] } })).toContain("no data loss");
    expect(
      formatForceRemovalPlan({ ...planned.plan, json: { ...json, newest: { ...json.newest, node: "n4" } } }),
    ).toContain("(an observer: the next leader fetches the WAL from it)");
  });

  test("is refused if only a witness would remain", () => {
    const nodes = SURVIVOR_STATUS.nodes.map((node) => (node.id === "n3" ? { ...node, wal_from: "0/1000000" } : node));
    const planned = planForceRemoval(answersOf({ ...SURVIVOR_STATUS, nodes }, ["n3"]), REQUEST);
    expect(planned).toMatchObject({ ok: false, refusal: { code: "invalid_ruleset" } });
  });

  test("sends the request to a member even if an observer has the newest WAL", () => {
    const nodes = SURVIVOR_STATUS.nodes.map((node) =>
      node.id === "n2" ? { ...node, reachable: true, member: false, flush_lsn: "0/3000090" } : node,
    );
    const ruleset = { number: [3, 0] as [number, number], decided: true, policy: "majority", cohort: ["n1", "n3"] };
    const named = { ...REQUEST, nodes: ["n1"], configured: ["n1", "n3"], observers: ["n2"] };
    const planned = planForceRemoval(answersOf({ ...SURVIVOR_STATUS, nodes, ruleset }, ["n2", "n3"]), named);
    expect(planned).toMatchObject({
      ok: true,
      plan: { asked: "n3", json: { remaining: ["n3"], newest: { node: "n2" } } },
    });
  });

  test("takes the time of the loss only from members on the newest timeline", () => {
    const timelines: Record<string, number> = { n2: 2, n3: 3 };
    const nodes = SURVIVOR_STATUS.nodes.map((node) =>
      node.id === "n1" ? node : { ...node, reachable: true, flush_lsn: "0/3000090", timeline: timelines[node.id] ?? 0 },
    );
    const answers = answersOf({ ...SURVIVOR_STATUS, nodes }, ["n2", "n3"]);
    expect(planForceRemoval(answers, { ...REQUEST, nodes: ["n1"] })).toMatchObject({
      plan: { onNewestTimeline: ["n3"], json: { remaining: ["n2", "n3"] } },
    });
  });

  test("reports no possible data loss if the removed nodes cannot form a quorum", () => {
    const ruleset = { number: [3, 0] as [number, number], decided: true, policy: "all", cohort: ["n1", "n2", "n3"] };
    const planned = planForceRemoval(answersOf({ ...SURVIVOR_STATUS, ruleset }, ["n3"]), REQUEST);
    expect(planned).toMatchObject({ ok: true, plan: { json: { lost_with: [] } } });
  });

  test.for([
    [true, []],
    [false, [["n1", "n3"]]],
  ] as const)("relies on the WAL of a remaining node only if it votes: %s", ([voter, lost_with]) => {
    const status = statusOf({ leader: null, established: false }, { n1: LOST_NODE, n3: { voter } });
    const planned = planForceRemoval(answersOf(status, ["n2", "n3"]), { ...REQUEST, nodes: ["n1"] });
    expect(planned).toMatchObject({ ok: true, plan: { json: { lost_with } } });
  });

  test("is refused if a named node is reachable and not wiped, or another node is unreachable", () => {
    const withReachableN1 = (n1: Partial<NodeJson>) => ({
      ...SURVIVOR_STATUS,
      nodes: SURVIVOR_STATUS.nodes.map((node) => (node.id === "n1" ? { ...node, reachable: true, ...n1 } : node)),
    });
    expect(planForceRemoval(answersOf(withReachableN1({}), ["n3"]), REQUEST)).toMatchObject({
      ok: false,
      refusal: { code: "not_gone" },
    });
    expect(planForceRemoval(answersOf(withReachableN1({ member: false }), ["n1", "n3"]), REQUEST).ok).toBe(true);
    const partial = planForceRemoval(answersOf(SURVIVOR_STATUS, ["n3"]), { ...REQUEST, nodes: ["n1"] });
    expect(partial).toMatchObject({ ok: false, refusal: { code: "not_possible", missing: ["n2"] } });
  });
});

/** Starts a fake sidecar for n3. Nothing listens on the ports of n1 and n2. */
async function cluster(status = SURVIVOR_STATUS) {
  const ports = await freePorts(3);
  const nodes = ports.map(
    (port, i) => `  n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} } }\n`,
  );
  const file = join(await tempDir(), "quorate.yaml");
  await writeFile(file, `cluster: shop\nnodes:\n${nodes.join("")}policy: majority\n`);
  const requests: HandoverRequest[] = [];
  const done: HandoverResult = { kind: "done", leader: "n3", term: 4n };
  const n3 = createPeer({
    id: "n3",
    port: ports[2] ?? 0,
    peers: [],
    snapshot: () => JSON.stringify(status),
    deliver: (arrival) => {
      if (arrival.kind !== "failover") return;
      requests.push(arrival.request);
      n3.transport.answer({ kind: "answer_handover", call: arrival.call, result: done });
    },
  });
  await n3.transport.start();
  return { file, requests };
}

const run = (typed: string | null, ...args: string[]) =>
  cli(["force-remove", ...args], [registerForceRemove], {}, { prompter: answering(typed) });

describe("quorate force-remove", () => {
  test("does nothing until the user retypes the node names", async () => {
    const { file, requests } = await cluster();
    const script = await run(null, "n1", "n2", "-c", file);
    expect([script.code, errorCode(script)]).toEqual([64, "confirmation_required"]);
    const mistyped = await run("n1", "n1", "n2", "-c", file);
    expect([mistyped.code, errorCode(mistyped)]).toEqual([4, "not_confirmed"]);
    expect(await run("n1 n2", "n1", "n2", "--dry-run", "-c", file)).toMatchObject({ code: 0 });
    expect(requests).toEqual([]);
    const { code, stdout } = await run("n2, n1", "n1", "n2", "-c", file);
    expect([code, stdout]).toEqual([0, expect.stringMatching(/^n3 .* 4\b/m)]);
    expect(requests).toMatchObject([{ to: null, giveUp: { nodes: ["n1", "n2"], policy: null } }]);
  });

  test.for([true, false])("advises quorate resume if paused: %s", { tags: ["wording"] }, async (paused) => {
    const { file } = await cluster({ ...SURVIVOR_STATUS, paused });
    const { code, stdout } = await run(null, "n1", "n2", "--yes", "-c", file);
    expect([code, stdout.includes("quorate resume")]).toEqual([0, paused]);
  });

  test("supports --yes and JSON output for scripts", async () => {
    const { file, requests } = await cluster();
    const { code, stdout } = await run(null, "n1", "n2", "--yes", "-o", "json", "--policy", "at_least:1", "-c", file);
    expect(requests[0]?.giveUp?.policy).toEqual({ at_least: 1 });
    expect(forceRemovalShape.parse(JSON.parse(stdout))).toMatchObject({
      ok: true,
      asked: "n3",
      plan: { remaining: ["n3"] },
    });
    expect(code).toBe(0);
    const { stdout: refused } = await run(null, "n1", "--yes", "-o", "json", "-c", file);
    expect(forceRemovalShape.parse(JSON.parse(refused))).toMatchObject({ ok: false, refusal: { missing: ["n2"] } });
  });
});
