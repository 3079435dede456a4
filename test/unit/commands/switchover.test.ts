import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, describe, expect, test } from "vitest";
import { registerPause, registerResume } from "../../../src/commands/pause.js";
import { registerStatus } from "../../../src/commands/status.js";
import { registerFailover, registerSwitchover } from "../../../src/commands/switchover.js";
import type { HandoverResult } from "../../../src/core/messages/admin_requests.js";
import { handoverShape, pauseShape } from "../../../src/json_output/operation_schemas.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../support/temp_dir.js";
import { cli, errorCode } from "../cli/cli_run.js";
import { closeAll, createPeer, type TestPeer } from "../grpc/test_peers.js";

afterEach(closeAll);

const run = (...args: string[]) =>
  cli(args, [registerStatus, registerSwitchover, registerFailover, registerPause, registerResume]);

interface Cluster {
  readonly file: string;
  /** The requests that the sidecars received, such as `n1 switchover n2`. */
  readonly requests: string[];
}

/** Starts two fake sidecars that return `response` for every request. n1 is the leader unless `leads` is false. */
async function cluster(response: HandoverResult | "dies", leads = true, status: object = {}): Promise<Cluster> {
  const ports = await freePorts(2);
  const nodes = ports.map(
    (port, i) => `  n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} } }`,
  );
  const file = join(await tempDir(), "quorate.yaml");
  await writeFile(file, `cluster: shop\nnodes:\n${nodes.join("\n")}\npolicy: majority\n`);
  const empty = JSON.parse((await run("status", "-c", file, "-o", "json")).stdout) as object;
  const led = leads ? { leader: "n1", established: true } : {};
  let now: object = { term: 2, ...led };
  const requests: string[] = [];
  let pause = { paused: false, number: 0, by: "" };
  for (const [i, port] of ports.entries()) {
    const id = `n${i + 1}`;
    const node: TestPeer = createPeer({
      id,
      port,
      peers: [],
      snapshot: () => JSON.stringify({ ...empty, ...now, ...status, paused: pause.paused }),
      deliver: (arrival) => {
        if (arrival.kind === "switchover" || arrival.kind === "failover") {
          requests.push(`${id} ${arrival.kind} ${arrival.request.to}`);
          if (response === "dies") {
            // The other node keeps reporting the dead leader for a while.
            setTimeout(() => {
              now = { term: 3, leader: "n2", established: true };
            }, 1_000);
            return void node.transport.close();
          }
          if (response.kind === "done")
            now = { term: Number(response.term), leader: response.leader, established: true };
          node.transport.answer({ kind: "answer_handover", call: arrival.call, result: response });
        } else if (arrival.kind === "set_pause") {
          const { call, paused } = arrival;
          requests.push(`${id} ${paused}`);
          pause = { paused, number: pause.number + 1, by: id };
          node.transport.answer({ kind: "answer_pause", call, result: { pause } });
        }
      },
    });
    await node.transport.start();
  }
  return { file, requests };
}

const DONE: HandoverResult = { kind: "done", leader: "n2", term: 3n };

describe("quorate switchover and failover", () => {
  test("a switchover is sent to the leader, and prints the new leader", async () => {
    const { file, requests } = await cluster(DONE);
    const { code, stdout } = await run("switchover", "-c", file, "--to", "n2");
    expect([code, requests]).toEqual([0, ["n1 switchover n2"]]);
    expect(stdout).toMatch(/^n2 .* 3\b.*\n$/);
  });

  test("a leader that dies during a switchover is not reported as the leader afterwards", async () => {
    const { file } = await cluster("dies");
    const { code, stdout } = await run("switchover", "-c", file, "-o", "json");
    expect([code, JSON.parse(stdout)]).toMatchObject([1, { ok: false, refusal: null, leader: "n2", term: 3 }]);
  }, 20_000);

  test("a failover is sent to a follower, and -o json prints only JSON on stdout", async () => {
    const { file, requests } = await cluster(DONE);
    const { code, stdout } = await run("failover", "-c", file, "-o", "json");
    expect([code, requests]).toEqual([0, ["n2 failover null"]]);
    const json = handoverShape.parse(JSON.parse(stdout));
    expect(json).toMatchObject({
      ok: true,
      from: "n1",
      asked: "n2",
      leader: "n2",
      term: 3,
      refusal: null,
      under_way: null,
    });
  });

  test("a refusal exits with 4 and reports the reason, the missing nodes and the next step", async () => {
    const refusal = { code: "target_lags", reason: "n2 is 9 bytes behind", missing: ["n2"], nextStep: "wait" } as const;
    const { file } = await cluster({ kind: "refused", refusal });
    const text = await run("switchover", "-c", file);
    expect([text.code, text.stdout]).toEqual([4, ""]);
    expect(text.stderr).toMatch(/n2 is 9 bytes behind.*wait/);
    const { code, stdout } = await run("switchover", "-c", file, "-o", "json");
    const json = handoverShape.parse(JSON.parse(stdout));
    expect([code, json.ok, json.refusal?.missing]).toEqual([4, false, ["n2"]]);
  });

  test("if a node other than the target becomes leader, exits with 1 and reports the reason", async () => {
    const { file } = await cluster({ kind: "failed", leader: "n1", term: 3n, reason: "n2 was late" });
    const { code, stdout, stderr } = await run("switchover", "-c", file);
    expect([code, stdout]).toEqual([1, ""]);
    expect(stderr).toMatch(/n1 .* 3\b.*n2 was late/);
  });

  test("a switchover without a leader is refused", async () => {
    const { file, requests } = await cluster(DONE, false);
    const { code, stderr } = await run("switchover", "-c", file);
    expect([code, requests]).toEqual([4, []]);
    expect(errorCode({ stderr })).toBe("no_leader");
  });

  test("exits with 64 on a usage error, and with 3 if no sidecar responds", async () => {
    const { file } = await cluster(DONE);
    expect((await run("switchover", "-c", file, "--to", "n9")).code).toBe(64);
    expect((await run("failover", "-c", file, "--deadline", "5")).code).toBe(64);
    await closeAll();
    expect((await run("switchover", "-c", file)).code).toBe(3);
    expect((await run("pause", "-c", file)).code).toBe(3);
  });
});

describe("quorate pause and resume", () => {
  test("any node accepts the request, all nodes store it, and status prints it first", async () => {
    const { file, requests } = await cluster(DONE);
    const { code, stdout } = await run("pause", "-c", file, "-o", "json");
    expect([code, requests]).toEqual([0, ["n1 true"]]);
    expect(pauseShape.parse(JSON.parse(stdout))).toMatchObject({ ok: true, paused: true, kept_by: ["n1", "n2"] });
    const status = await run("status", "-c", file);
    expect([status.code, status.stdout]).toEqual([1, expect.stringMatching(/^.*quorate resume/)]);
    expect(await run("resume", "-c", file, "--node", "n2")).toMatchObject({
      code: 0,
      stdout: expect.stringContaining("n1, n2"),
    });
    expect(requests).toEqual(["n1 true", "n2 false"]);
  });

  test("resume sends nothing without a status, which might report an uninstalled leader, unless forced", async () => {
    const { file, requests } = await cluster(DONE, true, { schema: "unreadable" });
    const refused = await run("resume", "-c", file);
    expect([refused.code, errorCode(refused), requests]).toEqual([3, "no_sidecar_answered", []]);
    await run("resume", "-c", file, "--force");
    expect(requests).toEqual(["n1 false"]);
  });
});
