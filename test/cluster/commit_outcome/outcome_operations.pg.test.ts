/** Tokens across the operations that restart, replace or fork a cluster's history. */
import { expect, onTestFinished, test } from "vitest";
import { startAsConfigured, stopUnmanaged } from "../features/adoption/harness/unmanaged.js";
import { addRepository, needsRepository } from "../features/backup/harness/backup_repository.js";
import { NEEDS_DUMP, RunningMigration } from "../features/migration/harness/running_migration.js";
import { followStatus, pgdataOf, runByHand } from "../features/quorum_loss/harness/last_copy.js";
import { expectReplaced, runJson } from "../features/restore/harness/restore_commit.js";
import { expectUpgraded, NEEDS_PAIR, oldCluster } from "../features/upgrade/harness/upgrade.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import { commitOthers, finalOutcome, install, pay, SCRIPT, session, TOKEN, UNKNOWN } from "./functions.js";

const BOTH = ["committed", "aborted"];
const plainStatus = (token = "") => `select pg_xact_status('${token.split(":")[4]}')`;
const ADVANCE_WAL = "select pg_logical_emit_message(true, 'filler', ''), pg_switch_wal()";

async function command(cluster: TestCluster, ...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await runJson(cluster, ...args);
  expect(code, stdout + stderr).toBe(0);
}

/** The tokens of a committed and an aborted transaction. */
async function takeTokens(cluster: TestCluster): Promise<string[]> {
  const client = await session(cluster, await cluster.untilLeader());
  const aborted = await pay(client, "rollback");
  return [await pay(client), aborted];
}

/** The leader's final answer or SQLSTATE for each token. */
async function outcomes(cluster: TestCluster, tokens: readonly string[]): Promise<string[]> {
  const client = await session(cluster, await cluster.untilLeader());
  const answers = [];
  for (const token of tokens) answers.push(await finalOutcome(client, token).catch(({ code }) => String(code)));
  return answers;
}

async function start(cluster: TestCluster): Promise<string[]> {
  cluster.startAll();
  await install(cluster);
  return takeTokens(cluster);
}

test("a single node answers after restarts, until a token is too old or Quorate is uninstalled", async (context) => {
  const cluster = await dedicatedCluster(
    context,
    await TestCluster.create(1, { sections: { rejoin: { keep_wal: "256MB" } } }),
  );
  const sql = (text: string) => cluster.queryValue("n1", text);
  const old = await start(cluster);
  const { term } = await cluster.untilHealthy();
  await command(cluster, "config", "set", "max_connections=90", "--yes");
  await cluster.untilStatus("a pending restart", ({ nodes }) => Boolean(nodes[0]?.pending_restart?.length));
  await command(cluster, "restart", "--all", "--pending");
  expect([(await cluster.untilHealthy()).term, await sql("show max_connections")]).toEqual([term, "90"]);
  expect(await outcomes(cluster, old)).toEqual(BOTH);

  await command(cluster, "pause");
  const unflushed = await pay(await session(cluster, "n1"), "");
  await cluster.killNode("n1");
  cluster.start("n1");
  await cluster.untilLeaderAfter(term);
  await sql(commitOthers(10));
  expect(await outcomes(cluster, [...old, unflushed])).toEqual([...BOTH, "aborted"]);

  const recent = await takeTokens(cluster);
  const isKept = `select count(*) from pg_ls_waldir() where name = pg_walfile_name('${recent[0]?.split(":")[0]}')`;
  await waitFor(
    "the WAL to be removed",
    HEAL_MS,
    async () => (await sql(`${ADVANCE_WAL}; checkpoint; ${isKept}`)) === "0",
  );
  expect(await outcomes(cluster, [...old, ...recent])).toEqual([UNKNOWN.code, "aborted", ...BOTH]);

  await cluster.stopSidecar("n1", "SIGINT");
  await command(cluster, "uninstall", "n1", "--yes");
  await startAsConfigured(cluster, "n1");
  const client = await session(cluster, "n1");
  for (const token of [...recent, await pay(client)])
    await expect(finalOutcome(client, token)).rejects.toMatchObject(UNKNOWN);
  await stopUnmanaged(cluster, "n1");
});

/** Stops a follower, takes tokens without it, and loses the other nodes. */
async function loseMajority(cluster: TestCluster) {
  const kept = await start(cluster);
  cluster.losesCommits = cluster.forks = true;
  const { leader, term } = await cluster.untilHealthy();
  const [survivor = ""] = cluster.others(leader);
  const hasRow = async () => (await cluster.queryValue(survivor, "select count(*) from payments")) === "1";
  await waitFor("the row on the survivor", HEAL_MS, hasRow);
  await cluster.killNode(survivor);
  const [sameTerm = ""] = await takeTokens(cluster);
  await cluster.killPostmaster(leader);
  await cluster.untilLeaderAfter(term);
  const [laterTerm = ""] = await takeTokens(cluster);
  await cluster.killNodes(cluster.others(survivor));
  return { survivor, kept, sameTerm, laterTerm };
}

test("a forced removal that reuses a timeline and an ID does not report the lost commit", async (context) => {
  const cluster = await dedicatedCluster(context);
  const { survivor, kept, sameTerm, laterTerm } = await loseMajority(cluster);
  cluster.start(survivor);
  await followStatus(cluster, `quorate force-remove ${cluster.others(survivor).join(" ")}`);
  const fresh = await takeTokens(cluster);
  expect(fresh[0]?.split(":")[2], "the timeline").toBe(laterTerm.split(":")[2]);
  expect(await outcomes(cluster, [laterTerm])).toEqual([UNKNOWN.code]);
  for (const sql of [commitOthers(100), ADVANCE_WAL, ADVANCE_WAL]) await cluster.queryValue(survivor, sql);
  expect(await cluster.queryValue(survivor, plainStatus(laterTerm))).toBe("committed");
  expect(await outcomes(cluster, [...kept, ...fresh, sameTerm, laterTerm])).toEqual([
    ...BOTH,
    ...BOTH,
    "aborted",
    UNKNOWN.code,
  ]);
});

test("nor does force-remove --keep of a server that continued its timeline by hand", async () => {
  // The command writes the state file outside the core, so the recordings cannot be replayed.
  const cluster = await TestCluster.create();
  onTestFinished(() => cluster.destroy());
  const { survivor, kept, sameTerm, laterTerm } = await loseMajority(cluster);
  const filler = "select pg_logical_emit_message(true, 'filler', repeat('x', 500000))";
  await runByHand(pgdataOf(cluster, survivor), `${commitOthers(100)}\n${filler}`);
  cluster.start(survivor);
  await followStatus(cluster, `quorate force-remove --keep ${survivor}`);
  expect(await cluster.queryValue(survivor, plainStatus(sameTerm))).toBe("committed");
  expect(await outcomes(cluster, [sameTerm, laterTerm, ...kept])).toEqual([UNKNOWN.code, "aborted", ...BOTH]);
});

test(
  "the answers follow the data through a restore and its undo",
  await needsRepository("directory"),
  async (context) => {
    const cluster = await dedicatedCluster(context, await TestCluster.create(1));
    cluster.losesCommits = true;
    await addRepository(cluster);
    await start(cluster);
    await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
    const before = await takeTokens(cluster);
    const client = await session(cluster, "n1");
    const spanning = await pay(client, "");
    await cluster.queryValue("n1", "select pg_create_restore_point('target')");
    await client.query("commit");
    const discarded = [spanning, await pay(client)];
    await expectReplaced(cluster, "--to-name", "target", "--commit");
    const after = await takeTokens(cluster);
    expect(await outcomes(cluster, [...before, ...discarded, ...after])).toEqual([
      ...BOTH,
      "aborted",
      "aborted",
      ...BOTH,
    ]);
    await expectReplaced(cluster, "--undo");
    expect(await outcomes(cluster, [...discarded, ...after])).toEqual(["committed", "committed", "aborted", "aborted"]);
  },
);

test("a commit from before a major upgrade is unknown, never aborted", NEEDS_PAIR, async (context) => {
  const cluster = await oldCluster(context, { nodes: 1 });
  const before = await start(cluster);
  await expectUpgraded(cluster);
  expect(await outcomes(cluster, [...before, ...(await takeTokens(cluster))])).toEqual([
    UNKNOWN.code,
    "aborted",
    ...BOTH,
  ]);
});

test("a migration copies the functions, which refuse the tokens of the source", NEEDS_DUMP, async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1, { settings: { wal_level: "logical" } }));
  cluster.startAll();
  await cluster.untilHealthy();
  const migration = await RunningMigration.begin(cluster);
  await migration.source.query(SCRIPT, "shop");
  await migration.expectSuccess("start", migration.uri);
  const token = await migration.source.query(TOKEN, "shop");
  await migration.expectSuccess("status", "--wait");
  await migration.expectSuccess("switch");
  const ask = (of: string | null) => migration.queryTarget(`set role shop; select quorate_commits.outcome('${of}')`);
  await expect(ask(token)).rejects.toMatchObject(UNKNOWN);
  expect(await ask(await migration.queryTarget(TOKEN))).toBe("committed");
});
