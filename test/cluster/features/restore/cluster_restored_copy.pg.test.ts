import { existsSync } from "node:fs";
import { appendFile, mkdir, readdir, readFile, readlink, rename, symlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { describe, expect, type TestContext, test } from "vitest";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser } from "../../../../src/platform/process/os_user.js";
import { listByDataDir } from "../../../../src/platform/process/proc_table.js";
import { errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { addRepository, needsRepository } from "../backup/harness/backup_repository.js";
import { expectEverywhere, expectReplaced } from "./harness/restore_commit.js";
import { copyFiles, psqlRestored, queryCopy, restore, restoreCommand, restoreTo } from "./harness/restored_copy.js";

const ROWS = "select string_agg(n::text, ',' order by n) from orders";

/** Two data nodes and a witness, with a backup and then an empty table. */
async function clusterWithBackup(context: TestContext, settings: Record<string, string> = {}) {
  const created = await TestCluster.create(3, { walSegment: "1MB", settings }, withLastAsWitness);
  const cluster = await dedicatedCluster(context, created);
  const repository = await addRepository(cluster);
  cluster.startAll();
  await cluster.untilStatus("the first backup", (status) => status.backup?.last != null);
  const { leader } = await cluster.untilHealthy();
  const command = (...args: string[]) => quorate([...args, "-c", cluster.home.config, "--json"]);
  const query = async (sql: string) => (await cluster.queryValue(await cluster.untilLeader(), sql)) ?? "";
  await query("create table orders (n int)");
  /** Returns the transaction's ID. */
  const write = async (sql: string) =>
    Number(await query(`with changed as (${sql} returning 1) select pg_current_xact_id() from changed limit 1`));
  const now = () => query("select clock_timestamp()::text");
  const refusal = async (...args: string[]) => {
    const result = await restoreCommand(cluster, ...args);
    expect(result.code, result.stderr).toBe(4);
    return errorCode(result);
  };
  return { cluster, repository, leader, follower: leader === "n1" ? "n2" : "n1", command, query, write, now, refusal };
}

describe("a restored copy", await needsRepository("directory"), () => {
  test("has the rows of seconds ago, and leaves the cluster unchanged", async (context) => {
    const { cluster, follower, command, query, write, now } = await clusterWithBackup(context);
    const inserted = await write("insert into orders values (1), (2)");
    const time = await now();
    const deleted = await write("delete from orders");
    const copy = await restoreTo(cluster, "--to", time);
    expect(copy).toMatchObject({ last_commit: { xid: inserted }, first_omitted_commit: { xid: deleted } });
    expect(await queryCopy(cluster, follower, ROWS)).toBe("1,2");
    expect(await psqlRestored(cluster, follower, "insert into orders values (3)")).toMatchObject({ code: 1 });
    expect(await query("select count(*) from orders")).toBe("0");
    const status = await command("status");
    expect(status.code).toBe(0);
    expect(JSON.parse(status.stdout).restored_copies).toMatchObject([{ node: "n1", copy }, { node: "n2" }]);
    expect(await restore(cluster, "--discard")).toMatchObject({ ok: true });
    for (const id of ["n1", "n2"]) expect(await copyFiles(cluster, id)).toEqual([]);
  });

  test("is exact to the transaction across two leader changes, and moves forward", async (context) => {
    const setup = await clusterWithBackup(context, { max_prepared_transactions: "2" });
    const { cluster, leader, follower, command, query, write, refusal } = setup;
    await write("insert into orders values (1)");
    await query("select pg_create_restore_point('point')");
    await write("insert into orders values (2)");
    await query("select pg_create_restore_point('point')");
    const third = await write("insert into orders values (3)");
    for (const to of [follower, leader]) {
      expect(await command("switchover", "--to", to)).toMatchObject({ code: 0 });
      await cluster.untilHealthy();
    }
    await query("begin; create table dropped (); drop table dropped; delete from orders; prepare transaction 'p'");
    const deleted = Number(await query("select transaction from pg_prepared_xacts"));
    await query("commit prepared 'p'");
    expect(await command("backup", "now")).toMatchObject({ code: 0 });
    await write("insert into orders values (4)");

    // The newest backup is after both targets.
    const first = await restoreTo(cluster, "--to-name", "point");
    expect(first).toMatchObject({ timeline: 2, first_omitted_commit: { xid: third } });
    expect(await queryCopy(cluster, follower, ROWS)).toBe("1,2");
    const before = await restoreTo(cluster, "--to-xid", String(deleted), "--before");
    expect(before).toMatchObject({ directory: first.directory, first_omitted_commit: { xid: deleted } });
    expect(before.timeline).toBeGreaterThan(3);
    expect(await queryCopy(cluster, follower, ROWS)).toBe("1,2,3");
    const after = await restoreTo(cluster, "--to", before.first_omitted_commit?.lsn ?? "");
    expect(after).toMatchObject({ directory: first.directory, last_commit: { xid: deleted } });
    expect(await queryCopy(cluster, follower, ROWS)).toBe("");

    expect(await refusal("--to", "2001-01-01 00:00Z")).toBe("target_before_backup");
    expect(await refusal("--to", "2999-01-01 00:00Z")).toBe("target_in_future");
    expect(await refusal("--to", "FF/0")).toBe("target_in_future");
    expect(await refusal("--to", "latest", "--timeline", "99")).toBe("timeline_not_found");
    expect(await refusal("--to", "latest", "--backup", "none")).toBe("backup_not_found");
    const unknown = await restore(cluster, "--to-name", "unknown", "--on", "n1");
    expect(unknown).toMatchObject({ exitCode: 1, error: { code: "target_not_found" }, nodes: [{ copy: after }] });

    const back = await restoreTo(cluster, "--to", first.first_omitted_commit?.time ?? "", "--on", "n1");
    expect(back.directory).not.toBe(first.directory);
    expect(back).toMatchObject({ last_commit: { xid: third } });
    expect(await queryCopy(cluster, "n1", ROWS)).toBe("1,2,3");
    expect(await copyFiles(cluster, "n1")).toHaveLength(2);
  });

  test("survives crashes, needs no repository later, and never ends at a gap", async (context) => {
    const { cluster, repository, leader, follower, query, write, now } = await clusterWithBackup(context);
    await write("insert into orders values (1)");
    await repository.archiveAll(leader);
    const segment = await query("insert into orders values (2) returning pg_walfile_name(pg_current_wal_insert_lsn())");
    await repository.archiveAll(leader);
    const time = await now();
    await write("insert into orders values (3)");

    const restoring = restoreTo(cluster, "--to", time, "--on", follower);
    const marker = join(cluster.node(follower).dataDir, "pgdata.restored.json");
    for (const [step, begun] of [
      ["restore", '"backup":null'],
      ["replay", '"stop":{'],
    ] as const) {
      const read = () => readFile(marker, "utf8").catch(() => "");
      await waitFor(`the ${step} to begin`, HEAL_MS, async () => (await read()).includes(begun));
      await cluster.killSidecar(follower);
      expect(JSON.parse(await read())).toMatchObject({ reached: null });
      cluster.start(follower);
    }
    const { directory } = await restoring;
    await cluster.killSidecar(follower);
    await waitFor(
      "the private server to end with its sidecar",
      HEAL_MS,
      async () => (await listByDataDir(directory)).length === 0,
    );
    await cluster.killNode(follower);
    await rename(repository.directory, `${repository.directory}.gone`);
    cluster.start(follower);
    await waitFor(
      "the copy to be reported",
      HEAL_MS,
      async () => (await restore(cluster, "--status", "--on", follower)).ok,
    );
    expect(await queryCopy(cluster, follower, ROWS)).toBe("1,2");
    await rename(`${repository.directory}.gone`, repository.directory);

    await queryCopy(cluster, follower, "select pg_promote()");
    expect(await psqlRestored(cluster, follower, ROWS)).toMatchObject({ code: 4 });
    expect((await restore(cluster, "--status", "--on", follower)).nodes).toMatchObject([
      { copy: null, preparation: { error: { code: "restored_copy_changed" } } },
    ]);

    // Without a leader, the history and the end of the WAL come from the archive.
    await cluster.killNodes([leader, "n3"]);
    await cluster.untilStatus("no leader", (status) => !status.established);
    await restoreTo(cluster, "--to", "latest", "--on", follower);
    expect(await queryCopy(cluster, follower, ROWS)).toBe("1,2,3");

    const files = await readdir(repository.directory, { recursive: true });
    const archived = join(repository.directory, files.find((path) => path.includes(`${segment}-`)) ?? "");
    await rename(archived, join(cluster.home.dir, "lost"));
    await restore(cluster, "--discard", "--on", follower);
    const failed = await restore(cluster, "--to", "latest", "--on", follower);
    expect(failed).toMatchObject({ exitCode: 1, error: { code: "target_not_reached" }, nodes: [{ copy: null }] });
    expect(failed.error?.message).toContain(segment);
    expect(await copyFiles(cluster, follower)).toEqual([]);
  });

  test("is committed from within a transaction that prevents hot standby", async (context) => {
    const { cluster, leader, query, write } = await clusterWithBackup(context);
    cluster.losesCommits = true;
    await write("insert into orders values (1)");
    const subtransaction = "begin insert into orders values (2); exception when others then raise; end;";
    const loop = `do $$ begin for i in 1..70 loop ${subtransaction} end loop; end $$`;
    const batch = await query(`${loop}; checkpoint; delete from orders; select pg_current_xact_id()`);
    const { first_omitted_commit } = await restoreTo(cluster, "--to-xid", batch, "--before");
    expect(first_omitted_commit?.xid).toBe(Number(batch));
    expect((await restore(cluster, "--status")).nodes).toMatchObject(Array(2).fill({ copy: { readable: false } }));
    expect(await psqlRestored(cluster, leader, ROWS)).toMatchObject({ code: 4 });
    await expectReplaced(cluster, "--commit");
    await expectEverywhere(cluster, ROWS, "1");
  });

  test("touches none of the node's tablespaces, WAL and hooks", async (context) => {
    const { cluster, leader, follower: id, command, query, write, now } = await clusterWithBackup(context);
    const pgdata = join(cluster.node(id).dataDir, "pgdata");
    const inHome = (name: string) => join(cluster.home.dir, name);
    await cluster.killNode(id);
    await rename(join(pgdata, "pg_wal"), inHome("wal"));
    await symlink(inHome("wal"), join(pgdata, "pg_wal"));
    await cluster.configure({ max_connections: "150" });
    cluster.start(id);
    await cluster.untilHealthy();
    expect(await command("switchover", "--to", id)).toMatchObject({ code: 0 });
    await cluster.untilHealthy();
    // Two servers on one host cannot share a tablespace directory.
    await cluster.killNode(leader);
    const createTablespace = async (name: string) => {
      await mkdir(inHome(name), { mode: 0o700 });
      await chownToUser(await chooseOsUser({}), inHome(name));
      await query(`create tablespace ${name} location '${inHome(name)}'`);
      await query(`create table ${name} tablespace ${name} as select 1 as n`);
    };
    await createTablespace("early");
    const hooks = [`archive_cleanup_command = 'touch ${inHome("hook")}'`, `external_pid_file = '${inHome("hook")}'`];
    await appendFile(join(pgdata, "postgresql.auto.conf"), `${hooks.join("\n")}\n`);
    expect(await command("backup", "now")).toMatchObject({ code: 0 });
    const segment = await query("select pg_walfile_name(pg_current_wal_insert_lsn() + 1)");
    for (const name of ["late", "dropped"]) await createTablespace(name);
    await query("drop table dropped");
    const beforeDrop = await now();
    await query("drop tablespace dropped");
    const time = await now();
    for (const name of ["early", "late"]) await write(`update ${name} set n = 2`);
    await query("checkpoint");
    const lateFile = join(pgdata, await query("select pg_relation_filepath('late')"));
    const contents = await readFile(lateFile);

    await restoreTo(cluster, "--to", beforeDrop, "--on", id);
    expect(await queryCopy(cluster, id, "select pg_tablespace_size('dropped') is not null")).toBe("t");
    await restore(cluster, "--discard", "--on", id);
    const { directory } = await restoreTo(cluster, "--to", time, "--on", id);
    expect(await queryCopy(cluster, id, "select early.n, late.n from early, late")).toBe("1|1");
    expect(await readFile(lateFile)).toEqual(contents);
    expect(await readdir(inHome("dropped"))).toEqual([]);
    expect(existsSync(inHome("hook"))).toBe(false);
    // The record that was changed for replay is as in the archive again.
    expect((await readFile(join(directory, "pg_wal", segment))).includes(inHome("late"))).toBe(true);
    const diskOf = async (link: string) => dirname(await readlink(join(directory, link)));
    expect(await diskOf("pg_wal")).toBe(inHome("wal"));
    for (const name of ["early", "late"])
      expect(await diskOf(`pg_tblspc/${await query(`select oid from pg_tablespace where spcname = '${name}'`)}`)).toBe(
        inHome(name),
      );
    await restoreTo(cluster, "--to", "latest", "--on", id);
    expect(await queryCopy(cluster, id, "select early.n, late.n from early, late")).toBe("2|2");

    // A hot standby that replays the higher parameter and all three tablespaces.
    const { backups } = JSON.parse((await command("backup", "list")).stdout);
    const verified = await command("backup", "verify", "--backup", backups[0].label, "--on", id);
    expect(verified, verified.stderr).toMatchObject({ code: 0 });

    expect(await restore(cluster, "--discard", "--on", id)).toMatchObject({ ok: true });
    expect(await copyFiles(cluster, id)).toEqual([]);
    for (const name of ["wal", "early", "late"])
      expect((await readdir(inHome(name))).filter((entry) => entry.startsWith("quorate_"))).toEqual([]);
    expect(await query("select early.n + late.n from early, late")).toBe("4");
  });
});
