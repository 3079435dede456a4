/** Restores to before statements whose effects precede their commit. `tool: command` works with every major version. */
import { describe, expect, onTestFinished, test } from "vitest";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { sendSignal } from "../../../../src/local_cluster/proc_files.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { waitFor, waitForValue } from "../../harness/waiting.js";
import { needsRepository } from "../backup/harness/backup_repository.js";
import { expectEverywhere, expectReplaced, runJson, sharedBackedUpCluster } from "./harness/restore_commit.js";
import { queryCopy, restore, restoreTo } from "./harness/restored_copy.js";

/** The arguments that a message recommends. */
const suggestedIn = (message = "") => /--to-lsn \S+ --before/.exec(message)?.[0].split(" ") ?? [];

describe("a restore to before", await needsRepository("commands"), () => {
  const shared = sharedBackedUpCluster("commands", withLastAsWitness);
  async function begin() {
    const { cluster } = shared();
    const { leader } = await cluster.untilHealthy();
    const query = async (sql: string) => (await cluster.queryValue(leader, sql)) ?? "";
    const waitsFor = (event: string) =>
      `from pg_stat_activity where wait_event like '${event}' and datname is not null`;
    const untilWaiting = (event: string) =>
      waitFor(event, HEAL_MS, async () => (await query(`select count(*) ${waitsFor(event)}`)) !== "0");
    return { cluster, leader, query, untilWaiting, now: () => query("select clock_timestamp()::text") };
  }

  test("TRUNCATE or DROP TABLE has the table, readable", async () => {
    const { cluster, query, now } = await begin();
    await query("create table a as select 1 as n; create table b as select 2 as n");
    const time = await now();
    await query("truncate a");
    const xid = await query("drop table b; select pg_current_xact_id()");
    await restoreTo(cluster, "--to", time, "--on", "n1");
    expect(await queryCopy(cluster, "n1", "table a")).toBe("1");
    const copy = await restoreTo(cluster, "--to-xid", xid, "--before", "--on", "n1");
    expect(copy.first_omitted_commit?.xid).toBe(Number(xid));
    expect(await queryCopy(cluster, "n1", "table a union all table b")).toBe("2");
  });

  test("the end of a lock that other commits follow names the table and a target", async () => {
    const { cluster, query, now, untilWaiting } = await begin();
    await query("create table locked as select 1 as n; create table later (n int); create table done ()");
    const holding = query(
      "do $$ begin truncate locked; while not exists (table done) loop perform pg_sleep(0.1); end loop; end $$",
    );
    await untilWaiting("PgSleep");
    await query("insert into later values (2)");
    const time = await now();
    await Promise.all([query("insert into done default values"), holding]);
    const { warnings } = await restore(cluster, "--to", time, "--on", "n1");
    expect(warnings).toEqual([{ code: "tables_locked", message: expect.stringContaining("postgres.public.locked") }]);
    expect(await queryCopy(cluster, "n1", "table later")).toBe("2");
    await restoreTo(cluster, ...suggestedIn(warnings[0]?.message), "--on", "n1");
    expect(await queryCopy(cluster, "n1", "table locked union all table later")).toBe("1");
  });

  test("DROP DATABASE has the database, or is refused with a target that has it", async () => {
    const { cluster, leader, query, now, untilWaiting } = await begin();
    for (const name of ["quiet", "busy"]) await query(`create database ${name}`);
    const beforeQuiet = await now();
    await query("drop database quiet");
    // The statement requests a checkpoint after it has invalidated the database.
    const checkpointer = await waitForValue("the checkpointer", HEAL_MS, () =>
      cluster.processesOf(leader).find(({ args }) => args.join(" ").includes("checkpointer")),
    );
    const resume = () => void sendSignal(checkpointer, "SIGCONT");
    onTestFinished(resume);
    sendSignal(checkpointer, "SIGSTOP");
    const dropping = query("drop database busy");
    await untilWaiting("Checkpoint%");
    await query("create table during ()");
    const during = await now();
    resume();
    await dropping;

    const valid = `select string_agg(datname, ',' order by datname) from pg_database
      where oid >= 16384 and datconnlimit <> -2 and pg_database_size(oid) > 1e6`;
    const { error, exitCode } = await restore(cluster, "--to", during, "--commit", "--yes");
    expect([exitCode, error?.code]).toEqual([1, "target_within_drop"]);
    await restoreTo(cluster, ...suggestedIn(error?.message), "--on", "n1");
    expect(await queryCopy(cluster, "n1", valid)).toBe("busy");
    await expectReplaced(cluster, "--to", beforeQuiet, "--commit");
    await expectEverywhere(cluster, valid, "busy,quiet");
  });

  test("the loss of the leader is committed without a leader", async () => {
    const { cluster, leader, query } = await begin();
    await query("create table kept as select 1 as n");
    await restoreTo(cluster, "--to", "latest");
    await query("delete from kept");
    expect(await runJson(cluster, "pause")).toMatchObject({ code: 0 });
    await cluster.killPostmaster(leader);
    await cluster.untilStatus("no leader", (status) => !status.established);
    await expectReplaced(cluster, "--commit");
    expect(await runJson(cluster, "resume")).toMatchObject({ code: 0 });
    await expectEverywhere(cluster, "table kept", "1");
  });
});
