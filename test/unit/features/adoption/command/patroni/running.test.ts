import { expect, test } from "vitest";
import { configDocument } from "../../../../../../src/features/adoption/command/patroni/cluster.js";
import type { Tree } from "../../../../../../src/features/adoption/command/patroni/documents.js";
import { importManaged, withServerValues } from "../../../../../../src/features/adoption/command/patroni/running.js";

const SERVER = {
  cluster: "shop",
  host: "10.0.0.1",
  port: 5432,
  dynamic: JSON.stringify({
    synchronous_mode: true,
    ttl: 30,
    postgresql: { parameters: { work_mem: "1MB", jit: "on" } },
  }),
  standbys: [
    { name: "db2", host: "10.0.0.2" },
    { name: "n1", host: "10.0.0.3" },
  ],
};
const POSTGRES = { port: 5432, data_dir: "/srv/data", settings: { work_mem: "9MB" }, hba: ["host all app all md5"] };

function local(n: number, parameters: Tree = {}, more: Tree = {}) {
  const postgresql = { connect_address: `10.0.0.${n}:5432`, parameters };
  return { origin: `db${n}.yml`, cwd: "/", tree: { scope: "shop", name: `db${n}`, postgresql, ...more } };
}

test("the server determines parameters and hba rules, and Patroni's files the rest", async () => {
  const imported = await importManaged(SERVER, [
    local(1, {}, { restapi: { listen: "0.0.0.0:8009" }, tags: { failover_priority: "2" } }),
    local(2, { shared_buffers: "2GB" }, { restapi: { listen: "0.0.0.0:8009" }, tags: { nofailover: true } }),
  ]);
  const { nodes, postgres, ...rest } = configDocument(withServerValues(imported, POSTGRES)).toJS();
  expect(postgres).toEqual(POSTGRES);
  expect(nodes).toEqual({
    db1: { host: "10.0.0.1", priority: 2 },
    db2: { host: "10.0.0.2", lead: false, postgres: { settings: { shared_buffers: "2GB" } } },
    n1: { host: "10.0.0.3" },
  });
  expect(rest).toMatchObject({ policy: { at_least: 2 }, http: { port: 8009 } });
  expect(imported.keys.map(({ key }) => key)).toEqual(["ttl"]);
  expect(imported.warnings.map(({ code }) => code)).toEqual(["files_missing", "always_strict", "failure_detection"]);
});

test("without a file, the server gets a name that no standby has, and no hba rules reject all clients", async () => {
  const { nodes, postgres } = configDocument(
    withServerValues(await importManaged(SERVER, []), { ...POSTGRES, hba: [] }),
  ).toJS();
  expect(Object.keys(nodes)).toEqual(["n2", "db2", "n1"]);
  expect(postgres.hba).toEqual(["host all all all reject"]);
});

test.each([{ cluster: "other" }, { port: 5433 }])("refuses the file of another server: %j", async (server) => {
  await expect(importManaged({ ...SERVER, ...server }, [local(1)])).rejects.toMatchObject({
    code: "invalid_patroni_config",
  });
});
