import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { readSettings } from "../../../../../src/features/pooler/service/console.js";
import { hostsText } from "../../../../../src/features/pooler/service/hosts_file.js";
import type { Inspection } from "../../../../../src/features/pooler/service/inspect.js";
import { PgBouncerController } from "../../../../../src/features/pooler/service/pgbouncer_controller.js";
import { FakeConsole } from "./fake_console.js";

const N1 = { leader: { host: "10.0.0.1", port: 5432 }, readers: [] };
const N2 = { leader: { host: "10.0.0.2", port: 5432 }, readers: [] };

async function startController(file = "quorate.ini") {
  const pgbouncer = await FakeConsole.start();
  const options = {
    console: pgbouncer.address,
    file: join(pgbouncer.address.directory, file),
    reads: [{ name: "shop_ro", database: "shop" }],
    holdMs: 60_000,
    log: { info: () => undefined, warn: () => undefined },
    onPaused: () => undefined,
  };
  const controller = new PgBouncerController(options);
  onTestFinished(() => controller.close());
  return { pgbouncer, controller, file: options.file, reads: options.reads };
}

test.each([
  ["1.24.1", "verify-full", "10.0.0.2"],
  ["1.24.1", "verify-ca", "10.0.0.2,10.0.0.3"],
  ["1.25.0", "verify-full", "10.0.0.2,10.0.0.3"],
])("PgBouncer %s with %s gets the hosts %s for reads", async (version, mode, hosts) => {
  const { pgbouncer, controller, file } = await startController();
  pgbouncer.version = version;
  pgbouncer.config = [{ key: "server_tls_sslmode", value: mode }];
  const readers = ["10.0.0.2", "10.0.0.3"].map((host) => ({ host, port: 5432 }));
  controller.setDesiredState({ hold: false, targets: { ...N1, readers } });
  expect(await controller.consoleIfRouted()).not.toBeNull();
  expect(/^shop_ro .*host='?([\d.,]+)/m.exec(await readFile(file, "utf8"))?.[1]).toBe(hosts);
});

test("reads move to one host when an older PgBouncer is reloaded with verify-full", async () => {
  const { pgbouncer, controller, file } = await startController();
  pgbouncer.version = "1.24.1";
  const readers = ["10.0.0.2", "10.0.0.3"].map((host) => ({ host, port: 5432 }));
  const hasBothHosts = async () => {
    controller.setDesiredState({ hold: false, targets: { ...N1, readers } });
    expect(await controller.consoleIfRouted()).not.toBeNull();
    return (await readFile(file, "utf8")).includes("10.0.0.2,10.0.0.3");
  };
  expect(await hasBothHosts()).toBe(true);
  pgbouncer.config = [{ key: "server_tls_sslmode", value: "verify-full" }];
  await controller.observe(async (console) => (await readSettings(console)) as Inspection);
  expect(await hasBothHosts()).toBe(false);
});

test("resumes clients if the agent stops while switching to the next leader", async () => {
  const { pgbouncer, controller } = await startController();
  controller.setDesiredState({ hold: true, targets: N1 });
  await expect.poll(() => controller.isPaused).toBe(true);
  const closed = new Promise<void>((done) => {
    pgbouncer.beforeQuery = (query) => {
      if (query === "RELOAD") void controller.close().then(done);
    };
  });
  controller.setDesiredState({ hold: false, targets: N2 });
  await closed;
  expect(pgbouncer.paused).toBe(false);
});

test("ignores a pause request that arrives while the agent is stopping", async () => {
  const { pgbouncer, controller } = await startController();
  controller.setDesiredState({ hold: true, targets: N1 });
  await expect.poll(() => controller.isPaused).toBe(true);
  const closed = controller.close();
  controller.setDesiredState({ hold: true, targets: N1 });
  await closed;
  expect(pgbouncer.paused).toBe(false);
});

test("resumes clients on shutdown even if the include file cannot be written", async () => {
  const { pgbouncer, controller } = await startController("missing/quorate.ini");
  controller.setDesiredState({ hold: true, targets: N1 });
  await expect.poll(() => controller.isPaused).toBe(true);
  controller.setDesiredState({ hold: false, targets: N2 });
  await controller.close();
  expect(pgbouncer.paused).toBe(false);
});

test("does not report clients as paused for a new request while RESUME is in progress", async () => {
  const { pgbouncer, controller } = await startController();
  controller.setDesiredState({ hold: true, targets: N1 });
  await expect.poll(() => controller.isPaused).toBe(true);
  const during: boolean[] = [];
  pgbouncer.beforeQuery = (query) => {
    if (query !== "RESUME" || !pgbouncer.paused) return;
    controller.setDesiredState({ hold: true, targets: N1 });
    during.push(controller.isPaused);
  };
  controller.setDesiredState({ hold: false, targets: N1 });
  await expect.poll(() => during).toEqual([false]);
  await expect.poll(() => controller.isPaused).toBe(true);
});

test("reloads PgBouncer on startup even if the include file is already up to date", async () => {
  const { pgbouncer, controller, file, reads } = await startController();
  // The previous agent wrote the file and died before PgBouncer reloaded it.
  await writeFile(file, hostsText(N2, reads));
  controller.setDesiredState({ hold: false, targets: N2 });
  await expect.poll(() => pgbouncer.queries).toContain("RELOAD");
  expect(await readFile(file, "utf8")).toContain("host=10.0.0.2");
});

test("a transaction on a follower neither delays a leader change nor is terminated by it", async () => {
  const { pgbouncer, controller } = await startController();
  const readers = [{ host: "10.0.0.3", port: 5432 }];
  controller.setDesiredState({ hold: false, targets: { ...N1, readers } });
  await expect.poll(() => pgbouncer.queries).toContain("RELOAD");
  pgbouncer.servers = [
    { database: "shop", link: "0x1" },
    { database: "shop_ro", link: "0x2" },
  ];
  pgbouncer.clients = [
    { database: "shop", link: "0xa", ptr: "0x1", id: 1 },
    { database: "shop_ro", link: "0xb", ptr: "0x2", id: 2 },
  ];
  controller.setDesiredState({ hold: true, targets: { ...N1, readers } });
  await expect.poll(() => pgbouncer.queries.filter((query) => query === "SHOW SERVERS").length).toBeGreaterThan(1);
  expect(controller.isPaused).toBe(false);
  pgbouncer.servers = pgbouncer.servers.slice(1);
  await expect.poll(() => controller.isPaused).toBe(true);
  controller.setDesiredState({ hold: false, targets: { ...N2, readers } });
  await expect.poll(() => pgbouncer.paused).toBe(false);
  expect(pgbouncer.queries.filter((query) => query.startsWith("KILL_CLIENT"))).toEqual([]);
});

test("terminates transactions on the old leader even without a pause, and none on the new leader", async () => {
  const { controller, pgbouncer } = await startController();
  controller.setDesiredState({ hold: false, targets: N1 });
  await expect.poll(() => pgbouncer.queries).toContain("RELOAD");
  pgbouncer.servers = [
    { database: "shop", link: "0x1", close_needed: 1 },
    { database: "shop", link: "0x2", close_needed: 0 },
  ];
  pgbouncer.clients = [
    { database: "shop", link: "0xa", ptr: "0x1", id: 1 },
    { database: "shop", link: "0xb", ptr: "0x2", id: 2 },
  ];
  controller.setDesiredState({ hold: false, targets: N2 });
  await expect.poll(() => pgbouncer.queries).toContain("KILL_CLIENT 1");
  expect(pgbouncer.queries).not.toContain("KILL_CLIENT 2");
});

test("keeps one transaction of each pool on the old leader until clients are resumed", async () => {
  const { controller, pgbouncer } = await startController();
  pgbouncer.servers = [1, 2].map((id) => ({ database: "shop", link: `0x${id}`, close_needed: 1 }));
  pgbouncer.clients = [1, 2].map((id) => ({ database: "shop", ptr: `0x${id}`, id }));
  pgbouncer.beforeQuery = (query) => {
    pgbouncer.clients = pgbouncer.clients.filter(({ id }) => query !== `KILL_CLIENT ${id}`);
  };
  controller.setDesiredState({ hold: true, targets: N1 });
  await expect.poll(() => pgbouncer.paused).toBe(true);
  controller.setDesiredState({ hold: false, targets: N2 });
  await expect
    .poll(() => pgbouncer.queries.filter((query) => !query.startsWith("SHOW")).slice(-4))
    .toEqual(["RELOAD", "KILL_CLIENT 1", "RESUME", "KILL_CLIENT 2"]);
});

test.each([
  ["client not found", []],
  ["admin access needed", ["console_unreachable"]],
])("reports a rejected KILL_CLIENT unless the client has left: %s", async (refusal, codes) => {
  const { controller, pgbouncer } = await startController();
  controller.setDesiredState({ hold: false, targets: N1 });
  await controller.consoleIfRouted();
  pgbouncer.servers = [{ database: "shop", link: "0x1", close_needed: 1 }];
  pgbouncer.clients = [{ database: "shop", ptr: "0x1", id: 1 }];
  pgbouncer.rejected.set("KILL_CLIENT 1", refusal);
  controller.setDesiredState({ hold: false, targets: N2 });
  await controller.consoleIfRouted();
  expect(pgbouncer.queries).toContain("KILL_CLIENT 1");
  expect(controller.problems.map(({ code }) => code)).toEqual(codes);
});
