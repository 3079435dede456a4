/** Provokes a problem, pastes the command of its printed hint into a shell, and expects the problem to end. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { escapeIdentifier, escapeLiteral } from "pg";
import { describe, expect, onTestFinished, test } from "vitest";
import { WITHOUT_SQL } from "../../../src/core/view/without_sql.js";
import type { AdoptJson } from "../../../src/features/adoption/schema.js";
import { formatAdoption } from "../../../src/features/adoption/text.js";
import { replicaIdentityWarning } from "../../../src/features/feed/service/slot.js";
import { TARGET } from "../../../src/features/migration/schema.js";
import { requireNoPreparedTransactions } from "../../../src/features/migration/service/cutover/completeness.js";
import { formatFinishResult } from "../../../src/features/migration/text.js";
import type { StatusJson } from "../../../src/json_output/schemas.js";
import { unlessPostgres } from "../../support/runner/postgres_versions.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS } from "../harness/cluster.js";
import { commandIn, NEEDS_PSQL, paste } from "../harness/hints.js";
import { sharedCluster } from "../harness/scenarios.js";
import { SqlClients } from "../harness/sql_clients.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

/** Would create the file `ran` in the shell's directory, or end the quotes in SQL. */
const HOSTILE = `-a'"; $(touch ran) \`touch ran\` \\ password=x ü`;

describe("SQL hints", NEEDS_PSQL, () => {
  const shared = sharedCluster({
    settings: { wal_level: "logical", max_prepared_transactions: 2, work_mem: "5MB" },
    sections: { rejoin: { keep_wal: "256MB" } },
  });

  async function sessionOn(id: string, database = "postgres") {
    const clients = new SqlClients(shared().node(id).pgPort, { database });
    onTestFinished(() => clients.close());
    return clients.open();
  }

  async function onLeader(statements: readonly string[], database?: string) {
    const client = await sessionOn(await shared().leader(), database);
    for (const statement of statements) await client.query(statement);
    return client;
  }

  async function hostileDatabase(suffix: string): Promise<string> {
    await onLeader([`create database ${escapeIdentifier(HOSTILE + suffix)}`]);
    return HOSTILE + suffix;
  }

  async function follow(hint: string): Promise<string> {
    const { code, stdout, stderr } = await paste(shared(), commandIn(hint));
    expect(code, `${hint}\n${stderr}`).toBe(0);
    expect(existsSync(join(shared().home.dir, "ran"))).toBe(false);
    return stdout;
  }

  type HintOf = (node: StatusJson["nodes"][number]) => string | undefined;

  async function followStatus(what: string, hintOf: HintOf): Promise<void> {
    const hint = async () => {
      const { nodes } = JSON.parse((await paste(shared(), "quorate status -o json")).stdout) as StatusJson;
      return nodes.map(hintOf).find((each) => each !== undefined);
    };
    const command = commandIn(await waitForValue(what, HEAL_MS, hint));
    const { stdout } = await paste(shared(), "quorate status");
    expect(stdout).toContain(`${command}\n`);
    await follow(command);
    await waitFor(`the end of ${what}`, HEAL_MS, async () => (await hint()) === undefined);
    await shared().untilHealthy();
  }

  async function expectOnLeader(query: string, value: string): Promise<void> {
    expect(await shared().queryValue(await shared().leader(), query)).toBe(value);
  }

  const followProblem = (code: string) =>
    followStatus(code, ({ troubles }) => troubles?.find((problem) => problem.code === code)?.next);

  // Follows postgres/replication/subscription_problems.ts: psql
  test("subscription_loses_rows", async () => {
    const name = escapeIdentifier(HOSTILE);
    const nowhere = escapeLiteral(`host=${join(shared().home.dir, "nowhere")}`);
    const create = `create subscription ${name} connection ${nowhere} publication p with (connect = false, slot_name = s)`;
    const client = await onLeader([create, `alter subscription ${name} enable`], await hostileDatabase("1"));
    await followProblem("subscription_loses_rows");
    await expectOnLeader("select count(*) from pg_subscription where subsynccommit = 'off'", "0");
    for (const change of ["disable", "set (slot_name = none)"])
      await client.query(`alter subscription ${name} ${change}`);
    await client.query(`drop subscription ${name}`);
  });

  // Follows postgres/takeover/findings.ts: psql
  test("replay_paused", async () => {
    const [standby = ""] = shared().others(await shared().leader());
    await shared().queryValue(standby, "select pg_wal_replay_pause()");
    await followProblem("replay_paused");
    expect(await shared().queryValue(standby, "select pg_is_wal_replay_paused()")).toBe("false");
  });

  // Follows postgres/roles/role_manager.ts: psql
  test("roles_damaged", async () => {
    await onLeader(["alter role quorate_replication noreplication; create role member in role quorate_replication"]);
    await followProblem("roles_damaged");
    await expectOnLeader("select rolreplication from pg_roles where rolname = 'quorate_replication'", "true");
  });

  // Follows postgres/monitoring/migration_monitor.ts: psql
  test("move_database_untrusted", async () => {
    await onLeader(["create role squatter", "create database quorate_move owner squatter"]);
    await followProblem("move_database_untrusted");
    await expectOnLeader("select count(*) from pg_database where datname = 'quorate_move'", "0");
  });

  // Follows postgres/replication/slot_problems.ts: psql
  test("slot_retains_wal and slot_cut_off", async () => {
    const client = await onLeader(["select pg_create_physical_replication_slot('lost', true)"]);
    const advance = async (condition: string, ...statements: string[]) => {
      const reached = `select from pg_replication_slots where slot_name = 'lost' and ${condition}`;
      await waitFor("the slot to fall behind", HEAL_MS, async () => {
        for (const statement of statements) await client.query(statement);
        await client.query("select pg_logical_emit_message(true, 'test', ''); select pg_switch_wal()");
        return (await client.query(reached)).rowCount === 1;
      });
    };
    await advance("pg_current_wal_lsn() - restart_lsn > pg_size_bytes('256MB')");
    await followProblem("slot_retains_wal");
    await client.query("select pg_create_physical_replication_slot('lost', true)");
    // This stands in for a full disk, until the sidecar reverts it.
    const lower = ["max_slot_wal_keep_size", "wal_keep_size"].map((name) => `alter system set ${name} = '64MB'`);
    await advance("wal_status = 'lost'", ...lower, "select pg_reload_conf()", "checkpoint");
    await followProblem("slot_cut_off");
    await expectOnLeader("select count(*) from pg_replication_slots where slot_name = 'lost'", "0");
  });

  // Follows postgres/server/alter_system_hint.ts: psql
  test("a value of ALTER SYSTEM on a standby that overrides the configuration, or is rejected", async ({ skip }) => {
    skip(...unlessPostgres((await clusterBinaries()).major, { before: 17 }));
    const [standby = ""] = shared().others(await shared().leader());
    const client = await sessionOn(standby);
    for (const statement of ["alter system set work_mem = '6MB'", "select pg_reload_conf()"])
      await client.query(statement);
    await followStatus(
      "the override",
      ({ held_settings }) => held_settings?.find(({ name }) => name === "work_mem")?.why,
    );
    await client.query("alter system set shared_preload_libraries = missing");
    await followProblem("setting_refused");
    expect(await shared().queryValue(standby, "show work_mem")).toBe("5MB");
  });

  // Follows sidecar/event_loop/cluster_settings/writer.ts: psql
  test("settings_table_unusable", async () => {
    expect(await paste(shared(), "quorate config set lock_timeout=1h --yes")).toMatchObject({ code: 0 });
    await onLeader(["alter table quorate.settings_history rename column version to damaged"]);
    await followProblem("settings_table_unusable");
    expect(await paste(shared(), "quorate config set lock_timeout=2h --yes")).toMatchObject({ code: 0 });
  });

  // Follows features/feed/service/slot.ts: psql, psql
  test("the feed's missing publication and replica identity", async () => {
    const database = await hostileDatabase("2");
    const client = await onLeader(["create table tables ()", `create table ${escapeIdentifier(HOSTILE)} ()`], database);
    const env = { NAME: database };
    const refused = await paste(shared(), 'quorate feed "p$NAME" --slot s --ack written --database="$NAME"', { env });
    await follow(refused.stderr);
    await client.query(`alter publication ${escapeIdentifier(`p${database}`)} set table ${escapeIdentifier(HOSTILE)}`);
    const warning = () => replicaIdentityWarning(client, [`p${database}`]);
    await follow((await warning()) ?? "");
    expect(await warning()).toBeNull();
  });

  // Follows features/migration/service/sql_advice.ts: psql
  test("a prepared transaction on the target of a migration", async () => {
    const name = await hostileDatabase("3");
    const client = await onLeader([`begin; prepare transaction ${escapeLiteral(`${HOSTILE}\n😀`)}`], name);
    const check = () => requireNoPreparedTransactions(TARGET, { name, id: "1" }, client);
    await follow(await check().then(String, ({ next }: { next: string }) => next));
    await check();
  });

  // Follows features/migration/text.ts: psql
  test("the read-only database of a cancelled migration", async () => {
    await onLeader(["alter database postgres set default_transaction_read_only = on"]);
    await follow(formatFinishResult("cancel", { databases: ["postgres"], left: null }));
    await onLeader(["create table writable ()"]);
  });

  // Follows features/adoption/text.ts: psql
  // Follows core/view/without_sql.ts: psql
  test("the queries that list old slots and transactions", async () => {
    const client = await onLeader(["select pg_create_physical_replication_slot('old_standby')"]);
    const listed = await follow(formatAdoption({ ok: true, leader: "n1" } as AdoptJson, false));
    await client.query(/select .*;/.exec(listed)?.[0] ?? "");
    expect((await client.query("select from pg_replication_slots where slot_name = 'old_standby'")).rowCount).toBe(0);
    const { rows } = await client.query<{ pid: number }>("select pg_backend_pid() as pid");
    await client.query("begin; select pg_current_xact_id()");
    expect(await follow(WITHOUT_SQL.blocked.next)).toContain(` ${rows[0]?.pid} |`);
  });
});
