import { describe, expect, onTestFinished, test } from "vitest";
import { connect, hangUp } from "../../src/demo/client.js";
import { HOST, SMALL } from "../../src/demo/plan.js";
import { HEAL_MS } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { Application, HAS_DUMP } from "./cluster/moving.js";
import { OldSide } from "./cluster/old_side.js";
import { sharedCluster } from "./cluster/scenarios.js";

/** What services let their customers do. None is a superuser, and none sees a file. */
const CUSTOMER = `
  create role boss login replication createdb createrole;
  create role guest login;
  grant pg_signal_backend, pg_read_all_data, pg_monitor to boss;
  grant guest to boss`;

describe.skipIf(!HAS_DUMP)("databases move away from a service that gives no superuser", () => {
  const shared = sharedCluster({ settings: { ...SMALL, wal_level: "logical" } });

  test("with all that was acknowledged, and without a way back", async () => {
    const cluster = shared();
    const old = await OldSide.start(cluster.home.dir);
    await old.ask(CUSTOMER);
    await old.ask("create database shop owner boss");
    await old.ask(
      "create table orders (id serial primary key, n int unique); alter table orders owner to boss",
      "shop",
    );
    await old.ask("create table log_no_key (n int); alter table log_no_key owner to boss", "shop");
    await old.ask(
      "grant all on all tables in schema public to guest; grant all on all sequences in schema public to guest",
      "shop",
    );
    const uri = `postgresql://boss@${HOST}:${old.port}/`;
    const move = async (...words: readonly string[]) => {
      const { code, stdout, stderr } = await quorate(["move", ...words, "-c", cluster.home.config], HEAL_MS);
      return { code, said: code === 0 ? stdout : stdout + stderr };
    };
    const ports = () => [old.port, ...cluster.plan.nodes.map(({ pgPort }) => pgPort)];
    const application = new Application(ports, "shop", "guest");
    onTestFinished(() => void application.end());
    await application.goesOn();
    for (const words of [
      ["check", uri],
      ["start", uri],
      ["status", "--wait"],
    ])
      expect(await move(...words)).toMatchObject({ code: 0 });
    const noWayBack = "the old side gives no superuser, and so it cannot follow";
    expect(await move("switch")).toEqual({
      code: 0,
      said: expect.stringContaining(`reverse replication is not running: ${noWayBack}`),
    });
    await application.goesOn();
    expect((await move("status")).said).toMatch(
      /^the target cluster serves since .*\nbroken: .*; next: quorate move end/,
    );
    await expect(old.ask("select 1", "shop", "guest")).rejects.toThrow(/too many connections/);
    const ended = await move("end");
    expect(ended).toEqual({
      code: 0,
      said: expect.stringContaining("since it lets superusers alone into its databases"),
    });
    const acked = await application.end();
    const { leader } = await cluster.healed();
    const client = await connect({ host: HOST, port: cluster.node(leader).pgPort, database: "shop" });
    const { rows } = await client.query(
      `select count(*)::int as rows from orders where n = any('{${acked.join(",")}}')`,
    );
    hangUp(client);
    expect(rows).toEqual([{ rows: acked.length }]);
  });
});
