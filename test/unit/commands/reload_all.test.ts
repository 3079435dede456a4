import { appendFile, copyFile, readFile, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { registerReload } from "../../../src/commands/reload.js";
import { loadConfig } from "../../../src/config/load.js";
import type { ReloadResult } from "../../../src/core/messages/admin_requests.js";
import { configurationText } from "../../../src/features/reload/reloadable.js";
import { reloadAllShape } from "../../../src/json_output/operation_schemas.js";
import { cli, errorCode } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";
import { statusOf } from "../cli/statuses.js";

const STATUS = JSON.stringify(statusOf());
const CONFIG_ERROR = "/etc/quorate/quorate.yaml:7:3 policy: 4 of 3 nodes; lower it to at most 3";
const REFUSED: ReloadResult = {
  kind: "refused",
  refusal: { code: "configuration_refused", reason: CONFIG_ERROR, missing: [], nextStep: "fix it on 10.0.0.1" },
};

test("reports a node's refusal and an unreachable node", async () => {
  const { file, serve } = await servedCluster();
  await serve("n1", { snapshot: () => STATUS, reload: async () => REFUSED });
  const run = (...more: string[]) => cli(["reload", "--all", "-c", file, ...more], [registerReload(async () => null)]);
  const { code, stdout } = await run("--json");
  const { ok, nodes } = reloadAllShape.parse(JSON.parse(stdout));
  expect([code, ok, nodes.map(({ node }) => node)]).toEqual([4, false, ["n2", "n3", "n1"]]);
  const [, unreachable, leader] = nodes;
  expect([unreachable?.refusal, unreachable?.reason === null]).toEqual([null, false]);
  expect(leader?.refusal).toMatchObject({ code: "configuration_refused", reason: CONFIG_ERROR });
  const text = await run();
  for (const value of [CONFIG_ERROR, "fix it on 10.0.0.1"]) expect(text.stdout).toContain(value);
});

test("exits with 3 if no sidecar responds, and rejects --node together with --all", async () => {
  const { file } = await servedCluster();
  const run = (...more: string[]) => cli(["reload", "--all", "-c", file, ...more], [registerReload(async () => null)]);
  expect((await run()).code).toBe(3);
  const both = await run("--node", "n1");
  expect([both.code, errorCode(both)]).toEqual([64, "conflicting_arguments"]);
});

test("--switchover leaves the leader alone if a member has not reloaded", async () => {
  const { file, serve } = await servedCluster();
  const refusal = {
    code: "starts_anew",
    reason: "archive_mode changed",
    missing: [],
    nextStep: "switch over",
  } as const;
  await serve("n1", { snapshot: () => STATUS, reload: async () => ({ kind: "refused", refusal }) });
  await serve("n2", { snapshot: () => STATUS, reload: async () => REFUSED });
  const { code, stdout } = await cli(
    ["reload", "--all", "--switchover", "--json", "-c", file],
    [registerReload(async () => null)],
  );
  const { nodes, switchover } = reloadAllShape.parse(JSON.parse(stdout));
  expect([code, switchover]).toEqual([4, undefined]);
  expect(nodes.at(-1)?.refusal).toMatchObject({ code: "starts_anew", next_step: expect.stringMatching(/n2.*n3/) });
});

test.each(["n1", "--all --force"])("rejects --switchover with %s", async (more) => {
  const { file } = await servedCluster();
  const argv = ["reload", "--switchover", "-c", file, ...more.split(" ")];
  expect((await cli(argv, [registerReload(async () => null)])).code).toBe(64);
});

test("prints the keys of the file, and keeps the resolved values in `changed`", async () => {
  const { file, serve } = await servedCluster();
  const load = async (atMs: number) => {
    const read = await loadConfig({ file, env: {}, secrets: "skip" });
    if (read.kind !== "loaded") throw new Error(JSON.stringify(read.problems));
    return configurationText(read.config, "n2", { atMs, failed: null });
  };
  const before = await load(1000);
  await appendFile(file, "rejoin: { keep_wal: 8GB }\n");
  const after = await load(2000);
  let running = before;
  const reload = async (): Promise<ReloadResult> => {
    running = after;
    return { kind: "begun" };
  };
  // Without a ruleset, the command does not wait for the check of the parameters.
  const snapshot = () => JSON.stringify(statusOf({ ruleset: null }));
  await serve("n2", { snapshot, configuration: async () => running, reload });
  const run = (...more: string[]) => {
    running = before;
    return cli(["reload", "n2", "--in-place", "-c", file, ...more], [registerReload(async () => null)]);
  };
  expect((await run()).stdout).toMatch(/rejoin\.keep_wal: 8GB.* 4GB$/m);
  expect(reloadAllShape.parse(JSON.parse((await run("--json")).stdout)).nodes).toMatchObject([
    {
      changed: [{ path: "rejoin.keep_wal_kb", from: "4194304", to: "8388608" }],
      changed_keys: [{ key: "rejoin.keep_wal", from: "4GB", to: "8GB" }],
    },
  ]);
});

/** Every node runs with a timeout of 5 s, and has its own file with `detect`. The command's file is outdated. */
async function changeDetect(detect: string, refusals: Readonly<Record<string, ReloadResult>>, ...more: string[]) {
  const { file, serve } = await servedCluster();
  await appendFile(file, "timings: { detect: 5s }\n");
  const requested: string[] = [];
  for (const id of ["n1", "n2", "n3"]) {
    const own = `${file}.${id}`;
    await copyFile(file, own);
    const load = async () => {
      const read = await loadConfig({ file: own, env: {}, secrets: "skip" });
      if (read.kind !== "loaded") throw new Error(JSON.stringify(read.problems));
      return read.config;
    };
    let running = { config: await load(), atMs: 1000, failed: null };
    await writeFile(own, (await readFile(file, "utf8")).replace("detect: 5s", `detect: ${detect}`));
    const reload = async (): Promise<ReloadResult> => {
      requested.push(id);
      if (refusals[id] === undefined) running = { ...running, config: await load(), atMs: 2000 };
      return refusals[id] ?? { kind: "begun" };
    };
    // A pending restart ends the wait for the check of the parameters.
    const pending_restart = [{ name: "max_connections", from: "100", to: "150" }];
    const snapshot = () => JSON.stringify(statusOf({}, { [id]: { pending_restart } }));
    await serve(id, { snapshot, configuration: () => configurationText(running.config, id, running), reload });
  }
  const { stdout } = await cli(["reload", "--all", "--json", "-c", file, ...more], [registerReload(async () => null)]);
  const { nodes } = reloadAllShape.parse(JSON.parse(stdout));
  return { requested, outcomes: nodes.map(({ node, ok, refusal }) => `${node} ${refusal?.code ?? ok}`) };
}

const RESTARTS: ReloadResult = {
  kind: "refused",
  refusal: { code: "starts_anew", reason: "archive_mode changed", missing: [], nextStep: "switch over" },
};

test.for([
  ["2s", {}, [], ["n1 true", "n2 true", "n3 true"]],
  ["9s", {}, [], ["n2 true", "n3 true", "n1 true"]],
  ["2s", { n1: REFUSED }, [], ["n1 configuration_refused", "n2 detect_order", "n3 detect_order"]],
  ["2s", { n1: RESTARTS }, ["--switchover"], ["n1 starts_anew", "n2 detect_order", "n3 detect_order"]],
  ["9s", { n3: REFUSED }, [], ["n2 true", "n3 configuration_refused", "n1 detect_order"]],
  ["9s", { n3: REFUSED }, ["--force"], ["n2 true", "n3 configuration_refused", "n1 true"]],
] as const)("the leader's timeout never exceeds a follower's: case %#, to %s", async ([to, refusals, more, wanted]) => {
  const { requested, outcomes } = await changeDetect(to, refusals, ...more);
  expect(outcomes).toEqual(wanted);
  expect(requested).toEqual(wanted.filter((each) => !each.endsWith("detect_order")).map((each) => each.slice(0, 2)));
});
