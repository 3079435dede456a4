import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { describe, expect, onTestFinished, test } from "vitest";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../src/local_cluster/client.js";
import { HOST, SMALL } from "../../src/local_cluster/plan.js";
import { quorateCommand } from "../../src/local_cluster/sidecars.js";
import { errorCode } from "../cli/cli_run.js";
import { Bouncer, PGBOUNCER } from "./cluster/bouncer.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { switchUntil } from "./cluster/held_switch.js";
import { HAS_DUMP, untilProblem } from "./cluster/moving.js";
import { OldSide } from "./cluster/old_side.js";
import { ownCluster, sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";
import { skipAllIf } from "./requirements.js";

const SETTINGS = { ...SMALL, wal_level: "logical" };

/** Clients that continuously run multi-statement transactions. Each stops at its first error. */
class Writers {
  readonly errors: string[] = [];
  readonly acked: number[] = [];
  private over = false;
  private next = 1;
  private readonly all: Promise<void>[];

  constructor(clients: readonly pg.Client[]) {
    this.all = clients.map((client) => this.write(client));
  }

  async goOn(): Promise<void> {
    const wanted = this.acked.length + 20;
    const moved = () => this.acked.length >= wanted || this.errors.length > 0;
    await waitFor(() => `the writers to make progress: ${this.errors.join("; ")}`, HEAL_MS, moved);
  }

  async end(): Promise<readonly string[]> {
    this.over = true;
    await Promise.all(this.all);
    return this.errors;
  }

  private async write(client: pg.Client): Promise<void> {
    while (!this.over) {
      const n = this.next++;
      try {
        for (const text of ["begin", "select 1", `insert into held values (${n})`, "commit"]) await client.query(text);
        this.acked.push(n);
        // Leaves CPU time to the apply worker and the commands.
        await delay(100);
      } catch (error) {
        this.errors.push((error as Error).message);
        return;
      }
    }
  }
}

async function ask(port: number, sql: string, database = "shop"): Promise<unknown> {
  const client = await connect({ host: HOST, port, database }, CONNECT_PATIENTLY_MS);
  const { rows } = await client.query<[unknown]>({ text: sql, rowMode: "array" }).finally(() => hangUp(client));
  return rows[0]?.[0];
}

const portOf = async (cluster: TestCluster) => cluster.node((await cluster.healed()).leader).pgPort;

/**
 * Kills `move back` after its decision but before it opens the source. A table lock holds the command at that point.
 */
async function killedOnceDecided(old: OldSide, { home }: TestCluster, newPort: number): Promise<void> {
  const lock = await connect({ host: HOST, port: old.port, database: "quorate_move" }, CONNECT_PATIENTLY_MS);
  // A transaction with a lock in this mode does not write, so no slot waits for it.
  await lock.query("begin; lock table quorate_move.door in share mode");
  const args = [quorateCommand(), "move", "back", "--deadline", "10s", "-c", home.config];
  const command = spawn(process.execPath, args, { stdio: "ignore" });
  const door = () => ask(newPort, "select state from quorate_move.door", "quorate_move");
  await waitFor(
    "the target to switch to replicating from the source",
    HEAL_MS,
    async () => (await door()) === "follows",
  );
  const ended = once(command, "exit");
  command.kill("SIGKILL");
  await ended;
  await lock.query("select pg_terminate_backend(pid, 10000) from pg_locks where not granted");
  hangUp(lock);
}

describe("clients of a PgBouncer managed by quorate pooler", () => {
  skipAllIf(PGBOUNCER === null, "PgBouncer is not installed");
  skipAllIf(!HAS_DUMP, "this PostgreSQL has no pg_dump");
  const shared = sharedCluster({ settings: SETTINGS, cluster: "next" });

  async function following(context: Parameters<typeof ownCluster>[0]) {
    const [old, fresh] = [await ownCluster(context, await TestCluster.create(2, { settings: SETTINGS })), shared()];
    old.startAll();
    const port = await portOf(old);
    await ask(port, "create database shop", "postgres");
    await ask(port, "create table held (n int primary key)");
    const move = async (...words: readonly string[]) => {
      const { code, stderr } = await quorate(["move", ...words, "-c", fresh.home.config], HEAL_MS);
      return code === 0 ? "" : `${code} ${stderr}`;
    };
    onTestFinished(async () => {
      for (const end of ["cancel", "end"]) await move(end);
      await ask(await portOf(fresh), "drop database if exists shop with (force)", "postgres");
    });
    const bouncer = await Bouncer.start(old, "60s", ["--also", fresh.home.config]);
    expect(await move("start", `postgresql://postgres@${HOST}:${port}/`)).toBe("");
    expect(await move("status", "--wait")).toBe("");
    await untilProblem(old, "move_under_way");
    return { old, fresh, bouncer, move };
  }

  test("see no error during a migration between Quorate clusters and its rollback", async (context) => {
    const { old, fresh, bouncer, move } = await following(context);
    const clients = await Promise.all(Array.from({ length: 8 }, () => bouncer.client("shop")));
    const writers = new Writers(clients);
    await writers.goOn();

    const [slow, asker] = [await bouncer.client("shop"), await bouncer.client("shop")];
    await slow.query("begin; select 1");
    const refused = await move("switch", "--deadline", "2s");
    expect(errorCode({ stderr: refused })).toBe("pooler_transaction_open");
    expect(refused).toMatch(/app1.*postgres.*127\.0\.0\.1:\d+/);
    await slow.query("insert into held values (0); commit");
    await writers.goOn();

    await (await switchUntil(fresh, "shut")).kill();
    const door = () => portOf(old).then((port) => ask(port, "select state from quorate_move.door", "quorate_move"));
    await waitFor("the source to accept writes again", HEAL_MS, async () => (await door()) === "open");
    await writers.goOn();

    // --force terminates the open transaction. All other clients only wait.
    await slow.query("begin; select 1");
    expect(await move("switch", "--deadline", "2s", "--force")).toBe("");
    await expect(slow.query("commit")).rejects.toThrow();
    expect(await move("back")).toBe("");
    await writers.goOn();

    for (const [words, cluster] of [
      ["switch", fresh],
      ["back", old],
      ["switch", fresh],
      ["end", fresh],
    ] as const) {
      expect(await move(words)).toBe("");
      await writers.goOn();
      const port = await asker.query<{ port: number }>("select inet_server_port() as port");
      expect([words, port.rows[0]?.port]).toEqual([words, await portOf(cluster)]);
    }
    expect(await writers.end()).toEqual([]);
    await untilProblem(old, "moved_away");
    const sql = `select count(*) from held where n = any('{${writers.acked.join(",")}}')`;
    expect(Number(await ask(await portOf(fresh), sql))).toBe(writers.acked.length);
  });

  test("see no error during a migration from a standalone server and its rollback", async () => {
    const fresh = shared();
    const old = await OldSide.start(fresh.home.dir);
    await old.ask("create database shop");
    await old.ask("create table held (n int primary key)", "shop");
    const move = async (...words: readonly string[]) => {
      const { code, stderr } = await quorate(["move", ...words, "-c", fresh.home.config], HEAL_MS);
      return code === 0 ? "" : `${code} ${stderr}`;
    };
    onTestFinished(async () => {
      for (const end of ["cancel", "end"]) await move(end);
      await ask(await portOf(fresh), "drop database if exists shop with (force)", "postgres");
    });
    const bouncer = await Bouncer.start(fresh, "60s", ["--from", `${HOST}:${old.port}`]);
    const clients = await Promise.all(Array.from({ length: 8 }, () => bouncer.client("shop")));
    const writers = new Writers(clients);
    await writers.goOn();
    expect(await move("start", old.uri)).toBe("");
    expect(await move("status", "--wait")).toBe("");
    const asker = await bouncer.client("shop");
    expect(await move("switch")).toBe("");
    await killedOnceDecided(old, fresh, await portOf(fresh));
    const pauseRequests = async () =>
      ask(await portOf(fresh), "select count(attempt)::int from quorate_move.clients", "quorate_move");
    expect(await pauseRequests()).toBe(1);
    expect(await move("back")).toBe("");
    // The request of the killed command would pause the clients until it expires.
    expect(await pauseRequests()).toBe(0);
    await writers.goOn();
    for (const words of ["switch", "back", "switch", "end"]) {
      expect(await move(words)).toBe("");
      await writers.goOn();
      const { rows } = await asker.query<{ port: number }>("select inet_server_port() as port");
      expect([words, rows[0]?.port]).toEqual([words, words === "back" ? old.port : await portOf(fresh)]);
    }
    expect(await writers.end()).toEqual([]);
    const sql = `select count(*) from held where n = any('{${writers.acked.join(",")}}')`;
    expect(Number(await ask(await portOf(fresh), sql))).toBe(writers.acked.length);
  });
});
