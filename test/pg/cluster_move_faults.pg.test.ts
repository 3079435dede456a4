import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { describe, expect, test } from "vitest";
import { connect, hangUp } from "../../src/demo/client.js";
import { HOST, SMALL } from "../../src/demo/plan.js";
import { quorateCommand } from "../../src/demo/sidecars.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { HAS_DUMP, Moving } from "./cluster/moving.js";
import { sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

/** `QUORATE_TEST_ROUNDS=20` plays more of them. */
const KILLS = Number(process.env.QUORATE_TEST_ROUNDS ?? 3);

describe.skipIf(!HAS_DUMP)("a move", () => {
  const shared = sharedCluster({ settings: { ...SMALL, wal_level: "logical" } });

  test("refuses to switch while definitions differ, and the next start brings them along", async () => {
    const moving = await Moving.following(shared());
    const { old, application } = moving;
    for (const sql of [
      "create table later (n int primary key)",
      "insert into later values (7)",
      "alter table orders add column note text default 'none'",
      "create index on orders (note)",
      "alter table kinds alter column kind type text using 'kind ' || kind",
      "create extension pg_trgm",
      "create domain price as int default 5 check (value > 0)",
      "create type sum as (price price, unit text)",
      "create policy own on orders using (note <> '')",
      "grant select on orders to pg_monitor",
      "create statistics together on id, n from orders",
    ])
      await old.ask(sql, "shop");
    const { code, stderr } = await moving.run("switch");
    expect([code, stderr]).toEqual([4, expect.stringContaining("public.later")]);
    const { stdout } = await moving.run("status");
    for (const what of ["extension pg_trgm", "type public.price", "table public.orders"])
      expect(stdout).toContain(what);
    await moving.done("start");
    await moving.done("status", "--wait");
    await moving.done("switch");
    await application.goesOn();
    const row = "select l.n || note || kind from later l, kinds, orders limit 1";
    expect(await moving.askNew(row)).toBe("7nonekind 1");
    expect(await moving.askNew("select count(*) from pg_indexes where tablename = 'orders'")).toBe("3");
    const rights = "has_table_privilege('pg_monitor', 'orders', 'select') and polname = 'own' from pg_policy";
    expect(
      await moving.askNew(`select row(7::price, 'kg')::sum::text || similarity('a', 'a') || (select ${rights})`),
    ).toBe("(7,kg)1true");
    await moving.hasAll();
  });

  const doorOf = ({ old }: Moving) => old.ask("select state from quorate_move.door", "quorate_move");

  /** Begins a switch, and strikes when the old side takes no more writes. */
  async function struckWhileShut(strike: (command: ChildProcess) => void): Promise<number | null> {
    const args = [quorateCommand(), "move", "switch", "--deadline", "3s", "-c", shared().home.config];
    const command = spawn(process.execPath, args, { stdio: ["ignore", "ignore", "pipe"] });
    command.stderr.on("data", (chunk: Buffer) => {
      if (chunk.includes("takes no more writes")) strike(command);
    });
    const [code] = (await once(command, "exit")) as [number | null];
    return code;
  }

  /** On a busy machine the decision may come before the strike. */
  async function oldServes(moving: Moving): Promise<void> {
    const isDecided = async () => (await doorOf(moving)) !== "shut";
    await waitFor("the old side to open or to leave", HEAL_MS, isDecided);
    if ((await moving.run("status")).stdout.includes("no side serves")) {
      await moving.done("switch");
      await moving.done("back");
    }
    await moving.application.goesOn();
  }

  test("is taken back by itself if the command dies, or if the new side freezes, while no client can write", async () => {
    const cluster = shared();
    const moving = await Moving.following(cluster);
    await struckWhileShut((command) => command.kill("SIGKILL"));
    await oldServes(moving);
    const { leader } = await cluster.healed();
    let thaw = () => {};
    const code = await struckWhileShut(() => {
      thaw = cluster.freezeNode(leader);
    });
    expect(code).toBe(4);
    thaw();
    await cluster.healed();
    await oldServes(moving);
    await moving.done("switch");
    await moving.application.goesOn();
    await moving.hasAll();
  });

  test("is taken back if the old side dies while no client can write, once it answers again", async () => {
    const moving = await Moving.following(shared());
    let died: Promise<void> | null = null;
    const code = await struckWhileShut(() => {
      died ??= moving.old.kill().then(() => moving.old.run());
    });
    await died;
    // On a busy machine it may have left before.
    if (code === 0) await moving.done("back");
    await oldServes(moving);
    await moving.done("switch");
    await moving.application.goesOn();
    await moving.hasAll();
  });

  test("is finished by the next command if one dies after the decision, and the new side's leader with it", async () => {
    const cluster = shared();
    const moving = await Moving.following(cluster);
    const { leader } = await cluster.healed();
    const notes = await connect({ host: HOST, port: cluster.node(leader).pgPort, database: "quorate_move" });
    // It can be read, and not updated.
    await notes.query("begin; lock table quorate_move.door in share mode");
    const args = [quorateCommand(), "move", "switch", "-c", cluster.home.config];
    const command = spawn(process.execPath, args, { stdio: "ignore" });
    await waitFor("the old side to have left", HEAL_MS, async () => (await doorOf(moving)) === "follows");
    command.kill("SIGKILL");
    await cluster.killPostmaster(leader);
    hangUp(notes);
    await cluster.healed();
    expect((await moving.run("status")).stdout).toContain("no side serves");
    await moving.done("switch");
    await moving.application.goesOn();
    await moving.hasAll();
  });

  test("waits for its network, is taken back if that breaks while no client can write, and is finished after it", async () => {
    const cluster = shared();
    const moving = await Moving.following(cluster);
    const { network, application } = moving;
    network.cut = true;
    await application.goesOn();
    network.cut = false;
    await moving.done("status", "--wait");

    const code = await struckWhileShut(() => {
      network.cut = true;
    });
    expect(code).not.toBe(0);
    // By itself: the command cannot reach it.
    await application.goesOn();
    network.cut = false;
    await oldServes(moving);

    const { leader } = await cluster.healed();
    const notes = await connect({ host: HOST, port: cluster.node(leader).pgPort, database: "quorate_move" });
    await notes.query("begin; lock table quorate_move.door in share mode");
    const finished = moving.run("switch");
    await waitFor("the old side to have left", HEAL_MS, async () => (await doorOf(moving)) === "follows");
    network.cut = true;
    hangUp(notes);
    // The new side has everything, and needs no network to open.
    await application.goesOn();
    const { code: done, stdout } = await finished;
    expect([done, stdout]).toEqual([
      0,
      expect.stringMatching(/^the new side serves; .*\nthere is no way back: .*move switch/),
    ]);
    network.cut = false;
    await moving.done("switch");
    await moving.hasAll();
  });

  test(
    "loses no row when the new side's postmaster is killed again and again while it follows",
    async () => {
      const cluster = shared();
      const moving = await Moving.following(cluster);
      for (let kill = 1; kill <= KILLS; kill++) {
        await moving.application.goesOn();
        const { leader } = await cluster.healed();
        await cluster.killPostmaster(leader);
        expect((await cluster.healed()).leader).toBe(leader);
      }
      await moving.done("switch");
      await moving.application.goesOn();
      await moving.hasAll();
    },
    KILLS * 60_000,
  );
});
