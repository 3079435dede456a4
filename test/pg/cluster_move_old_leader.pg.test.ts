import { setTimeout as delay } from "node:timers/promises";
import { describe, expect, onTestFinished, type TestContext, test } from "vitest";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../src/local_cluster/client.js";
import { HOST, SMALL } from "../../src/local_cluster/plan.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { switchUntil } from "./cluster/held_switch.js";
import { Application, HAS_DUMP, missing } from "./cluster/moving.js";
import { ownCluster, sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";
import { skipAllIf } from "./requirements.js";

const SETTINGS = { ...SMALL, wal_level: "logical" };
/** The first version that preserves a logical slot across a failover. */
const KEEPS_SLOTS_FROM = 17;

/** A sidecar checks every second whether its database accepts connections. */
const SIDECAR_CHECK_MS = 2_500;

/** A table whose initial copy blocks while the role `gate` exists on the target. */
const SLOW = `
  create function passes() returns boolean language plpgsql set search_path = pg_catalog as $$ begin
    while exists (select from pg_roles where rolname = 'gate') loop perform pg_sleep(0.05); end loop; return true; end $$;
  create table slow (n int primary key check (passes())); insert into slow values (1)`;

async function ask(cluster: TestCluster, sql: string, database = "postgres"): Promise<string> {
  const client = await connect(
    { host: HOST, port: cluster.node(await cluster.untilLed()).pgPort, database },
    CONNECT_PATIENTLY_MS,
  );
  // A multi-statement query returns an array of results.
  const answer = await client.query<[unknown]>({ text: sql, rowMode: "array" }).finally(() => hangUp(client));
  return String([answer].flat().at(-1)?.rows[0]?.[0]);
}

const until = (cluster: TestCluster, sql: string, database?: string) =>
  waitFor(sql, HEAL_MS, async () => (await ask(cluster, sql, database)) === "true");

describe("a migration whose source is a Quorate cluster", () => {
  skipAllIf(!HAS_DUMP, "this PostgreSQL has no pg_dump");
  const shared = sharedCluster({ settings: SETTINGS, cluster: "next" });

  async function begin(context: TestContext, database: string, more = "") {
    const [source, target] = [await ownCluster(context, await TestCluster.founded({ settings: SETTINGS })), shared()];
    if (database !== "postgres") await ask(source, `create database ${database}`);
    await ask(source, `create table orders (n int primary key); create table log_no_key (n int); ${more}`, database);
    const portsOf = ({ plan }: TestCluster) => plan.nodes.map(({ pgPort }) => pgPort);
    const run = (...words: readonly string[]) => quorate(["move", ...words, "-c", target.home.config], HEAL_MS);
    const move = async (...words: readonly string[]) => {
      const { code, stdout, stderr } = await run(...words);
      expect(code, `quorate move ${words.join(" ")}: ${stdout}${stderr}`).toBe(0);
    };
    const application = new Application(() => [...portsOf(target), ...portsOf(source)], database);
    onTestFinished(async () => {
      await application.end();
      for (const end of ["cancel", "end"]) await run(end);
      await ask(target, "drop database if exists shop with (force)");
    });
    await application.goesOn();
    const hosts = portsOf(source).map((port) => `${HOST}:${port}`);
    await move("start", `postgresql://postgres@${hosts.join(",")}/`);
    const keepsSlots = Number(await ask(source, "show server_version_num")) >= KEEPS_SLOTS_FROM * 10_000;

    /**
     * Waits for slot synchronization. PostgreSQL needs a few seconds for it, and the sidecars as long to detect that it
     * is pending.
     */
    const untilSlotIsKept = async () => {
      const { leader } = await source.healed();
      const copies = "select count(*) from pg_replication_slots where synced and not temporary";
      for (const id of keepsSlots ? source.others(leader) : [])
        await waitFor(`${id} to have the slot`, HEAL_MS, async () => (await source.askPostgres(id, copies)) === "1");
      return leader;
    };
    const followsNextLeader = async () => {
      if (!keepsSlots)
        expect(JSON.parse((await run("status", "-o", "json")).stdout).move.broken).toEqual(expect.any(String));
      await move("start", ...(keepsSlots ? [] : ["--resync"]));
      await move("status", "--wait");
    };
    const hasAll = async () => {
      await application.goesOn();
      const sql = missing(await application.end());
      expect(await ask(target, sql, database)).toBe("0");
      await until(source, `select (${sql}) = 0`, database);
    };
    return { source, target, application, run, move, untilSlotIsKept, followsNextLeader, hasAll };
  }

  test("continues after a source failover during the initial copy, or resynchronizes if the slot is lost", async (context) => {
    await ask(shared(), "create role gate");
    const { source, target, application, move, untilSlotIsKept, followsNextLeader, hasAll } = await begin(
      context,
      "shop",
      SLOW,
    );
    await until(target, "select count(*) = 1 from pg_subscription_rel where srsubstate <> 'r'", "shop");
    const leader = await untilSlotIsKept();
    await source.killNode(leader);
    await application.goesOn();
    source.start(leader);
    await ask(target, "drop role gate");
    await followsNextLeader();
    await move("switch");
    await hasAll();
    expect(await ask(target, "select count(*) from slow", "shop")).toBe("1");
  });

  test("cancels the cutover if the source leader dies during the write block, and completes it after the decision", async (context) => {
    const { source, target, application, run, move, untilSlotIsKept, followsNextLeader, hasAll } = await begin(
      context,
      "shop",
    );
    await move("status", "--wait");
    const first = await untilSlotIsKept();
    const shut = await switchUntil(target, "shut");
    await source.killNode(first);
    shut.goOn();
    expect(await shut.ended).toMatch(/^4 /);
    await application.goesOn();
    source.start(first);
    await followsNextLeader();

    const second = await source.leader();
    const decided = await switchUntil(target, "decided");
    await source.killNode(second);
    decided.goOn();
    await application.goesOn();
    const ended = await decided.ended;
    expect(ended).toMatch(/^0 /);
    await source.untilLed([second]);
    // The next leader of the source may have been elected too late for this command.
    const { move: status } = JSON.parse((await run("status", "-o", "json")).stdout);
    expect(status.serves).toBe("new");
    if (status.broken !== null) await move("switch");
    await hasAll();
  });

  test("blocks writes in database postgres too, if the application has tables in it", async (context) => {
    const { target, application, move, hasAll } = await begin(context, "postgres");
    await move("status", "--wait");
    const { goOn, ended } = await switchUntil(target, "shut", "60s");
    await delay(SIDECAR_CHECK_MS);
    goOn();
    expect(await ended).toMatch(/^0 /);
    await application.goesOn();
    await move("back");
    await application.goesOn();
    await move("switch");
    await hasAll();
  });
});
