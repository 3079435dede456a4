import { describe, expect, onTestFinished, test } from "vitest";
import { connect, hangUp } from "../../src/demo/client.js";
import { HOST, SMALL } from "../../src/demo/plan.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { Application, HAS_DUMP } from "./cluster/moving.js";
import { ownCluster, sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

const SETTINGS = { ...SMALL, wal_level: "logical" };
/** The first version that keeps a logical slot through a failover. */
const KEEPS_SLOTS_FROM = 17;

describe.skipIf(!HAS_DUMP)("a move whose old side is a cluster", () => {
  const shared = sharedCluster({ settings: SETTINGS, cluster: "next" });

  async function ask(cluster: TestCluster, sql: string, database = "shop"): Promise<string> {
    const { leader } = await cluster.healed();
    const client = await connect({ host: HOST, port: cluster.node(leader).pgPort, database });
    const { rows } = await client.query<[unknown]>({ text: sql, rowMode: "array" }).finally(() => hangUp(client));
    return String(rows[0]?.[0]);
  }

  test("goes on if the leader there dies, and copies again where Postgres keeps no slot", async (context) => {
    const [old, fresh] = [await ownCluster(context, await TestCluster.create(3, { settings: SETTINGS })), shared()];
    old.startAll();
    await ask(old, "create database shop", "postgres");
    await ask(old, "create table orders (n int primary key)");
    await ask(old, "create table log_no_key (n int)");
    const portsOf = ({ plan }: TestCluster) => plan.nodes.map(({ pgPort }) => pgPort);
    const move = (...words: readonly string[]) => quorate(["move", ...words, "-c", fresh.home.config], HEAL_MS);
    const application = new Application(() => [...portsOf(old), ...portsOf(fresh)], "shop");
    onTestFinished(async () => {
      await application.end();
      await move("end");
    });
    await application.goesOn();
    const hosts = portsOf(old).map((port) => `${HOST}:${port}`);
    expect(await move("start", `postgresql://postgres@${hosts.join(",")}/`)).toMatchObject({ code: 0 });
    expect(await move("status", "--wait")).toMatchObject({ code: 0 });
    const version = Number(await ask(old, "select current_setting('server_version_num')::int / 10000"));
    const { leader } = await old.healed();
    // Postgres needs some seconds for that, and the sidecars as long to see that it has not happened yet.
    const copies = "select count(*) from pg_replication_slots where synced and not temporary";
    for (const id of version < KEEPS_SLOTS_FROM ? [] : old.others(leader))
      await waitFor(
        `${id} to have a copy of the slot`,
        HEAL_MS,
        async () => (await old.askPostgres(id, copies)) === "1",
      );
    await old.killNode(leader);
    await application.goesOn();
    old.start(leader);
    if (version < KEEPS_SLOTS_FROM) {
      expect((await move("status")).stdout).toContain("next: quorate move start --anew");
      expect(await move("start", "--anew")).toMatchObject({ code: 0 });
    }
    let said = "";
    await waitFor(
      () => `the new side to follow the next leader: ${said}`,
      HEAL_MS,
      async () => {
        const { code, stdout, stderr } = await move("status", "--wait");
        said = stdout + stderr;
        return code === 0;
      },
    );
    expect(await move("switch")).toMatchObject({ code: 0 });
    await application.goesOn();
    const acked = await application.end();
    const sql = `select count(*) from orders join log_no_key using (n) where n = any('{${acked.join(",")}}')`;
    expect(Number(await ask(fresh, sql))).toBe(acked.length);
  });
});
