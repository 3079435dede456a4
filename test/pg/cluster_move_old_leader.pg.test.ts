import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, onTestFinished, type TestContext, test } from "vitest";
import { connect, hangUp } from "../../src/demo/client.js";
import { HOST, SMALL } from "../../src/demo/plan.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { switchUntil } from "./cluster/held_switch.js";
import { Application, HAS_DUMP, missing } from "./cluster/moving.js";
import { ownCluster, sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

const SETTINGS = { ...SMALL, wal_level: "logical" };
/** The first version that keeps a logical slot through a failover. */
const KEEPS_SLOTS_FROM = 17;

/** A sidecar looks each second whether its database lets sessions in. */
const SIDECAR_LOOKS_MS = 2_500;

/** Its first copy waits for as long as the new side has a role `gate`. */
const SLOW = `
  create function passes() returns boolean language plpgsql as $$ begin
    while exists (select from pg_roles where rolname = 'gate') loop perform pg_sleep(0.05); end loop; return true; end $$;
  create table slow (n int primary key check (passes())); insert into slow values (1)`;

async function ask(cluster: TestCluster, sql: string, database = "postgres"): Promise<string> {
  const client = await connect({ host: HOST, port: cluster.node(await cluster.untilLed()).pgPort, database });
  // Several statements have several results.
  const answer = await client.query<[unknown]>({ text: sql, rowMode: "array" }).finally(() => hangUp(client));
  return String([answer].flat().at(-1)?.rows[0]?.[0]);
}

const until = (cluster: TestCluster, sql: string, database?: string) =>
  waitFor(sql, HEAL_MS, async () => (await ask(cluster, sql, database)) === "true");

describe.skipIf(!HAS_DUMP)("a move whose old side is a cluster", () => {
  const shared = sharedCluster({ settings: SETTINGS, cluster: "next" });

  async function begin(context: TestContext, database: string, more = "") {
    const [old, fresh] = [await ownCluster(context, await TestCluster.founded({ settings: SETTINGS })), shared()];
    if (database !== "postgres") await ask(old, `create database ${database}`);
    await ask(old, `create table orders (n int primary key); create table log_no_key (n int); ${more}`, database);
    const portsOf = ({ plan }: TestCluster) => plan.nodes.map(({ pgPort }) => pgPort);
    const run = (...words: readonly string[]) => quorate(["move", ...words, "-c", fresh.home.config], HEAL_MS);
    const move = async (...words: readonly string[]) => {
      const { code, stdout, stderr } = await run(...words);
      expect([words, code === 0 ? "" : `${code} ${stdout}${stderr}`]).toEqual([words, ""]);
    };
    const application = new Application(() => [...portsOf(fresh), ...portsOf(old)], database);
    onTestFinished(async () => {
      await application.end();
      for (const end of ["cancel", "end"]) await run(end);
      await ask(fresh, "drop database if exists shop with (force)");
    });
    await application.goesOn();
    const hosts = portsOf(old).map((port) => `${HOST}:${port}`);
    await move("start", `postgresql://postgres@${hosts.join(",")}/`);
    const keepsSlots = Number(await ask(old, "show server_version_num")) >= KEEPS_SLOTS_FROM * 10_000;

    /** Postgres needs some seconds for that, and the sidecars as long to see that it has not happened yet. */
    const untilSlotIsKept = async () => {
      const { leader } = await old.healed();
      const copies = "select count(*) from pg_replication_slots where synced and not temporary";
      for (const id of keepsSlots ? old.others(leader) : [])
        await waitFor(`${id} to have the slot`, HEAL_MS, async () => (await old.askPostgres(id, copies)) === "1");
      return leader;
    };
    const followsNextLeader = async () => {
      if (!keepsSlots) expect((await run("status")).stdout).toContain("next: quorate move start --resync");
      await move("start", ...(keepsSlots ? [] : ["--anew"]));
      await move("status", "--wait");
    };
    const hasAll = async () => {
      await application.goesOn();
      const sql = missing(await application.end());
      expect(await ask(fresh, sql, database)).toBe("0");
      await until(old, `select (${sql}) = 0`, database);
    };
    return { old, fresh, application, run, move, untilSlotIsKept, followsNextLeader, hasAll };
  }

  test("goes on if the leader there dies during the first copy, and copies again where Postgres keeps no slot", async (context) => {
    await ask(shared(), "create role gate");
    const { old, fresh, application, move, untilSlotIsKept, followsNextLeader, hasAll } = await begin(
      context,
      "shop",
      SLOW,
    );
    await until(fresh, "select count(*) = 1 from pg_subscription_rel where srsubstate <> 'r'", "shop");
    const leader = await untilSlotIsKept();
    await old.killNode(leader);
    await application.goesOn();
    old.start(leader);
    await ask(fresh, "drop role gate");
    await followsNextLeader();
    await move("switch");
    await hasAll();
    expect(await ask(fresh, "select count(*) from slow", "shop")).toBe("1");
  });

  test("is taken back if the leader there dies while no client can write, and goes on if it dies after the decision", async (context) => {
    const { old, fresh, application, move, untilSlotIsKept, followsNextLeader, hasAll } = await begin(context, "shop");
    await move("status", "--wait");
    const first = await untilSlotIsKept();
    const shut = await switchUntil(fresh, "shut");
    await old.killNode(first);
    shut.goOn();
    expect(await shut.ended).toMatch(/^4 .*The cutover was cancelled/s);
    await application.goesOn();
    old.start(first);
    await followsNextLeader();

    const second = await old.leader();
    const decided = await switchUntil(fresh, "decided");
    await old.killNode(second);
    decided.goOn();
    await application.goesOn();
    const ended = await decided.ended;
    expect(ended).toMatch(/^0 .*the target cluster serves/s);
    await old.untilLed([second]);
    // The next leader there may have come too late for this command.
    if (ended.includes("reverse replication is not running")) await move("switch");
    await hasAll();
  });

  test("keeps the database of the sidecars shut too, if the application has its tables there", async (context) => {
    const { fresh, application, move, hasAll } = await begin(context, "postgres");
    await move("status", "--wait");
    const { goOn, ended } = await switchUntil(fresh, "shut");
    await delay(SIDECAR_LOOKS_MS);
    goOn();
    expect(await ended).toMatch(/^0 /);
    await application.goesOn();
    await move("back");
    await application.goesOn();
    await move("switch");
    await hasAll();
  });
});
