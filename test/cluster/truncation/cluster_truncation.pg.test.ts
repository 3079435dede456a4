/** What the sidecars do with a former primary's last WAL: design/rejoining.md#wal-truncation */

import { execFileSync } from "node:child_process";
import { open, readFile, rename } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { registerHistory } from "../../../src/commands/history.js";
import { historyShape } from "../../../src/json_output/inspection_schemas.js";
import { withLastAsWitness } from "../../../src/local_cluster/plan.js";
import { EMIT_MESSAGE } from "../../../src/postgres/rulesets/wal_message.js";
import { listKeptTails } from "../../../src/postgres/truncation/kept_tails.js";
import { expireKeptTails } from "../../../src/sidecar/node/diverged_wal.js";
import { cli } from "../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { diverge, prepareTruncation, writeUnreplicated } from "../harness/diverge.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

const DAY_MS = 24 * 3_600_000;
const LONG_RECOVERY = "select pg_logical_emit_message(true, 'test', repeat('x', 1000000)) from generate_series(1, 100)";
const FEW_CHECKPOINTS = { walSegment: "16MB", settings: { max_wal_size: "8GB" } };

async function divergedWal(cluster: TestCluster) {
  const { stdout } = await cli(["history", "-c", cluster.home.config, "-o", "json"], [registerHistory]);
  return historyShape.parse(JSON.parse(stdout)).diverged_wal;
}

/** Blocks the next recovery at its start, where it reads this file. A signal could arrive after its end. */
async function holdRecovery(nodeDir: string): Promise<() => Promise<void>> {
  const [path, original] = [join(nodeDir, "pgdata/pg_logical/replorigin_checkpoint"), join(nodeDir, "replorigin")];
  await rename(path, original);
  execFileSync("mkfifo", ["-m", "644", path]);
  return async () => {
    const pipe = await open(path, "w");
    await rename(original, path);
    await pipe.writeFile(await readFile(path)).finally(() => pipe.close());
  };
}

test("a witness and a diverged former primary recover every commit", { tags: ["gate"] }, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap({}, withLastAsWitness));
  const load = await loadOn(cluster);
  await prepareTruncation(cluster, "create table orders as select 1 as n; checkpoint");
  const diverged = await diverge(cluster, load, "insert into orders values (10)");
  const lost = await cluster.untilLeader([diverged]);
  await cluster.queryValue(lost, "insert into orders values (100)");
  await cluster.killNode(lost);
  cluster.start(diverged);
  expect(await cluster.untilLeader([lost])).toBe(diverged);
  expect(await cluster.queryValue(diverged, "select sum(n) from orders")).toBe("101");
  expect(await divergedWal(cluster)).toMatchObject([{ node: diverged, code: "truncated" }]);
  cluster.start(lost);
  await load.stopAndVerify();

  const dataDir = join(cluster.node(diverged).dataDir, "pgdata");
  await expireKeptTails(dataDir, Date.now() + 6 * DAY_MS);
  expect(await listKeptTails(dataDir)).toHaveLength(1);
  await expireKeptTails(dataDir, Date.now() + 8 * DAY_MS);
  expect(await listKeptTails(dataDir)).toEqual([]);
});

test("a truncated node acknowledges commits during its crash recovery", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap(FEW_CHECKPOINTS));
  const load = await loadOn(cluster);
  await prepareTruncation(cluster, `create table orders as select 1 as n; checkpoint; ${LONG_RECOVERY}`);
  const diverged = await diverge(cluster, load, "insert into orders values (10)");
  const leader = await cluster.untilLeader([diverged]);
  const other = cluster.others(leader).find((id) => id !== diverged) ?? "";
  const resumeRecovery = await holdRecovery(cluster.node(diverged).dataDir);
  cluster.start(diverged);
  const { nodes } = await cluster.untilStatus("streaming", (now) =>
    now.nodes.some((n) => n.id === diverged && n.streaming),
  );
  expect(nodes.find(({ id }) => id === diverged)).toMatchObject({ acknowledges_commits: true, promotable: false });
  await cluster.killNode(other);
  await cluster.queryValue(leader, "insert into orders values (100)");
  await resumeRecovery();
  cluster.start(other);
  await load.stopAndVerify();
  expect(await cluster.queryValue(diverged, "select sum(n) from orders")).toBe("101");
  expect(cluster.logEvents(diverged, "wal_truncated")).toHaveLength(1);
  await cluster.untilStatus("readiness", (now) => now.nodes.some((n) => n.id === diverged && n.promotable === true));
});

test("a former primary that waited alone sends its last WAL to a standby, instead of replaying it", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap(FEW_CHECKPOINTS));
  const former = await cluster.leader();
  const [standby = ""] = cluster.others(former);
  await prepareTruncation(cluster, `create table orders as select 1 as n; checkpoint; ${LONG_RECOVERY}`);
  await writeUnreplicated(cluster, "insert into orders values (10)");
  cluster.start(former);
  await waitFor("the deferral", HEAL_MS, () => cluster.logEvents(former, "recovery_deferred").length > 0);
  expect(cluster.postgresOf(former)).toEqual([]);
  const thaw = cluster.freezeNode(former);
  cluster.start(standby);
  await cluster.untilStatus("hot standby", ({ nodes }) =>
    nodes.some((n) => n.id === standby && n.postgres === "running" && n.replay_lsn != null),
  );
  thaw();
  expect(await cluster.untilLeader()).toBe(standby);
  expect(await cluster.queryValue(standby, "select sum(n) from orders")).toBe("11");
});

test("with rejoin.truncate off, the node is cloned, and the history keeps the reason", async (context) => {
  const sections = { rejoin: { truncate: false } };
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap({ sections }));
  const load = await loadOn(cluster);
  const diverged = await diverge(cluster, load, "select pg_logical_emit_message(true, 'test', '')");
  cluster.start(diverged);
  await load.stopAndVerify();
  expect(cluster.logEvents(diverged, "recovery_deferred")).toEqual([]);
  const stored = "select 1 from quorate.leadership_history where evidence ? 'diverged_wal'";
  await waitForValue("the record", HEAL_MS, () => cluster.queryValue(diverged, stored));
  await cluster.killNodes(cluster.ids);
  cluster.startAll();
  await cluster.untilHealthy();
  expect(await divergedWal(cluster)).toContainEqual(expect.objectContaining({ node: diverged, code: "disabled" }));
});

test("a tail with ruleset records is not truncated, even if they cancel each other", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.bootstrap());
  const load = await loadOn(cluster);
  await prepareTruncation(cluster, "checkpoint");
  const proposeAndVoid = `
    insert into quorate.ruleset_history (seq, term, subterm, state, ruleset, written_by, cause)
    select 1000 + n, term, 1, state, case n when 1 then ruleset end, written_by, cause
      from quorate.current_ruleset, (values (1, 'proposed'), (2, 'void')) as records (n, state)`;
  const message = `(
    select json_agg(json_build_object('term', term::text, 'subterm', subterm, 'state', state,
                                      'ruleset', ruleset::text, 'written_by', written_by) order by seq)
      from quorate.ruleset_history)`;
  const diverged = await diverge(cluster, load, `${proposeAndVoid}; ${EMIT_MESSAGE.replace("$1", message)}`);
  cluster.start(diverged);
  await load.stopAndVerify();
  expect(cluster.logEvents(diverged, "truncation_refused")).toMatchObject([{ data: { code: "ruleset_in_tail" } }]);
});
