import { describe, expect, test } from "vitest";
import { SMALL } from "../../src/local_cluster/plan.js";
import { errorCode } from "../cli/cli_run.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { switchUntil } from "./cluster/held_switch.js";
import { HAS_DUMP, Moving, untilProblem } from "./cluster/moving.js";
import { sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";
import { skipAllIf } from "./requirements.js";

/** Set `QUORATE_TEST_ROUNDS=20` for more kills. */
const KILLS = Number(process.env.QUORATE_TEST_ROUNDS ?? 3);

describe("a migration under faults", () => {
  skipAllIf(!HAS_DUMP, "this PostgreSQL has no pg_dump");
  const shared = sharedCluster({ settings: { ...SMALL, wal_level: "logical" } });

  test("refuses the cutover while the schemas differ, and the next start synchronizes them", async () => {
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

  const sourceState = ({ old }: Moving) => old.ask("select state from quorate_move.door", "quorate_move");

  async function expectCancelled(moving: Moving, ended: Promise<string>): Promise<void> {
    const output = await ended;
    expect(output).toMatch(/^4 /);
    expect(errorCode({ stderr: output })).not.toBe("outcome_unknown");
    expect(await sourceState(moving)).toBe("open");
  }

  async function switches(moving: Moving): Promise<void> {
    await moving.done("switch");
    await moving.application.goesOn();
    await moving.hasAll();
  }

  test("rolls back if the command dies during the write block, and completes if it dies after the decision", async () => {
    const moving = await Moving.following(shared());
    await (await switchUntil(shared(), "shut")).kill();
    await moving.application.goesOn();
    await (await switchUntil(shared(), "decided")).kill();
    expect(JSON.parse((await moving.run("status", "-o", "json")).stdout).move).toMatchObject({
      phase: "undecided",
      serves: null,
    });
    await switches(moving);
    await untilProblem(shared(), "move_under_way");
  });

  test("rolls back if the target leader fails during the write block, and completes after the decision", async () => {
    const cluster = shared();
    const moving = await Moving.following(cluster);
    const frozen = await switchUntil(cluster, "shut");
    const thaw = cluster.freezeNode(frozen.leader);
    await expectCancelled(moving, frozen.ended);
    await moving.application.goesOn();
    thaw();
    frozen.goOn();
    await cluster.healed();

    const shut = await switchUntil(cluster, "shut");
    await cluster.killPostmaster(shut.leader);
    await expectCancelled(moving, shut.ended);
    await moving.application.goesOn();
    await cluster.healed();

    const decided = await switchUntil(cluster, "decided");
    await cluster.killPostmaster(decided.leader);
    expect(await decided.ended).toMatch(/^[14] /);
    expect(await sourceState(moving)).toBe("follows");
    await cluster.healed();
    await switches(moving);
  });

  test("rolls back once a standalone source that died during the write block is reachable again", async () => {
    const moving = await Moving.following(shared());
    const { goOn, ended } = await switchUntil(shared(), "shut");
    await moving.old.kill();
    goOn();
    await moving.old.run();
    await expectCancelled(moving, ended);
    await moving.application.goesOn();
    await switches(moving);
  });

  test("tolerates a network outage: rolls back during the write block, and completes after the decision", async () => {
    const cluster = shared();
    const moving = await Moving.following(cluster);
    const { network, application } = moving;
    network.cut = true;
    await application.goesOn();
    network.cut = false;
    await moving.done("status", "--wait");

    const shut = await switchUntil(cluster, "shut");
    network.cut = true;
    // The source lifts the write block by itself, because the command cannot reach it.
    await application.goesOn();
    shut.goOn();
    network.cut = false;
    await expectCancelled(moving, shut.ended);

    const decided = await switchUntil(cluster, "decided");
    network.cut = true;
    decided.goOn();
    // The target has all rows and can accept writes without reaching the source.
    await application.goesOn();
    expect(await decided.ended).toMatch(/^0 .*"noWayBack": ?"[^\n]*move switch/s);
    network.cut = false;
    await switches(moving);
  });

  test(
    "loses no row when the target's postmaster is killed repeatedly during replication",
    async () => {
      const cluster = shared();
      const moving = await Moving.following(cluster);
      for (let kill = 1; kill <= KILLS; kill++) {
        const { leader } = await cluster.healed();
        await moving.application.goesOn();
        // A kill can lose rows only while they are being applied.
        const last = `select count(*) from orders where n = ${moving.application.acked.at(-1)}`;
        await waitFor(`rows to arrive before kill ${kill}`, HEAL_MS, async () => (await moving.askNew(last)) === "1");
        await cluster.killPostmaster(leader);
        expect((await cluster.healed()).leader).toBe(leader);
      }
      await switches(moving);
    },
    (KILLS + 5) * 60_000,
  );
});
