import { appendFile, readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

const SHOW_SYNC_STANDBY_NAMES = "select current_setting('synchronous_standby_names')";
/** From this version on, ALTER SYSTEM is disabled and a superuser has to edit the file. */
const ALTER_SYSTEM_OFF = 170_000;
/**
 * Commits are asynchronous until the sidecar detects the change. That takes a few seconds, or longer on a busy machine.
 */
const DETECTION_TIMEOUT_MS = 30_000;

describe("a superuser tampers with a running leader", () => {
  const shared = sharedCluster();

  test("reverts and reports a changed synchronous_standby_names within the same term", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.untilHealthy();
    const original = await cluster.queryValue(leader, SHOW_SYNC_STANDBY_NAMES);
    const logged = cluster.logEvents(leader, "foreign_names").length;
    // Any follower satisfies this value regardless of its term, which violates the policy.
    await setSyncStandbyNames(cluster, leader, "FIRST 1 (*)");
    await waitFor("the changed setting to be reported", HEAL_MS, () => {
      const [event] = cluster.logEvents(leader, "foreign_names").slice(logged);
      return event?.data.shown === "FIRST 1 (*)";
    });
    await waitFor(
      "the setting to be restored",
      HEAL_MS,
      async () => (await cluster.queryValue(leader, SHOW_SYNC_STANDBY_NAMES)) === original,
    );
    await load.stopAndVerify();
    const after = await cluster.untilHealthy();
    expect([after.leader, after.term]).toEqual([leader, term]);
  });

  test("fails over without losing acknowledged rows when synchronous_standby_names is cleared", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.untilHealthy();
    const logged = cluster.logEvents(leader, "foreign_names").length;
    await setSyncStandbyNames(cluster, leader, "");
    const event = await waitForValue("the cleared setting to be detected", DETECTION_TIMEOUT_MS, () => {
      return cluster.logEvents(leader, "foreign_names").slice(logged)[0] ?? null;
    });
    expect(event.data.shown).toBe("");
    await cluster.untilLeader([leader]);
    await load.stopAndVerify();
    expect((await cluster.untilHealthy()).term).toBeGreaterThan(term ?? 0);
  });

  test("recreates a dropped quorate schema, and survives a restart of all nodes", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.untilHealthy();
    await cluster.queryValue(leader, "drop schema quorate cascade");
    for (const id of cluster.ids) await untilDecided(cluster, id, String(term));
    expect(cluster.logEvents(leader, "records_lost").at(-1)?.data.term).toBe(term);
    const after = await cluster.untilHealthy();
    expect([after.leader, after.term]).toEqual([leader, term]);
    await cluster.killNodes(cluster.ids);
    cluster.startAll();
    await load.stopAndVerify();
  });

  test("rewrites deleted ruleset records of the current term", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.untilHealthy();
    await cluster.queryValue(leader, `delete from quorate.ruleset_history where term = ${term}`);
    await untilDecided(cluster, leader, String(term));
    expect(cluster.logEvents(leader, "records_lost").at(-1)?.data.term).toBe(term);
    for (const id of cluster.ids) await untilDecided(cluster, id, String(term));
    await load.stopAndVerify();
  });

  test("replaces ruleset records of another cluster with the same node names, and survives a failover", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.untilHealthy();
    const logged = cluster.logEvents(leader, "records_lost").length;
    const foreign =
      'regexp_replace(ruleset::text, \'"incarnation": "\\w+"\', \'"incarnation": "elsewhere"\', \'g\')::jsonb';
    await cluster.queryValue(leader, `update quorate.ruleset_history set ruleset = ${foreign}`);
    const foreignCountSql = "select count(*) from quorate.ruleset_history where ruleset::text ~ 'elsewhere'";
    for (const id of cluster.ids)
      await waitFor(
        `${id} to have no foreign ruleset records`,
        HEAL_MS,
        async () => (await cluster.queryValue(id, foreignCountSql)) === "0",
      );
    await untilDecided(cluster, leader, String(term));
    expect(cluster.logEvents(leader, "records_lost")).toHaveLength(logged + 1);
    await cluster.killNode(leader);
    await cluster.untilLeader([leader]);
    cluster.start(leader);
    await load.stopAndVerify();
  });

  test("releases a lock held on the ruleset table, so that the next leader can read it", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader } = await cluster.untilHealthy();
    const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
    try {
      await client.query("begin");
      await client.query("lock table quorate.ruleset_history in access exclusive mode");
      await waitFor("the lock to be released", HEAL_MS, async () => (await cluster.queryValue(leader, LOCKS)) === "0");
    } finally {
      disconnect(client);
    }
    // The followers have replayed the lock, and replay its release with the next records.
    await load.expectProgress();
    await cluster.killNode(leader);
    await cluster.untilLeader([leader]);
    cluster.start(leader);
    await load.stopAndVerify();
  });
});

describe("SIGUSR1 to all processes of a leader's service", () => {
  const shared = sharedCluster();

  test("is logged by the sidecar and has no other effect", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { leader, term } = await cluster.untilHealthy();
    const watchdogs = () => readFile(join(cluster.node(leader).dataDir, "state", "fuse.json"), "utf8");
    const before = await watchdogs();
    for (const entry of cluster.processesOf(leader)) sendSignal(entry, "SIGUSR1");
    const logged = () => cluster.logEvents(leader, "signal_ignored");
    await waitFor("the signal to be logged", HEAL_MS, () => logged().length === 1);
    await load.stopAndVerify();
    const after = await cluster.untilHealthy();
    expect([after.leader, after.term]).toEqual([leader, term]);
    expect(await watchdogs(), "the fencing watchdog was not replaced").toBe(before);
    expect(await readFile(join(cluster.home.logs, `${leader}.log`), "utf8")).not.toContain("Debugger listening");
  });
});

const LOCKS =
  "select count(*) from pg_locks where relation = to_regclass('quorate.ruleset_history') and mode = 'AccessExclusiveLock'";

/** Sets synchronous_standby_names and reloads. Edits the file if ALTER SYSTEM is disabled. */
async function setSyncStandbyNames(cluster: TestCluster, id: string, names: string): Promise<void> {
  const version = Number(await cluster.queryValue(id, "select current_setting('server_version_num')"));
  const setting = `synchronous_standby_names = '${names}'`;
  if (version < ALTER_SYSTEM_OFF) await cluster.queryValue(id, `alter system set ${setting}`);
  else await appendFile(join(cluster.node(id).dataDir, "pgdata", "postgresql.auto.conf"), `${setting}\n`);
  await cluster.queryValue(id, "select pg_reload_conf()");
}

async function untilDecided(cluster: TestCluster, id: string, term: string): Promise<void> {
  const sql = "select term from quorate.current_ruleset";
  await waitFor(`the ruleset of term ${term} on ${id}`, HEAL_MS, async () => {
    // The query fails until the table exists again.
    return (await cluster.queryValue(id, sql).catch(() => null)) === term;
  });
}
