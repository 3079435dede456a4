import { EventEmitter } from "node:events";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import type {
  AdminRefusal,
  ChangeResult,
  RulesetChangeRequest,
} from "../../../../../src/core/messages/admin_requests.js";
import type { Ruleset } from "../../../../../src/core/ruleset/ruleset.js";
import { registerPolicy } from "../../../../../src/features/membership/command.js";
import { policyShape } from "../../../../../src/json_output/membership.js";
import { freePorts } from "../../../../../src/local_cluster/free_ports.js";
import { tempDir } from "../../../../support/temp_dir.js";
import { cli, errorCode } from "../../../cli/cli_run.js";
import { statusOf } from "../../../cli/statuses.js";
import { closeAll, createPeer } from "../../../grpc/test_peers.js";

afterEach(closeAll);

const interrupts = new EventEmitter();
const run = (...args: string[]) => cli(["policy", ...args], [registerPolicy], {}, { interrupts });

const ZONES = { n1: "a", n2: "a", n3: "b" };
const BEFORE: Ruleset = {
  policy: "majority",
  members: Object.keys(ZONES).map((id) => ({ id, incarnation: `${id}-a`, labels: {}, eligible: true })),
};
const AFTER: Ruleset = {
  policy: { spread: "zone", at_least: 2 },
  members: Object.entries(ZONES).map(([id, zone]) => ({
    id,
    incarnation: `${id}-a`,
    labels: { zone },
    eligible: true,
  })),
};
const LAGS: AdminRefusal = { code: "not_connected", reason: "n3 lags", missing: ["n3"], nextStep: "wait for it" };

/**
 * Starts fake sidecars n1 to n3, led by n1, which plans the change to `AFTER` and applies it unless `refusal` is set.
 */
async function cluster({ refusal = null as AdminRefusal | null, staysPending = false } = {}) {
  const ports = await freePorts(3);
  const nodes = ports.map((port, i) => `n${i + 1}: { host: 127.0.0.1, port: ${port}, postgres: { port: ${50 + i} }`);
  const dir = await tempDir();
  const file = join(dir, "quorate.yaml");
  await writeFile(file, `cluster: shop\nnodes:\n${nodes.map((node) => `  ${node} }\n`).join("")}policy: majority\n`);
  const zoned = join(dir, "zones.yaml");
  const labelled = nodes.map(
    (node, i) => `  ${node}, labels: { zone: ${"aab"[i]} }${i === 1 ? ", lead: false" : ""} }\n`,
  );
  await writeFile(zoned, `cluster: shop\nnodes:\n${labelled.join("")}policy: { zones: 2 }\n`);
  const requests: RulesetChangeRequest[] = [];
  const cancelled: string[] = [];
  const names = { names: 'ANY 1 ("n2@3", "n3@3")', exact: true };
  const plan = { before: BEFORE, after: AFTER, refusal, enforced: { before: names, joint: names, after: null } };
  for (const [i, port] of ports.entries()) {
    let waiting = "";
    const node = createPeer({
      id: `n${i + 1}`,
      port,
      peers: [],
      snapshot: () => JSON.stringify(statusOf()),
      deliver: (arrival) => {
        const answer = (call: string, result: ChangeResult) =>
          node.transport.answer({ kind: "answer_change", call, result });
        if (arrival.kind === "change_ruleset") {
          const { call, request } = arrival;
          requests.push(request);
          if (request.dryRun) return answer(call, { kind: "planned", plan });
          waiting = call;
          if (staysPending) return void interrupts.emit("SIGINT");
          const done: ChangeResult = { kind: "done", number: { term: 3n, subterm: 1 } };
          answer(call, refusal === null ? done : { kind: "refused", refusal });
        } else if (arrival.kind === "cancel_request") {
          cancelled.push(waiting);
          const cancellation = { code: "cancelled", reason: "taken back", missing: [], nextStep: "" } as const;
          answer(waiting, { kind: "refused", refusal: cancellation });
          const result = { orders: [{ order: "", takenBack: true, reason: "" }] };
          node.transport.answer({ kind: "answer_cancel", call: arrival.call, result });
        }
      },
    });
    await node.transport.start();
  }
  return { file, zoned, requests, cancelled };
}

test("applies a preset and prints the line for the configuration files", async () => {
  const { file, requests } = await cluster();
  const { code, stdout } = await run("set", "zones:2", "-c", file, "--wait", "3s", "--reason", "audit", "-o", "json");
  const json = policyShape.parse(JSON.parse(stdout));
  expect([code, json.ok, json.number, json.dry_run]).toEqual([0, true, [3, 1], false]);
  expect(requests.map(({ dryRun, waitMs }) => [dryRun, waitMs])).toEqual([
    [true, 0],
    [false, 3000],
  ]);
  expect(requests[1]).toMatchObject({ policy: AFTER.policy, members: [], join: [], remove: [] });
  expect(requests[1]?.cause).toMatch(/zones:2.*audit/);
  expect(json.plan?.after).toMatchObject({ copies: 2, commits_survive: 0, failover_survives: 0, setting: null });
  expect(json.next_step).toContain("policy: { zones: 2 }");
});

test("a file supplies labels and eligibility, and --join and --remove change the members", async () => {
  const { zoned, requests } = await cluster();
  const { code, stderr } = await run("set", zoned, "--join", "n4", "--remove", "n3");
  expect(code).toBe(0);
  // The warnings name the options that would make the members match the file.
  for (const option of ["--join n3", "--remove n4"]) expect(stderr).toContain(option);
  expect(requests[1]).toMatchObject({ policy: AFTER.policy, join: ["n4"], remove: ["n3"] });
  expect(requests[1]?.members).toEqual([
    { id: "n1", labels: { zone: "a" }, eligible: true, priority: 1 },
    { id: "n2", labels: { zone: "a" }, eligible: false, priority: 1 },
  ]);
});

test("a check changes nothing", async () => {
  const { file, requests } = await cluster();
  const { code } = await run("check", "{ zones: 2 }", "-c", file);
  expect([code, requests.map(({ dryRun }) => dryRun)]).toEqual([0, [true]]);
});

test("a check prints the requirements before, during and after the change", { tags: ["wording"] }, async () => {
  const { stdout } = await run("check", "{ zones: 2 }", "-c", (await cluster()).file);
  expect(stdout).toMatch(/^current +majority +2 +any 1 +any 1 +ANY 1 \(n2, n3\)$/m);
  expect(stdout).toMatch(/^new +\{ zones: 2 \} +2 .*cannot be enforced$/m);
  expect(stdout).toMatch(/^transition +both +2 +any 1 +none +ANY 1 \(n2, n3\)$/m);
  expect(stdout).toContain("n3: no labels -> zone=b\n");
  expect(stdout).toMatch(/the change can start now; nothing was changed\n$/);
});

test("a change that cannot start now is refused with the reason", async () => {
  const { file } = await cluster({ refusal: LAGS });
  const dry = await run("set", "zones:2", "--dry-run", "-c", file);
  expect([dry.code, dry.stderr]).toEqual([4, expect.stringMatching(/n3 lags.*wait for it/)]);
  const { code, stderr } = await run("set", "zones:2", "-c", file);
  expect([code, stderr]).toEqual([4, expect.stringMatching(/n3 lags.*wait for it/)]);
});

test("Ctrl-C cancels the request", async () => {
  const { file, requests, cancelled } = await cluster({ staysPending: true });
  const { code } = await run("set", "all", "-c", file);
  expect([code, requests.length, cancelled.length]).toEqual([130, 2, 1]);
});

test.each([
  ["zone:2", "invalid_policy"],
  ["{ zones: ", "policy_syntax_error"],
  ["other.yaml", "file_not_found"],
])("%s is rejected before any node is contacted", async (argument, cause) => {
  const { code, stderr } = await run("check", argument);
  expect([code, errorCode({ stderr })]).toEqual([64, cause]);
});
