/**
 * A node loses WAL that it acknowledged: design/rejoining.md#lost-wal
 * @module-tag gate
 */

import { execFileSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { open, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { decodeBigintJson } from "../../../src/core/bigint_json.js";
import { ACCEPT_LOST_WAL } from "../../../src/core/view/lost_wal.js";
import type { KnownPositions } from "../../../src/core/wal/known_positions.js";
import { parseLsn } from "../../../src/core/wal/lsn.js";
import { withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { KNOWN_POSITIONS_FILE } from "../../../src/sidecar/state_files/known_positions_file.js";
import { readStoredState } from "../../../src/sidecar/state_files/stored_state.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { reinitRefusal } from "../harness/reinit.js";
import { dedicatedCluster, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const pathOf = (cluster: TestCluster, id: string, ...parts: string[]) => join(cluster.node(id).dataDir, ...parts);

/** Commits one row on all nodes. */
async function begin(cluster: TestCluster) {
  const { leader } = await cluster.untilHealthy();
  const [lagging = "", victim = ""] = cluster.others(leader);
  await cluster.queryValue(leader, "drop table if exists orders; create table orders as select 0 as n; checkpoint");
  await expectRows(cluster, [lagging], 1);
  return { leader, lagging, victim };
}

/** Commits 100 rows, and waits until these nodes have stored the position. Returns a location in the WAL before them. */
async function commitRows(cluster: TestCluster, leader: string, ids: readonly string[]) {
  const marker = "pg_logical_emit_message(true, 'test', repeat('x', 200)) - 100";
  const location = await cluster.queryValue(leader, `select to_json(pg_walfile_name_offset(${marker}))::text`);
  await cluster.queryValue(leader, "insert into orders select generate_series(1, 100)");
  const end = parseLsn((await cluster.queryValue(leader, "select pg_current_wal_flush_lsn()")) ?? "");
  for (const id of ids)
    await waitFor(`${id} to store the position`, HEAL_MS, async () => {
      const path = pathOf(cluster, id, "state", KNOWN_POSITIONS_FILE);
      const text = existsSync(path) ? await readFile(path, "utf8") : "{}";
      return ((decodeBigintJson(text) as KnownPositions).committed?.lsn ?? 0n) >= end;
    });
  return JSON.parse(location ?? "") as { file_name: string; file_offset: number };
}

async function damage(cluster: TestCluster, id: string, at: Awaited<ReturnType<typeof commitRows>>): Promise<void> {
  const files = readdirSync(pathOf(cluster, id), { recursive: true, encoding: "utf8" });
  const file = await open(pathOf(cluster, id, files.find((name) => name.endsWith(at.file_name)) ?? ""), "r+");
  await file.write("y".repeat(32), at.file_offset).finally(() => file.close());
}

/** Returns a function that reverts the stopped node. The state directory keeps its inode, as with a disk snapshot. */
async function takeSnapshot(cluster: TestCluster, id: string): Promise<() => Promise<void>> {
  const [dir, copy] = [pathOf(cluster, id), `${pathOf(cluster, id)}.snapshot`];
  await expectRows(cluster, [id], 1);
  await cluster.killNode(id);
  execFileSync("cp", ["-a", dir, copy]);
  cluster.start(id);
  await cluster.untilHealthy();
  return async () => {
    await rm(join(dir, "pgdata"), { recursive: true });
    await rm(join(dir, "state", KNOWN_POSITIONS_FILE), { force: true });
    execFileSync("cp", ["-aT", copy, dir]);
    await rm(copy, { recursive: true });
  };
}

async function expectRows(cluster: TestCluster, ids: readonly string[], rows: number): Promise<void> {
  for (const id of ids) {
    const count = () => cluster.queryValue(id, "select count(*) from orders");
    await expect.poll(count, { timeout: HEAL_MS, interval: 200 }).toBe(String(rows));
  }
}

function untilReports(cluster: TestCluster, id: string, problem: string) {
  return cluster.untilStatus(`${id} to report ${problem}`, ({ nodes }) =>
    nodes.some((node) => node.id === id && node.troubles?.some(({ code }) => code === problem)),
  );
}

const untilBlocked = (cluster: TestCluster, code: string) =>
  cluster.untilStatus(code, ({ blocked, leader }) => leader === null && blocked?.code === code);

/** Leaves the leader down, and the only other copy of 100 rows damaged. */
async function damageOnlyCopy(cluster: TestCluster, restarts: boolean) {
  const { leader, lagging, victim } = await begin(cluster);
  await cluster.killNode(lagging);
  if (!restarts) await cluster.queryValue(victim, "select pg_wal_replay_pause()");
  await damage(cluster, victim, await commitRows(cluster, leader, [victim]));
  await waitFor("the flushed position", HEAL_MS, async () => {
    const text = await readFile(pathOf(cluster, victim, "state", KNOWN_POSITIONS_FILE), "utf8");
    const { flushed, committed } = decodeBigintJson(text) as KnownPositions;
    return flushed !== null && committed !== null && flushed.lsn >= committed.lsn;
  });
  await cluster.killNodes(restarts ? [leader, victim] : [leader]);
  for (const id of restarts ? [victim, lagging] : [lagging]) cluster.start(id);
  await untilReports(cluster, victim, "wal_lost");
  await untilBlocked(cluster, "not_enough");
  return { leader, lagging, victim };
}

describe("a standby loses acknowledged WAL, and the leader reboots", () => {
  const shared = sharedCluster();

  test.for([false, true])("damaged WAL is received again, without a clone (restart: %s)", async (restarts) => {
    const cluster = shared();
    const { leader, victim } = await damageOnlyCopy(cluster, restarts);
    const clones = cluster.logEvents(victim, "cloning").length;
    cluster.start(leader);
    await cluster.untilHealthy();
    await expectRows(cluster, cluster.ids, 101);
    expect(cluster.logEvents(victim, "cloning")).toHaveLength(clones);
  });

  test("after a snapshot is reverted, the lagging node prevents the election", async () => {
    const cluster = shared();
    const { leader, lagging, victim } = await begin(cluster);
    const revert = await takeSnapshot(cluster, victim);
    process.kill(Number(await cluster.queryValue(lagging, "select pid from pg_stat_wal_receiver")), "SIGSTOP");
    await commitRows(cluster, leader, [lagging]);
    await cluster.killNodes(cluster.ids);
    await revert();
    for (const id of [victim, lagging]) cluster.start(id);
    expect((await untilBlocked(cluster, "commits_missing")).blocked?.missing).toEqual([leader]);
    cluster.start(leader);
    await cluster.untilHealthy();
    await expectRows(cluster, cluster.ids, 101);
  });
});

test("if no survivor can detect a revert, the former leader keeps the commits", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap());
  cluster.losesCommits = true;
  const { leader, lagging, victim } = await begin(cluster);
  const revert = await takeSnapshot(cluster, victim);
  await cluster.killNode(lagging);
  await commitRows(cluster, leader, [leader, victim]);
  await cluster.killNodes([leader, victim]);
  await revert();
  for (const id of [victim, lagging]) cluster.start(id);
  await cluster.untilLeader([leader]);
  expect(await reinitRefusal(cluster, leader)).toBe("commits_unverified");
  cluster.start(leader);
  await cluster.untilStatus("the clone", ({ nodes }) => nodes.some(({ id, streaming }) => id === leader && streaming));
  await untilReports(cluster, leader, "commits_discarded");
  const stored = () => readStoredState(pathOf(cluster, leader, "state"), leader);
  await waitFor("the end of the rejoin", HEAL_MS, async () => (await stored())?.hasDiscardedCommits === false);
  await cluster.stopSidecar(leader, "SIGHUP");
  expect(await reinitRefusal(cluster, leader, "--discard-old-data")).toBeUndefined();
  cluster.start(leader);
  await untilReports(cluster, leader, "commits_discarded");
  expect(readdirSync(pathOf(cluster, leader)).filter((name) => name.startsWith("pgdata.discarded."))).toHaveLength(1);
});

/**
 * The leader repeats the rulesets after the first checkpoint in a segment. With damage after that message, a witness
 * has lost WAL. With damage before it, the witness has no position at all.
 */
async function untilRulesetsRepeated(cluster: TestCluster, leader: string, witness: string): Promise<void> {
  await cluster.queryValue(leader, "select pg_logical_emit_message(true, 'test', '')");
  const switched = parseLsn((await cluster.queryValue(leader, "select pg_switch_wal()")) ?? "");
  await cluster.queryValue(leader, "checkpoint");
  await waitFor("the witness to store the rulesets", HEAL_MS, async () => {
    const { rules } = JSON.parse(await readFile(pathOf(cluster, witness, "wal", "log.json"), "utf8"));
    return BigInt(rules.at) > switched;
  });
}

test("a witness with damaged WAL abstains, and only give-up continues without the commits", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap({}, withLastAsWitness));
  cluster.losesCommits = true;
  await untilRulesetsRepeated(cluster, await cluster.leader(), "n3");
  const { leader, lagging, victim } = await damageOnlyCopy(cluster, true);
  await cluster.stopSidecar(victim);
  await writeFile(pathOf(cluster, victim, "state", ACCEPT_LOST_WAL), "");
  cluster.start(victim);
  await untilBlocked(cluster, "commits_missing");
  const { stdout } = await quorate(["force-remove", leader, "--yes", "-o", "json", "-c", cluster.home.config]);
  expect(JSON.parse(stdout)).toMatchObject({ ok: true, plan: { commits_missing: true } });
  await cluster.queryValue(lagging, "insert into orders values (1)");
  await expectRows(cluster, [lagging], 2);
});

describe("a witness starts with damaged files", () => {
  const WITNESS = "n3";
  const keptDirs = (cluster: TestCluster) =>
    readdirSync(pathOf(cluster, WITNESS)).filter((name) => name.startsWith("wal.damaged."));

  test("with damage before the last ruleset message, it abstains until a leader has repaired it", async (context) => {
    const cluster = await dedicatedCluster(context, await TestCluster.bootstrap({}, withLastAsWitness));
    const { leader, lagging } = await begin(cluster);
    await cluster.killNode(lagging);
    const location = await commitRows(cluster, leader, [WITNESS]);
    await untilRulesetsRepeated(cluster, leader, WITNESS);
    await cluster.killNodes([leader, WITNESS]);
    await damage(cluster, WITNESS, location);
    const damaged = await readFile(pathOf(cluster, WITNESS, "wal", location.file_name));
    for (const id of [WITNESS, lagging]) cluster.start(id);
    await waitFor("the diagnosis", HEAL_MS, async () => cluster.logEvents(WITNESS, "wal_damaged").length > 0);
    await untilBlocked(cluster, "not_enough");
    expect(keptDirs(cluster)).toEqual([]);

    cluster.start(leader);
    await untilReports(cluster, WITNESS, "damaged_data_kept");
    const { leader: next } = await cluster.untilHealthy();
    const kept = await readFile(pathOf(cluster, WITNESS, ...keptDirs(cluster), location.file_name));
    expect(kept.equals(damaged)).toBe(true);
    await cluster.killNode(next);
    await expectRows(cluster, [await cluster.untilLeader([next])], 101);
  });

  test("it repairs each corrupt file, and then counts in a failover", async (context) => {
    const cluster = await dedicatedCluster(context, await TestCluster.bootstrap({}, withLastAsWitness));
    await begin(cluster);
    for (const [index, file] of ["wal/log.json", "state/quorate.state", "state/credentials.json"].entries()) {
      await cluster.killNode(WITNESS);
      await writeFile(pathOf(cluster, WITNESS, file), "corrupt");
      cluster.start(WITNESS);
      await waitFor(`${file} to be set aside`, HEAL_MS, async () => keptDirs(cluster).length > index);
      await cluster.untilHealthy();
    }
    const leader = await cluster.leader();
    await cluster.killNode(leader);
    await expectRows(cluster, [await cluster.untilLeader([leader])], 1);
  });
});
