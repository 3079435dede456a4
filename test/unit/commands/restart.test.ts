import { EventEmitter } from "node:events";
import { writeFile } from "node:fs/promises";
import { hostname, userInfo } from "node:os";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { restartHint } from "../../../src/admin_client/analysis/pending_settings.js";
import { registerExplain } from "../../../src/commands/explain.js";
import { registerRestart } from "../../../src/commands/restart.js";
import { registerStatus } from "../../../src/commands/status.js";
import type { RestartRequest, RestartResult } from "../../../src/core/messages/admin_requests.js";
import { restartAllShape, restartShape } from "../../../src/json_output/operation_schemas.js";
import { statusShape } from "../../../src/json_output/schemas.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli } from "../cli/cli_run.js";
import { statusOf } from "../cli/statuses.js";
import { closeAll, createPeer } from "../grpc/test_peers.js";

afterEach(closeAll);

const terminal = new EventEmitter();
const run = (...args: string[]) =>
  cli(args, [registerStatus, registerExplain, registerRestart], {}, { interrupts: terminal });

const PENDING = [{ name: "max_connections", from: "100", to: "200" }];
const HELD = [{ name: "work_mem", wanted: "many", runs: "4MB", why: "Postgres refuses it: invalid value" }];

interface Cluster {
  readonly file: string;
  readonly requests: (RestartRequest & { readonly id: string })[];
}

/**
 * Starts two fake sidecars: n1 leads, and n2 has a setting pending restart. If `answer` is null, requests stay pending.
 */
async function cluster(answer: RestartResult | null, streaming = true, more: readonly object[] = []): Promise<Cluster> {
  const ports = await freePorts(2);
  const nodes = ports.map(
    (port, i) => `  n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} } }`,
  );
  const file = join(await tempDir(), "quorate.yaml");
  await writeFile(file, `cluster: shop\nnodes:\n${nodes.join("\n")}\npolicy: majority\n`);
  const empty = statusShape.parse(JSON.parse((await run("status", "-c", file, "-o", "json")).stdout));
  const [n1, n2] = empty.nodes;
  const follower = { ...n2, role: "follower", reachable: true, postgres: "running", streaming, why_not: null };
  const leader = { ...n1, role: "leader", reachable: true, postgres: "running", why_not: null };
  const rows = [
    leader,
    { ...follower, pending_restart: PENDING, held_settings: HELD },
    ...more.map((row) => ({ ...follower, ...row })),
  ];
  const requests: Cluster["requests"] = [];
  for (const [i, port] of ports.entries()) {
    const id = `n${i + 1}`;
    const node = createPeer({
      id,
      port,
      peers: [],
      snapshot: () => JSON.stringify({ ...empty, term: 2, leader: "n1", established: true, nodes: rows }),
      deliver: (arrival) => {
        if (arrival.kind === "restart") {
          requests.push({ id, ...arrival.request });
          if (answer !== null) node.transport.answer({ kind: "answer_restart", call: arrival.call, result: answer });
          else terminal.emit("SIGINT");
        } else if (arrival.kind === "cancel_request") {
          const request = { order: "restart of n2", takenBack: false, reason: "Postgres is stopped" };
          node.transport.answer({ kind: "answer_cancel", call: arrival.call, result: { orders: [request] } });
        }
      },
    });
    await node.transport.start();
  }
  return { file, requests };
}

const DONE: RestartResult = { kind: "done", leader: "n1", term: 2n, handedOver: false };

describe("quorate restart --all", () => {
  test("skips witnesses", async () => {
    const { file, requests } = await cluster(DONE, true, [
      { id: "n0", role: "witness", wal_from: "0/1000000" },
      { id: "n3", role: "observer", wal_from: "0/1000000" },
    ]);
    const { code } = await run("restart", "--all", "-c", file);
    expect([code, requests.map(({ id }) => id)]).toEqual([0, ["n2", "n1"]]);
  });

  test("restarts the followers before the leader, and with --pending only nodes that need it", async () => {
    const { file, requests } = await cluster(DONE);
    const { code, stdout } = await run("restart", "--all", "-c", file);
    expect([code, requests.map(({ id }) => id)]).toEqual([0, ["n2", "n1"]]);
    expect(stdout).toContain("n2, n1");
    const pending = await run("restart", "--all", "--pending", "-c", file, "--json");
    expect(restartAllShape.parse(JSON.parse(pending.stdout))).toMatchObject({
      ok: true,
      nodes: [{ node: "n2" }],
      left: [],
    });
    expect(requests.slice(2)).toMatchObject([{ id: "n2", pendingOnly: true }]);
  });

  test("stops at a node that is not streaming or does not return, and lists the remaining nodes", async () => {
    const down = await cluster(DONE, false);
    const refused = await run("restart", "--all", "-c", down.file, "--json");
    expect([refused.code, down.requests]).toEqual([4, []]);
    expect(JSON.parse(refused.stdout)).toMatchObject({
      left: ["n2", "n1"],
      refusal: { code: "nodes_away", missing: ["n2"] },
    });
    const late = await cluster({ kind: "unknown", reason: "n2 does not stream yet", nextStep: "look" });
    const { code, stderr } = await run("restart", "--all", "-c", late.file);
    expect([code, late.requests.length]).toEqual([1, 1]);
    expect(stderr).toMatch(/n2, n1.*n2 does not stream yet.*look/);
  });

  test("does not assume that an unreachable node has no pending settings", async () => {
    const unreachable = { id: "n3", reachable: false, postgres: null, streaming: false };
    const { file } = await cluster(DONE, true, [unreachable]);
    const { code, stdout, stderr } = await run(
      ..."restart --all --pending --force --deadline 1s --json -c".split(" "),
      file,
    );
    expect(code).toBe(1);
    expect(stderr).toMatch(/\b1 s\b/);
    expect(JSON.parse(stdout)).toMatchObject({
      ok: false,
      nodes: [{ node: "n2", ok: true }],
      left: ["n3"],
      refusal: null,
    });
  });

  test("Ctrl-C interrupts it, and a node name together with --all is a usage error", async () => {
    const { file, requests } = await cluster(null);
    const { code, stdout } = await run("restart", "--all", "-c", file, "--json");
    expect([code, requests.length, restartAllShape.parse(JSON.parse(stdout)).left]).toEqual([130, 1, ["n2", "n1"]]);
    expect((await run("restart", "n2", "--all", "-c", file)).code).toBe(64);
  });
});

describe("quorate restart", () => {
  test("sends the request to the node itself, and prints its pending settings and the result", async () => {
    const { file, requests } = await cluster(DONE);
    const { code, stdout, stderr } = await run("restart", "n2", "-c", file);
    expect(code).toBe(0);
    const cause = `quorate restart (${userInfo().username} on ${hostname()})`;
    expect(requests).toEqual([{ id: "n2", force: false, pendingOnly: false, deadlineMs: 60_000, cause }]);
    expect(stdout).toMatch(/^n2 .* n1 .* 2\b.*\n$/);
    expect(stderr).toContain("max_connections 100 -> 200");
  });

  test("announces the switchover before the restart of a leader", { tags: ["wording"] }, async () => {
    const { stderr } = await run("restart", "n1", "-c", (await cluster(DONE)).file);
    expect(stderr).toContain(
      "n1 is the leader: it will switch over to another node first and rejoin as a follower, unless that would lose " +
        "unlogged rows or a slot\n",
    );
  });

  test("a leader switches over first, and -o json prints only JSON on stdout", async () => {
    const { file, requests } = await cluster({ kind: "done", leader: "n2", term: 3n, handedOver: true });
    const { code, stdout } = await run("restart", "n1", "--pending", "--force", "-c", file, "-o", "json");
    expect([code, requests[0]]).toMatchObject([0, { id: "n1", force: true, pendingOnly: true }]);
    const json = restartShape.parse(JSON.parse(stdout));
    expect(json).toMatchObject({ ok: true, node: "n1", restarted: true, handed_over: true, leader: "n2", term: 3 });
  });

  test("a refusal exits with 4 and reports the reason, the missing nodes and the next step", async () => {
    const refusal = { code: "commits_would_wait", reason: "n3 is down", missing: ["n3"], nextStep: "wait" } as const;
    const { file } = await cluster({ kind: "refused", refusal });
    const text = await run("restart", "n2", "-c", file);
    expect([text.code, text.stdout]).toEqual([4, ""]);
    expect(text.stderr).toMatch(/n3 is down.*wait/);
    const json = restartShape.parse(JSON.parse((await run("restart", "n2", "-c", file, "-o", "json")).stdout));
    expect(json).toMatchObject({ ok: false, restarted: false, pending: PENDING, refusal: { missing: ["n3"] } });
  });

  test("exits with 0 if no restart is needed, and with 1 if streaming does not resume in time", async () => {
    const none = await cluster({ kind: "not_needed" });
    const skipped = await run("restart", "n2", "--pending", "-c", none.file, "-o", "json");
    expect([skipped.code, restartShape.parse(JSON.parse(skipped.stdout)).restarted]).toEqual([0, false]);
    const late = await cluster({ kind: "unknown", reason: "n2 does not stream yet", nextStep: "look" });
    const { code, stdout, stderr } = await run("restart", "n2", "-c", late.file);
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toMatch(/n2 does not stream yet.*look/);
  });

  test("Ctrl-C exits with 130 and reports that the restart continues", async () => {
    const { file, requests } = await cluster(null);
    const { code, stdout, stderr } = await run("restart", "n2", "-c", file);
    expect([code, stdout, requests.length]).toEqual([130, "", 1]);
    expect(stderr).toMatch(/Postgres is stopped.*quorate status/);
    expect(terminal.listenerCount("SIGINT")).toBe(0);
  });

  test("exits with 64 on a usage error, and with 3 if the sidecar does not respond", async () => {
    const { file, requests } = await cluster(DONE);
    expect((await run("restart", "n9", "-c", file)).code).toBe(64);
    expect((await run("restart", "n1", "--node", "n2", "-c", file)).code).toBe(64);
    expect((await run("restart", "n2", "--deadline", "5", "-c", file)).code).toBe(64);
    await closeAll();
    expect((await run("restart", "n2", "-c", file)).code).toBe(3);
    expect(requests).toEqual([]);
  });
});

test("status and explain show pending settings, rejected settings and the next step", async () => {
  const { file } = await cluster(DONE);
  const { stdout } = await run("status", "-c", file);
  expect(stdout).toMatch(/n2 .*max_connections 100 -> 200/);
  expect(stdout).toMatch(/n2 .*work_mem.*4MB.*many.*Postgres refuses it: invalid value/);
  expect(stdout).toContain("quorate restart n2 --pending");
  const json = statusShape.parse(JSON.parse((await run("status", "-c", file, "-o", "json")).stdout));
  expect(json.nodes.map((node) => node.pending_restart ?? null)).toEqual([null, PENDING]);
  expect((await run("explain", "-c", file)).stdout).toMatch(/n2 .*max_connections 100 -> 200/);
});

test("no restart is suggested while another member is down", () => {
  const waits = { n2: { pending_restart: PENDING } };
  expect(restartHint(statusOf({}, waits))).toBe("quorate restart n2 --pending");
  expect(restartHint(statusOf({}, { ...waits, n3: waits.n2 }))).toBe("quorate restart --all --pending");
  const advice = restartHint(statusOf({}, { ...waits, n3: { postgres: "failed" } }));
  expect(advice).toContain("n3");
  expect(advice).not.toContain("quorate restart");
});
