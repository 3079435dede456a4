import { describe, expect, onTestFinished, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../../src/local_cluster/client.js";
import { HOST, LOW_MEMORY_SETTINGS } from "../../../../src/local_cluster/plan.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { sharedCluster } from "../../harness/scenarios.js";
import { StandaloneServer } from "../../harness/standalone_server.js";
import { Application, NEEDS_DUMP } from "./harness/running_migration.js";

/** The privileges that managed services give their customers: no superuser and no file access. */
const CUSTOMER_ROLES = `
  create role boss login replication createdb createrole;
  create role guest login;
  grant pg_signal_backend, pg_read_all_data, pg_monitor to boss;
  grant guest to boss`;

describe("a migration from a managed service without a superuser", NEEDS_DUMP, () => {
  const shared = sharedCluster({ settings: { ...LOW_MEMORY_SETTINGS, wal_level: "logical" } });

  test("keeps every acknowledged row, and has no reverse replication", async () => {
    const cluster = shared();
    const source = await StandaloneServer.start(cluster.home.dir);
    await source.query(CUSTOMER_ROLES);
    await source.query("create database shop owner boss");
    await source.query(
      "create table orders (id serial primary key, n int unique); alter table orders owner to boss",
      "shop",
    );
    await source.query("create table log_no_key (n int); alter table log_no_key owner to boss", "shop");
    await source.query(
      "grant all on all tables in schema public to guest; grant all on all sequences in schema public to guest",
      "shop",
    );
    const uri = `postgresql://boss@${HOST}:${source.port}/`;
    const runMigration = async (...args: readonly string[]) => {
      const { code, stdout, stderr } = await quorate(["migrate", ...args, "-c", cluster.home.config], HEAL_MS);
      return { code, output: code === 0 ? stdout : stdout + stderr };
    };
    const ports = () => [source.port, ...cluster.plan.nodes.map(({ pgPort }) => pgPort)];
    const application = new Application(ports, "shop", "guest");
    onTestFinished(() => void application.end());
    await application.expectProgress();
    for (const args of [
      ["check", uri],
      ["start", uri],
      ["status", "--wait"],
    ])
      expect(await runMigration(...args)).toMatchObject({ code: 0 });
    const json = async (command: string) => {
      const { code, stdout } = await quorate(["migrate", command, "-o", "json", "-c", cluster.home.config], HEAL_MS);
      return { code, ...JSON.parse(stdout) };
    };
    expect(await json("switch")).toMatchObject({ code: 0, ok: true, noWayBack: expect.any(String) });
    await application.expectProgress();
    expect(await json("status")).toMatchObject({ code: 1, move: { serves: "new", broken: expect.any(String) } });
    await expect(source.query("select 1", "shop", "guest")).rejects.toMatchObject({ code: "53300" });
    expect(await json("end")).toMatchObject({ code: 0, databases: ["shop"], left: expect.any(String) });
    const acked = await application.end();
    const { leader } = await cluster.untilHealthy();
    const client = await connect(
      { host: HOST, port: cluster.node(leader).pgPort, database: "shop" },
      LONG_CONNECT_TIMEOUT_MS,
    );
    const { rows } = await client.query(
      `select count(*)::int as rows from orders where n = any('{${acked.join(",")}}')`,
    );
    disconnect(client);
    expect(rows).toEqual([{ rows: acked.length }]);
  });
});
