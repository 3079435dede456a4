import { describe, expect, onTestFinished, test } from "vitest";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../src/local_cluster/client.js";
import { HOST, SMALL } from "../../src/local_cluster/plan.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { Application, HAS_DUMP } from "./cluster/moving.js";
import { OldSide } from "./cluster/old_side.js";
import { sharedCluster } from "./cluster/scenarios.js";
import { skipAllIf } from "./requirements.js";

/** The privileges that managed services give their customers: no superuser and no file access. */
const CUSTOMER = `
  create role boss login replication createdb createrole;
  create role guest login;
  grant pg_signal_backend, pg_read_all_data, pg_monitor to boss;
  grant guest to boss`;

describe("a migration from a managed service without a superuser", () => {
  skipAllIf(!HAS_DUMP, "this PostgreSQL has no pg_dump");
  const shared = sharedCluster({ settings: { ...SMALL, wal_level: "logical" } });

  test("keeps every acknowledged row, and has no reverse replication", async () => {
    const cluster = shared();
    const source = await OldSide.start(cluster.home.dir);
    await source.ask(CUSTOMER);
    await source.ask("create database shop owner boss");
    await source.ask(
      "create table orders (id serial primary key, n int unique); alter table orders owner to boss",
      "shop",
    );
    await source.ask("create table log_no_key (n int); alter table log_no_key owner to boss", "shop");
    await source.ask(
      "grant all on all tables in schema public to guest; grant all on all sequences in schema public to guest",
      "shop",
    );
    const uri = `postgresql://boss@${HOST}:${source.port}/`;
    const move = async (...words: readonly string[]) => {
      const { code, stdout, stderr } = await quorate(["move", ...words, "-c", cluster.home.config], HEAL_MS);
      return { code, output: code === 0 ? stdout : stdout + stderr };
    };
    const ports = () => [source.port, ...cluster.plan.nodes.map(({ pgPort }) => pgPort)];
    const application = new Application(ports, "shop", "guest");
    onTestFinished(() => void application.end());
    await application.goesOn();
    for (const words of [
      ["check", uri],
      ["start", uri],
      ["status", "--wait"],
    ])
      expect(await move(...words)).toMatchObject({ code: 0 });
    const json = async (command: string) => {
      const { code, stdout } = await quorate(["move", command, "-o", "json", "-c", cluster.home.config], HEAL_MS);
      return { code, ...JSON.parse(stdout) };
    };
    expect(await json("switch")).toMatchObject({ code: 0, ok: true, noWayBack: expect.any(String) });
    await application.goesOn();
    expect(await json("status")).toMatchObject({ code: 1, move: { serves: "new", broken: expect.any(String) } });
    await expect(source.ask("select 1", "shop", "guest")).rejects.toMatchObject({ code: "53300" });
    expect(await json("end")).toMatchObject({ code: 0, databases: ["shop"], left: expect.any(String) });
    const acked = await application.end();
    const { leader } = await cluster.healed();
    const client = await connect(
      { host: HOST, port: cluster.node(leader).pgPort, database: "shop" },
      CONNECT_PATIENTLY_MS,
    );
    const { rows } = await client.query(
      `select count(*)::int as rows from orders where n = any('{${acked.join(",")}}')`,
    );
    hangUp(client);
    expect(rows).toEqual([{ rows: acked.length }]);
  });
});
