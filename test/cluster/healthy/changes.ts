/** The changes that `cluster_healthy.pg.test.ts` draws from. */
import { expect } from "vitest";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { waitFor } from "../harness/waiting.js";
import { ADMIN, APP, type Application, runSql } from "./application.js";
import { type Hosts, LOCALE } from "./hosts.js";

export const KEEP_WAL_MB = 256;

export interface Scene {
  readonly cluster: TestCluster;
  readonly hosts: Hosts;
  readonly application: Application;
  readonly leader: string;
  /** The follower that the change strikes, and the other one. */
  readonly follower: string;
  readonly other: string;
}

type Repair = (leader: string) => Promise<unknown>;

export interface Change {
  readonly name: string;
  /**
   * `harmless`: the status stays healthy. `passing`: the cluster repairs it. `lasting`: the status is degraded, but what
   * it tolerates still holds. `disabling`: the application cannot write, or no failover would take place.
   */
  readonly kind: "harmless" | "passing" | "lasting" | "disabling";
  readonly apply: (scene: Scene) => Promise<Repair | undefined>;
}

async function reboot({ cluster, hosts }: Scene, id: string, libc: "old" | "new"): Promise<void> {
  if (cluster.sidecarRuns(id)) await cluster.killNode(id);
  await hosts.setLibc(id, libc);
  cluster.start(id);
}

async function removeLibrary({ hosts }: Scene, ids: readonly string[], file: string): Promise<Repair> {
  for (const id of ids) await hosts.remove(id, file);
  return () => Promise.all(ids.map((id) => hosts.install(id, file)));
}

async function command({ cluster }: Scene, name: string): Promise<void> {
  expect(await quorate([name, "-c", cluster.home.config])).toMatchObject({ code: 0 });
}

const HARMFUL: readonly Change[] = [
  {
    name: "a follower's C library sorts differently",
    kind: "lasting",
    async apply(scene) {
      await reboot(scene, scene.follower, "new");
      return () => reboot(scene, scene.follower, "old");
    },
  },
  {
    name: "a follower lacks the extension's library",
    kind: "lasting",
    apply: (scene) => removeLibrary(scene, [scene.follower], "pg_trgm.so"),
  },
  {
    name: "both followers lack the extension's library",
    kind: "lasting",
    apply: (scene) => removeLibrary(scene, [scene.follower, scene.other], "pg_trgm.so"),
  },
  {
    name: "a follower returns after its WAL was removed",
    kind: "passing",
    async apply({ cluster, leader, follower, application }) {
      await cluster.killNode(follower);
      const needed = await cluster.queryValue(leader, "select pg_walfile_name(pg_current_wal_lsn())");
      await waitFor("the follower's WAL to be removed", HEAL_MS, async () => {
        await runSql(cluster, leader, ADMIN, "select txid_current()", "select pg_switch_wal()", "checkpoint");
        await application.consume(leader);
        return (
          (await cluster.queryValue(leader, `select count(*) from pg_ls_waldir() where name = '${needed}'`)) === "0"
        );
      });
      cluster.start(follower);
      return undefined;
    },
  },
  {
    name: "a follower returns without the slot",
    kind: "passing",
    async apply({ cluster, leader, follower, application }) {
      await cluster.killNode(follower);
      await application.createSlot(leader);
      await application.write(leader);
      cluster.start(follower);
      return undefined;
    },
  },
  {
    name: "replay is paused on a follower",
    kind: "lasting",
    async apply({ cluster, follower }) {
      await cluster.queryValue(follower, "select pg_wal_replay_pause()");
      return () => cluster.queryValue(follower, "select pg_wal_replay_resume() where pg_is_in_recovery()");
    },
  },
  {
    name: "a follower's walreceiver hangs",
    kind: "lasting",
    async apply({ cluster, leader, follower, application }) {
      const pid = Number(await cluster.queryValue(follower, "select pid from pg_stat_wal_receiver"));
      process.kill(pid, "SIGSTOP");
      await application.write(leader);
      return async () => {
        if (cluster.postgresOf(follower).some((entry) => entry.pid === pid)) process.kill(pid, "SIGCONT");
      };
    },
  },
  {
    name: "a follower's replay hangs",
    kind: "lasting",
    async apply({ cluster, leader, follower, application }) {
      const startup = "select pid from pg_stat_activity where backend_type = 'startup'";
      process.kill(Number(await cluster.queryValue(follower, startup)), "SIGSTOP");
      await application.write(leader);
      return async () =>
        expect(await quorate(["restart", follower, "-c", cluster.home.config])).toMatchObject({ code: 0 });
    },
  },
  {
    name: "transaction IDs run out",
    kind: "disabling",
    async apply({ cluster, leader }) {
      const [old] = await runSql(cluster, leader, {}, "select (txid_current() + 2999000 + 2147483649) % 4294967296");
      await runSql(
        cluster,
        leader,
        ADMIN,
        ...[
          "create table old (n int)",
          "begin",
          "lock old in share update exclusive mode",
          "prepare transaction 'old'",
        ],
        `update pg_class set relfrozenxid = '${old}' where relname = 'old'`,
        `update pg_database set datfrozenxid = '${old}' where datname = 'shop'`,
      );
      await runSql(cluster, leader, {}, "vacuum freeze");
      return (now) => runSql(cluster, now, ADMIN, "rollback prepared 'old'", "vacuum", "drop table old");
    },
  },
  {
    name: "automatic failover is paused",
    kind: "disabling",
    async apply(scene) {
      await command(scene, "pause");
      return () => command(scene, "resume");
    },
  },
];

function harmlessSql(name: string, login: typeof APP | typeof ADMIN, apply: readonly string[], undo: string): Change {
  return {
    name,
    kind: "harmless",
    async apply({ cluster, leader }) {
      await runSql(cluster, leader, login, ...apply);
      return (now) => runSql(cluster, now, login, undo);
    },
  };
}

const HARMLESS: readonly Change[] = [
  {
    name: "a follower lacks a library that no database uses",
    kind: "harmless",
    apply: (scene) => removeLibrary(scene, [scene.follower], "hstore.so"),
  },
  harmlessSql(
    "an ordinary role indexes a collation whose version no host has",
    APP,
    [`create collation fake (locale = '${LOCALE}', version = '1')`, "create table fake (t text collate fake unique)"],
    "drop collation fake cascade",
  ),
  harmlessSql("an unlogged table has rows", APP, ["create unlogged table cache as select 1"], "drop table cache"),
  harmlessSql(
    "another role waives durability",
    ADMIN,
    ["create role batch login", "alter role batch set synchronous_commit = off"],
    "drop role batch",
  ),
];

export const CHANGES: readonly Change[] = [...HARMFUL, ...HARMLESS];
