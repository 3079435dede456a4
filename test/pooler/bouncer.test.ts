import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { Bouncer } from "../../src/pooler/bouncer.js";
import { hostsText } from "../../src/pooler/hosts_file.js";
import { FakeConsole } from "./fake_console.js";

const N1 = { leader: { host: "10.0.0.1", port: 5432 }, readers: [] };
const N2 = { leader: { host: "10.0.0.2", port: 5432 }, readers: [] };

async function started(file = "quorate.ini") {
  const pgbouncer = await FakeConsole.start();
  const options = {
    console: pgbouncer.place,
    file: join(pgbouncer.place.folder, file),
    reads: [{ name: "shop_ro", database: "shop" }],
    holdMs: 60_000,
    log: { info: () => undefined, warn: () => undefined },
    held: () => undefined,
  };
  const bouncer = new Bouncer(options);
  onTestFinished(() => bouncer.close());
  return { pgbouncer, bouncer, file: options.file, reads: options.reads };
}

test("resumes clients if the agent stops while switching to the next leader", async () => {
  const { pgbouncer, bouncer } = await started();
  bouncer.want({ hold: true, targets: N1 });
  await expect.poll(() => bouncer.isHeld).toBe(true);
  const closed = new Promise<void>((done) => {
    pgbouncer.before = (query) => {
      if (query === "RELOAD") void bouncer.close().then(done);
    };
  });
  bouncer.want({ hold: false, targets: N2 });
  await closed;
  expect(pgbouncer.paused).toBe(false);
});

test("ignores a pause request that arrives while the agent is stopping", async () => {
  const { pgbouncer, bouncer } = await started();
  bouncer.want({ hold: true, targets: N1 });
  await expect.poll(() => bouncer.isHeld).toBe(true);
  const closed = bouncer.close();
  bouncer.want({ hold: true, targets: N1 });
  await closed;
  expect(pgbouncer.paused).toBe(false);
});

test("resumes clients on shutdown even if the include file cannot be written", async () => {
  const { pgbouncer, bouncer } = await started("missing/quorate.ini");
  bouncer.want({ hold: true, targets: N1 });
  await expect.poll(() => bouncer.isHeld).toBe(true);
  bouncer.want({ hold: false, targets: N2 });
  await bouncer.close();
  expect(pgbouncer.paused).toBe(false);
});

test("does not report clients as paused for a new request while RESUME is in progress", async () => {
  const { pgbouncer, bouncer } = await started();
  bouncer.want({ hold: true, targets: N1 });
  await expect.poll(() => bouncer.isHeld).toBe(true);
  const during: boolean[] = [];
  pgbouncer.before = (query) => {
    if (query !== "RESUME" || !pgbouncer.paused) return;
    bouncer.want({ hold: true, targets: N1 });
    during.push(bouncer.isHeld);
  };
  bouncer.want({ hold: false, targets: N1 });
  await expect.poll(() => during).toEqual([false]);
  await expect.poll(() => bouncer.isHeld).toBe(true);
});

test("reloads PgBouncer on startup even if the include file is already up to date", async () => {
  const { pgbouncer, bouncer, file, reads } = await started();
  // The previous agent wrote the file and died before PgBouncer reloaded it.
  await writeFile(file, hostsText(N2, reads));
  bouncer.want({ hold: false, targets: N2 });
  await expect.poll(() => pgbouncer.asked).toContain("RELOAD");
  expect(await readFile(file, "utf8")).toContain("host=10.0.0.2");
});

test("a transaction on a follower neither delays a leader change nor is terminated by it", async () => {
  const { pgbouncer, bouncer } = await started();
  const readers = [{ host: "10.0.0.3", port: 5432 }];
  bouncer.want({ hold: false, targets: { ...N1, readers } });
  await expect.poll(() => pgbouncer.asked).toContain("RELOAD");
  pgbouncer.servers = [
    { database: "shop", link: "0x1" },
    { database: "shop_ro", link: "0x2" },
  ];
  pgbouncer.clients = [
    { database: "shop", link: "0xa", ptr: "0x1", id: 1 },
    { database: "shop_ro", link: "0xb", ptr: "0x2", id: 2 },
  ];
  bouncer.want({ hold: true, targets: { ...N1, readers } });
  await expect.poll(() => pgbouncer.asked.filter((query) => query === "SHOW SERVERS").length).toBeGreaterThan(1);
  expect(bouncer.isHeld).toBe(false);
  pgbouncer.servers = pgbouncer.servers.slice(1);
  await expect.poll(() => bouncer.isHeld).toBe(true);
  bouncer.want({ hold: false, targets: { ...N2, readers } });
  await expect.poll(() => pgbouncer.paused).toBe(false);
  expect(pgbouncer.asked.filter((query) => query.startsWith("KILL_CLIENT"))).toEqual([]);
});

test("terminates transactions on the old leader even without a pause, and none on the new leader", async () => {
  const { bouncer, pgbouncer } = await started();
  bouncer.want({ hold: false, targets: N1 });
  await expect.poll(() => pgbouncer.asked).toContain("RELOAD");
  pgbouncer.servers = [
    { database: "shop", link: "0x1", close_needed: 1 },
    { database: "shop", link: "0x2", close_needed: 0 },
  ];
  pgbouncer.clients = [
    { database: "shop", link: "0xa", ptr: "0x1", id: 1 },
    { database: "shop", link: "0xb", ptr: "0x2", id: 2 },
  ];
  bouncer.want({ hold: false, targets: N2 });
  await expect.poll(() => pgbouncer.asked).toContain("KILL_CLIENT 1");
  expect(pgbouncer.asked).not.toContain("KILL_CLIENT 2");
});
