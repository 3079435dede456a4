import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { assert, expect, test } from "vitest";
import type { LeaveCluster } from "../../../../../src/features/adoption/command/leave/leave_node.js";
import { notifyPeers } from "../../../../../src/features/adoption/command/leave/notify_peers.js";
import { registerLeave } from "../../../../../src/features/adoption/command.js";
import { leaveShape } from "../../../../../src/features/adoption/schema.js";
import type { StatusJson } from "../../../../../src/json_output/schemas.js";
import { tempDir } from "../../../../support/temp_dir.js";
import { answering, cli, errorCode } from "../../../cli/cli_run.js";
import { servedCluster } from "../../../cli/served_cluster.js";
import { statusOf } from "../../../cli/statuses.js";

const PAUSED = { paused: true, leader: null, established: false };

/** Starts fake sidecars n2 and n3, and stubs the conversion of the local node to a standalone server. */
async function cluster(status: StatusJson, confirms: boolean | null = true) {
  const { file, serve } = await servedCluster();
  for (const id of ["n2", "n3"]) await serve(id, { snapshot: () => JSON.stringify(status) });
  const requests: Parameters<LeaveCluster>[0][] = [];
  const leave: LeaveCluster = async (request) => {
    requests.push(request);
    if (request.dryRun) return { left: null, refusal: null, would: ["put its state aside"] };
    return { left: { timeline: 4n, kept: ["/data/pg_hba.conf.kept-1"], next: ["start Postgres"] }, refusal: null };
  };
  const prompter = answering(confirms);
  const run = (...args: string[]) => cli(["uninstall", ...args, "-c", file], [registerLeave(leave)], {}, { prompter });
  return { run, requests };
}

test("the last leader is checked against the statuses of its peers, and next steps are printed", async () => {
  const { run, requests } = await cluster(statusOf(PAUSED, { n3: { member: false } }));
  const { code, stdout } = await run("n1");
  expect(code).toBe(0);
  expect(stdout).toMatch(/n1 .* 4\n.*\n {2}\/data\/pg_hba.conf.kept-1\n.*\n {2}1. start Postgres/);
  const position = { timeline: 3n, lsn: 0x3000060n };
  expect(requests[0]?.as).toEqual({
    kind: "primary",
    peers: [
      { id: "n2", member: true, paused: true, promise: 3n, position },
      { id: "n3", member: false, paused: true, promise: 3n, position },
    ],
    rulesets: [expect.objectContaining({ policy: "majority" })],
  });
});

test.each<[string, string | null, Partial<StatusJson>]>([
  ["there is no leader and elections are paused", null, PAUSED],
  ["it is still a member under a leader", "member", { leader: "n2" }],
  ["it was already removed", null, { leader: "n2", ruleset: { ...statusOf().ruleset, cohort: ["n2", "n3"] } as never }],
  ["an election is imminent", "not_paused", { ...PAUSED, paused: false }],
])("a standby can leave only if the cluster does not need it: %s: %s", async (_, refused, change) => {
  const { run, requests } = await cluster(statusOf(change));
  const { code, stdout } = await run("n1", "--standby", "host=10.0.0.2", "--yes", "-o", "json");
  const json = leaveShape.parse(JSON.parse(stdout));
  expect([code, json.refusal?.code ?? null, requests.length]).toEqual([
    refused === null ? 0 : 4,
    refused,
    refused === null ? 1 : 0,
  ]);
});

test("sidecars that do not implement the notification do not prevent the conversion, and are named", async () => {
  const { run, requests } = await cluster(statusOf(PAUSED));
  await run("n1");
  const [request] = requests;
  assert(request !== undefined);
  const warnings: string[] = [];
  const notice = { node: "n1", incarnation: "a", term: 3 };
  expect(await notifyPeers({ config: request.config, tls: null }, notice, (text) => warnings.push(text))).toBeNull();
  expect(warnings.sort()).toEqual([expect.stringContaining("n2"), expect.stringContaining("n3")]);
});

test("a witness cannot be converted to a standalone server", async () => {
  const file = join(await tempDir(), "quorate.yaml");
  const nodes = "{ n1: { host: 10.0.0.1 }, n2: { host: 10.0.0.2 }, n3: { host: 10.0.0.3, witness: true } }";
  await writeFile(file, `cluster: shop\nnodes: ${nodes}\npolicy: majority\ninsecure: true\n`);
  const leave = () => Promise.reject(new Error("unexpected call of leave"));
  const { code, stderr } = await cli(["uninstall", "n3", "--yes", "-c", file], [registerLeave(leave)]);
  expect([code, errorCode({ stderr })]).toEqual([4, "node_is_witness"]);
});

test("a dry run needs no confirmation, and prints the plan or the refusal", async () => {
  const { run, requests } = await cluster(statusOf(PAUSED), null);
  const { code, stdout } = await run("n1", "--dry-run");
  expect([code, requests.map(({ dryRun }) => dryRun)]).toEqual([0, [true]]);
  expect(stdout).toContain("1. put its state aside");
  const json = leaveShape.parse(JSON.parse((await run("n1", "--dry-run", "-o", "json")).stdout));
  expect(json).toMatchObject({ ok: true, dry_run: true, plan: ["put its state aside"], timeline: null, refusal: null });
  const withLeader = await cluster(statusOf({ leader: "n2" }), null);
  expect(await withLeader.run("n1", "--standby", "--dry-run")).toMatchObject({ code: 4 });
  expect(withLeader.requests).toEqual([]);
});

test("requires confirmation, and rejects a node name as the value of --standby", async () => {
  const { run, requests } = await cluster(statusOf(PAUSED), null);
  const script = await run("n1");
  expect([script.code, errorCode(script)]).toEqual([64, "confirmation_required"]);
  const misplaced = await run("--standby", "n1");
  expect([misplaced.code, errorCode(misplaced)]).toEqual([64, "invalid_argument"]);
  expect(requests).toEqual([]);
});
