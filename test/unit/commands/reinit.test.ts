import { existsSync } from "node:fs";
import { appendFile, mkdir, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { NodeDataPorts } from "../../../src/admin_client/node/data_removal.js";
import { clusterFactsOf } from "../../../src/admin_client/node/reinit_safety.js";
import { registerReinit } from "../../../src/commands/reinit.js";
import { storedFactsOf } from "../../../src/core/retention/facts.js";
import { whyKeep } from "../../../src/core/retention/rule.js";
import { type Durable, initialDurable } from "../../../src/core/state/durable.js";
import { NO_KNOWN_POSITIONS } from "../../../src/core/wal/known_positions.js";
import { reinitShape } from "../../../src/json_output/operation_schemas.js";
import type { StatusJson } from "../../../src/json_output/schemas.js";
import { readRequestedSource } from "../../../src/platform/requested_source.js";
import { lockDirectory } from "../../../src/sidecar/state_files/lock.js";
import { answering, cli, errorCode } from "../cli/cli_run.js";
import { servedCluster } from "../cli/served_cluster.js";
import { answersOf, type NodeJson, statusOf } from "../cli/statuses.js";

const STORED: Durable = { ...initialDurable("shop", "n2", "abc"), systemIdentifier: "73" };

function refusalOf(status: StatusJson, node = "n2", ids?: readonly string[]) {
  const cluster = clusterFactsOf(answersOf(status, ids), node);
  if ("code" in cluster) return cluster.code;
  const own = { node, isWitness: false, hasData: true, stored: storedFactsOf(STORED, NO_KNOWN_POSITIONS) };
  return whyKeep({ kind: "node_data", ...own, cluster, acceptsLoss: false })?.code ?? null;
}
const withProblem = (code: string) => ({ troubles: [{ code, text: "it is so", next: "fix it" }] });
const CORRUPT = { ...withProblem("corrupt_pages"), data_suspect: true };

test.each<[string, string | null, Partial<StatusJson>, Readonly<Record<string, Partial<NodeJson>>>]>([
  ["the other members are healthy", null, {}, {}],
  ["the node itself is broken", null, {}, { n2: { streaming: false, postgres: "failed", ...CORRUPT } }],
  ["there is no leader", "no_leader", { leader: null, established: false }, {}],
  ["the leader is not established", "no_leader", { established: false }, {}],
  ["the node is the leader", "leads", { leader: "n2" }, {}],
  ["elections are paused", "paused", { paused: true }, {}],
  [
    "a ruleset change is in progress",
    "rules_change",
    { ruleset: { ...statusOf().ruleset, decided: false } as never },
    {},
  ],
  ["another member is unreachable", "others_amiss", {}, { n3: { reachable: false } }],
  ["another member is not streaming", "others_amiss", {}, { n3: { streaming: false } }],
  ["another member is a non-voter", "others_amiss", {}, { n3: { voter: false } }],
  ["the leader has corrupt pages", "others_amiss", {}, { n1: CORRUPT }],
  ["the node is intact, and the other standby is corrupt", "others_amiss", {}, { n3: CORRUPT }],
  ["both standbys are corrupt", null, {}, { n2: CORRUPT, n3: CORRUPT }],
  ["the node is down, and the other standby is corrupt", null, {}, { n2: { reachable: false }, n3: CORRUPT }],
  ["all nodes are corrupt", "others_amiss", {}, { n1: CORRUPT, n2: CORRUPT, n3: CORRUPT }],
  [
    "the other corrupt standby also lacks a disk",
    "others_amiss",
    {},
    { n2: CORRUPT, n3: { ...CORRUPT, troubles: [...CORRUPT.troubles, ...withProblem("disk_missing").troubles] } },
  ],
  ["a member reports suspect data", "others_amiss", {}, { n3: { data_suspect: true } }],
  ["a member has not checked its disks", "not_checked", {}, { n3: { data_suspect: null } }],
  ["a witness checks no disks", null, {}, { n3: { data_suspect: null, wal_from: "0/0" } }],
  [
    "the problems of the other corrupt standby may be truncated",
    "others_amiss",
    {},
    { n2: CORRUPT, n3: { ...CORRUPT, troubles: Array(32).fill(CORRUPT.troubles[0]) } },
  ],
  ["WAL archiving is behind", null, {}, { n1: withProblem("archive_behind") }],
  [
    "the policy requires every node",
    "needed",
    { ruleset: { ...statusOf().ruleset, policy: { at_least: 3 } } as never },
    {},
  ],
])("%s: %s", (_, code, change, nodes) => {
  expect(refusalOf(statusOf(change, nodes))).toBe(code);
});

test("the leader itself must confirm its leadership, and the target's own status is ignored", () => {
  expect(refusalOf(statusOf(), "n2", ["n2", "n3"])).toBe("leader_silent");
  expect(refusalOf(statusOf(), "n2", ["n2"])).toBe("no_leader");
});

const PORTS: NodeDataPorts = {
  dropRoot: async () => undefined,
  lock: lockDirectory,
  storedState: async () => storedFactsOf(STORED, NO_KNOWN_POSITIONS),
  findPostmaster: async () => null,
  outsideParts: async () => [],
};
const person = (yes: () => boolean) => ({ ...answering(true), confirm: async () => yes() });

/** Creates a local data directory for n2, and starts fake sidecars n1 and n3. */
async function withStoppedNode(status = statusOf(), witness?: string) {
  const cluster = await servedCluster();
  const dataDir = join(cluster.file, "..", "n2");
  await mkdir(join(dataDir, "state"), { recursive: true });
  await mkdir(join(dataDir, "pgdata/base"), { recursive: true });
  await mkdir(join(dataDir, "pgdata.kept-1"));
  const text = `cluster: shop\npolicy: majority\nnodes:\n`;
  const nodes = ["n1", "n2", "n3"].map(
    (id) =>
      `  ${id}: { host: 127.0.0.1, port: ${cluster.portOf(id)}, data_dir: ${id}, postgres: { port: 5${id.slice(1)} }, witness: ${id === witness} }\n`,
  );
  await writeFile(cluster.file, text + nodes.join(""));
  const now = { status };
  const env: Record<string, string> = {};
  for (const id of ["n1", "n3"]) await cluster.serve(id, { snapshot: () => JSON.stringify(now.status) });
  const reinit = (args: readonly string[], ports: Partial<NodeDataPorts> = {}, yes = () => true) =>
    cli(["reinit", "-c", cluster.file, ...args], [registerReinit({ ...PORTS, ...ports })], env, {
      prompter: person(yes),
    });
  return { dataDir, reinit, now, env, file: cluster.file };
}

test("removes only the data and state of a stopped node", async () => {
  const { dataDir, reinit } = await withStoppedNode();
  const { code, stdout } = await reinit(["n2", "-o", "json"]);
  const json = reinitShape.parse(JSON.parse(stdout));
  expect(json).toMatchObject({ ok: true, leader: "n1", streams: false, refusal: null });
  expect(json.next_step).toMatch(/ run -c .*quorate.yaml --node n2$/);
  expect([code, await readdir(dataDir)]).toEqual([0, ["pgdata.kept-1"]]);
  const again = await reinit(["n1"]);
  expect([again.code, errorCode(again)]).toEqual([64, "data_dir_not_local"]);
});

test("--from passes the source to the next sidecar, and needs a repository for a backup", async () => {
  const { dataDir, reinit } = await withStoppedNode();
  const refused = await reinit(["n2", "--from", "backup"]);
  expect([refused.code, errorCode(refused)]).toEqual([64, "backup_not_configured"]);
  expect(existsSync(join(dataDir, "pgdata"))).toBe(true);
  expect((await reinit(["n2", "--from", "leader"])).code).toBe(0);
  expect(await readRequestedSource(join(dataDir, "pgdata"))).toBe("leader");
  await mkdir(join(dataDir, "state"));
  expect((await reinit(["n2"])).code).toBe(0);
  expect(await readRequestedSource(join(dataDir, "pgdata"))).toBeNull();
});

test("removes the wal directory of a witness, but not that of a node with PostgreSQL", async () => {
  const { dataDir, reinit } = await withStoppedNode();
  await mkdir(join(dataDir, "wal"));
  expect([(await reinit(["n2"])).code, await readdir(dataDir)]).toEqual([0, ["pgdata.kept-1", "wal"]]);
  const witness = await withStoppedNode(statusOf(), "n2");
  await mkdir(join(witness.dataDir, "wal"));
  expect([(await witness.reinit(["n2"])).code, await readdir(witness.dataDir)]).toEqual([0, ["pgdata.kept-1"]]);
});

test.each<[string, Partial<NodeDataPorts>, Partial<StatusJson>, object]>([
  [
    "a policy that requires the node",
    {},
    { ruleset: { ...statusOf().ruleset, policy: { at_least: 3 } } as never },
    { code: "needed" },
  ],
  [
    "tablespaces",
    { outsideParts: async () => [{ path: "/mnt/ts" }] },
    {},
    { code: "data_elsewhere", reason: expect.stringContaining("/mnt/ts") },
  ],
  [
    "a running sidecar that systemd does not manage",
    { lock: async () => ({ kind: "refused", ownerPid: process.pid, message: "" }) },
    {},
    { code: "sidecar_runs", reason: expect.stringContaining(String(process.pid)) },
  ],
])("removes nothing because of %s", async (_, ports, change, refusal) => {
  const { dataDir, reinit } = await withStoppedNode(statusOf(change));
  const { code, stdout } = await reinit(["n2", "--json"], ports);
  expect([code, reinitShape.parse(JSON.parse(stdout)).refusal]).toMatchObject([4, refusal]);
  expect(existsSync(join(dataDir, "pgdata/base"))).toBe(true);
});

test("prints the command that stops the running sidecar of a witness", async () => {
  const runs: Partial<NodeDataPorts> = { lock: async () => ({ kind: "refused", ownerPid: process.pid, message: "" }) };
  const { reinit } = await withStoppedNode(statusOf(), "n2");
  const { stderr } = await reinit(["n2"], runs);
  expect(stderr).toContain(`kill -TERM ${process.pid}`);
});

test("a dry run needs no confirmation, removes nothing, and applies the same checks", async () => {
  const { dataDir, reinit, now } = await withStoppedNode();
  const dry = await reinit(["n2", "--dry-run"], {}, () => false);
  expect([dry.code, dry.stdout]).toEqual([0, expect.stringContaining(dataDir)]);
  const json = reinitShape.parse(JSON.parse((await reinit(["n2", "--dry-run", "-o", "json"])).stdout));
  expect(json).toMatchObject({ ok: true, dry_run: true, leader: "n1", removed: [], refusal: null });
  now.status = statusOf({}, { n3: { streaming: false } });
  expect((await reinit(["n2", "--dry-run"])).code).toBe(4);
  expect(existsSync(join(dataDir, "pgdata/base"))).toBe(true);
});

test("asks for confirmation, and checks the cluster again before removing anything", async () => {
  const { dataDir, reinit, now } = await withStoppedNode();
  const no = await reinit(["n2"], {}, () => false);
  expect([no.code, no.stdout, errorCode(no)]).toEqual([4, "", "not_confirmed"]);
  const late = await reinit(["n2", "--json"], {}, () => {
    now.status = statusOf({}, { n3: { streaming: false } });
    return true;
  });
  expect([late.code, JSON.parse(late.stdout).refusal]).toMatchObject([4, { code: "others_amiss", missing: ["n3"] }]);
  expect(existsSync(join(dataDir, "pgdata/base"))).toBe(true);
});

const WITHOUT_N2 = { ruleset: { ...statusOf().ruleset, cohort: ["n1", "n3"] } as never };
const removalOf = (...nodes: string[]) => ({
  forced_removal: { term: 3, nodes, branch_timeline: 2, branch_lsn: "0/50" },
});

test.each<[string, string | null, "always" | "by default", Partial<Durable>, Partial<StatusJson>]>([
  ["a notified force-removed node", "force_removed", "always", { forceRemoved: true }, WITHOUT_N2],
  ["a node that missed its removal", "force_removed", "always", {}, { ...WITHOUT_N2, ...removalOf("n2") }],
  ["its next incarnation", null, "always", { removedNodes: ["n2"] }, { ...WITHOUT_N2, ...removalOf("n2") }],
  ["a node that missed another's removal", "predates_removal", "by default", {}, removalOf("n4")],
  ["a node that has removed the leader", "predates_removal", "by default", { removedNodes: ["n1"] }, {}],
  ["a node that promised a restore", "previous_data_needed", "by default", { restoreTerm: 2n }, {}],
  ["a node that missed a restore", "previous_data_needed", "by default", { settledRestore: 1n }, { restore_term: 2 }],
  ["a node that has rejoined", null, "always", { restoreTerm: 2n, settledRestore: 2n }, { restore_term: 2 }],
  ["an observer", null, "always", {}, WITHOUT_N2],
  ["a node of another system", "other_system", "by default", { systemIdentifier: "74" }, {}],
  [
    "a node with discarded commits",
    "commits_discarded",
    "always",
    { discardedCommits: { timeline: 2n, lsn: 80n } },
    {},
  ],
])("while it is unreachable, the refusal for %s is %s, %s", async (_, expected, when, stored, change) => {
  const { dataDir, reinit } = await withStoppedNode(
    statusOf({ restore_term: 0, ...change }, { n2: { reachable: false, streaming: false } }),
  );
  const kept = ["damaged", "discarded.3", "force_removed.0123456789abcdef", "previous.2"].map(
    (name) => `pgdata.${name}`,
  );
  for (const name of kept) await mkdir(join(dataDir, name));
  const run = async (...options: string[]) => {
    const { stdout } = await reinit(["n2", "--json", ...options], {
      storedState: async () => storedFactsOf({ ...STORED, ...stored }, NO_KNOWN_POSITIONS),
    });
    return [reinitShape.parse(JSON.parse(stdout)).refusal?.code ?? null, existsSync(join(dataDir, "pgdata/base"))];
  };
  expect(await run()).toEqual([expected, expected !== null]);
  if (expected !== null)
    expect(await run("--discard-old-data")).toEqual(when === "always" ? [expected, true] : [null, false]);
  expect(await readdir(dataDir)).toEqual(expect.arrayContaining(kept));
});

test("the leader's history must contain the node's last committed position, which must be readable", async () => {
  const { reinit } = await withStoppedNode(
    statusOf({ timeline: { id: 3, parent: 2, switch_lsn: "0/50", ancestors: [{ id: 2, end_lsn: "0/50" }] } }),
  );
  const codes = [];
  for (const lsn of [0x50n, 0x51n, null]) {
    const known = lsn === null ? null : { flushed: null, committed: { timeline: 2n, lsn } };
    const { stdout } = await reinit(["n2", "--json", "--dry-run"], {
      storedState: async () => storedFactsOf(STORED, known),
    });
    codes.push(reinitShape.parse(JSON.parse(stdout)).refusal?.code);
  }
  expect(codes).toEqual([undefined, "commits_unverified", "commits_unverified"]);
});

const UNRECORDED: Partial<NodeDataPorts> = { storedState: async () => null };

test.each([[[]], [["--discard-old-data"]]])(
  "unrecorded data is set aside and never deleted, with %j",
  async (options) => {
    const { dataDir, reinit, now } = await withStoppedNode(statusOf({ leader: null, established: false }));
    const run = async () =>
      reinitShape.parse(JSON.parse((await reinit(["n2", "--json", ...options], UNRECORDED)).stdout));
    expect((await run()).refusal?.code).toBe("no_leader");
    now.status = statusOf({}, { n3: { voter: false } });
    expect((await run()).refusal?.code).toBe("others_amiss");
    now.status = statusOf({}, { n2: { voter: false }, n3: { voter: false } });
    const { kept = "", ...result } = await run();
    expect(result).toMatchObject({ ok: true, keeps_data: true, removed: [] });
    for (const name of ["pgdata/base", "state"])
      expect([kept, dataDir].map((dir) => existsSync(join(dir, name)))).toEqual([true, false]);
  },
);

test("in Kubernetes, a dry run names the volume claim only if the data is not needed", async () => {
  const { dataDir, reinit, now, env, file } = await withStoppedNode();
  await appendFile(file, "kubernetes: { service: pg-rw, config_map: pg, bootstrap_config_map: pg-bootstrap }\n");
  const check = async (pod: string, ports: Partial<NodeDataPorts>, ...options: string[]) => {
    env.QUORATE_NODE = pod;
    const { stdout } = await reinit(["n2", "--dry-run", "--json", ...options], {
      lock: () => expect.unreachable(),
      ...ports,
    });
    const { refusal } = reinitShape.parse(JSON.parse(stdout));
    expect(stdout.includes("data-n2")).toBe(refusal === null);
    return refusal?.code;
  };
  expect(await check("n2", {})).toBeUndefined();
  expect(await check("n2", UNRECORDED)).toBe("data_elsewhere");
  expect(await check("n1", {})).toBe("data_elsewhere");
  expect(await check("n1", {}, "--discard-old-data")).toBeUndefined();
  now.status = statusOf({}, { n2: { voter: false }, n3: { streaming: false } });
  expect(await check("n2", UNRECORDED, "--discard-old-data")).toBe("others_amiss");
  expect(existsSync(join(dataDir, "pgdata/base"))).toBe(true);
});
