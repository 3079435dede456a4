/** @module-tag gate */
import { appendFile, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { UnmanagedInspector } from "../../../../src/features/adoption/service/inspector.js";
import { readAdoptionPlan } from "../../../../src/features/adoption/service/plan.js";
import { until } from "../../harness/waiting.js";
import { adoptionOptionsOf } from "../../server_harness/adoption_options.js";
import { Cluster } from "../../server_harness/replication_cluster.js";
import { type Node, SUPERUSER } from "../../server_harness/replication_node.js";

describe("inspection before an adoption", () => {
  let cluster: Cluster;

  beforeAll(async () => {
    cluster = await Cluster.create();
  });
  afterAll(() => cluster?.destroy());
  afterEach(() => cluster.reset());

  /** The result that the primary's sidecar gets when it compares the standby's WAL with its own. */
  async function compareWal(primary: Node, standby: Node) {
    const standbyInspector = new UnmanagedInspector(adoptionOptionsOf(standby));
    const { sample } = await standbyInspector.inspect(false).finally(() => standbyInspector.close());
    if (sample === null) throw new Error("standby returned no WAL sample");
    const primaryInspector = new UnmanagedInspector({
      ...adoptionOptionsOf(primary),
      samples: () => [{ node: standby.id, sample }],
    });
    const observation = await primaryInspector.inspect(false).finally(() => primaryInspector.close());
    return observation.compared.map(({ result }) => result);
  }

  it("reports the process that started PostgreSQL and could restart it", async () => {
    const primary = await cluster.node("n1");
    await primary.start({ standby: false });
    const inspector = new UnmanagedInspector(adoptionOptionsOf(primary));
    const { objections } = await inspector.inspect(false).finally(() => inspector.close());
    expect(objections.find(({ code }) => code === "old_manager")?.reason).toContain(String(process.pid));
  });

  it("reports a blocker while a node has no hba rules, whether or not the server runs", async () => {
    const primary = await cluster.node("n1");
    await primary.start({ standby: false });
    const hasHbaBlocker = async (withoutHba: readonly string[]) => {
      const inspector = new UnmanagedInspector({ ...adoptionOptionsOf(primary), withoutHba });
      const { objections } = await inspector.inspect(false).finally(() => inspector.close());
      return objections.some(({ code }) => code === "hba");
    };
    expect([await hasHbaBlocker([]), await hasHbaBlocker(["n1"])]).toEqual([false, true]);
    await primary.stop();
    expect([await hasHbaBlocker([]), await hasHbaBlocker(["n2"])]).toEqual([false, true]);
  });

  it("tests the server's archive_command with an archived file, but only for a request", async () => {
    const primary = await cluster.node("n1");
    const script = join(primary.rootDir, "archive.sh");
    const copy = `cp $1 ${primary.rootDir}/$2`;
    await writeFile(script, `test ! -f ${primary.rootDir}/$2 && ${copy}`, { mode: 0o644 });
    const archive_command = `sh ${script} %p %f`;
    await primary.start({ standby: false, settings: { archive_mode: "on", archive_command } });
    await primary.write("create table public.t (); select pg_switch_wal()");
    const archived = "select from pg_stat_archiver where last_archived_wal is not null";
    await until("an archived file", async () => (await primary.session.query(archived)).length > 0);
    const inspectorWith = (command: string) => {
      const options = adoptionOptionsOf(primary);
      const start = { ...options.start, userSettings: { archive_command: command } };
      const inspector = new UnmanagedInspector({ ...options, start });
      onTestFinished(() => inspector.close());
      return inspector;
    };
    const codes = async (inspection: ReturnType<UnmanagedInspector["inspect"]>) =>
      (await inspection).objections.map(({ code }) => code).filter((code) => code.startsWith("archiv"));
    const inspector = inspectorWith(archive_command);
    expect(await codes(inspector.inspect(true))).toEqual([]);
    expect(await codes(inspector.inspectForRequest())).toEqual(["archive_command_refuses"]);
    const gate = join(primary.rootDir, "gate");
    await writeFile(script, `for i in $(seq 300); do test -f ${gate} || sleep 0.1; done; ${copy}`);
    expect(await codes(inspector.inspectForRequest())).toEqual(["archive_command_untested"]);
    await writeFile(gate, "");
    expect(await codes(inspector.inspectForRequest())).toEqual([]);
    expect(await codes(inspectorWith("test ! -f /a/%f && cp %p /a/%f").inspectForRequest())).toEqual([]);
    expect(await codes(inspectorWith("test ! -f /a/%f && push %p").inspect(false))).toEqual([
      "archive_command_refuses",
    ]);
  });

  it("reads the settings from the files, ignoring session and superuser overrides", async () => {
    const primary = await cluster.node("n1");
    const elsewhere = join(primary.rootDir, "elsewhere.conf");
    const lines = ["datestyle = 'iso, mdy'", "geqo = off", "idle_session_timeout = 1h", "search_path = 'shop, public'"];
    await writeFile(elsewhere, `${lines.join("\n")}\n`, { mode: 0o644 });
    await appendFile(join(primary.dataDir, "postgresql.conf"), `include '${elsewhere}'\n`);
    await primary.start({ standby: false });
    await primary.write("create role dba");
    for (const override of ["role = dba", "geqo = on", "work_mem = '1MB'"])
      await primary.write(`alter role ${SUPERUSER} set ${override}`);
    const inspector = new UnmanagedInspector(adoptionOptionsOf(primary));
    const { objections } = await inspector.inspect(false).finally(() => inspector.close());
    expect(objections.find(({ code }) => code === "settings")?.reason).toContain(
      " geqo, idle_session_timeout, search_path",
    );
    const { settings } = await readAdoptionPlan(primary.dataDir);
    expect(settings).toMatchObject({ geqo: "off", idle_session_timeout: "1h", search_path: "shop, public" });
    expect(settings).not.toHaveProperty("work_mem");
  });

  it("reports that the database postgres is unavailable, and plans without it", async () => {
    const primary = await cluster.node("n1");
    await primary.start({ standby: false });
    await primary.write("create database shop");
    await primary.write("update pg_database set datallowconn = false where datname = 'postgres'");
    const inspector = new UnmanagedInspector(adoptionOptionsOf(primary));
    const { objections } = await inspector.inspect(false).finally(() => inspector.close());
    const refused = objections.find(({ code }) => code === "no_login");
    expect(refused?.reason).toContain('database "postgres" is not currently accepting connections');
    expect(refused?.nextStep).toContain("ALLOW_CONNECTIONS true");
    expect((await readAdoptionPlan(primary.dataDir)).port).toBe(primary.port);
  });

  const segments = async (node: Node) =>
    (await readdir(join(node.dataDir, "pg_wal"))).filter((name) => /^[0-9A-F]{24}$/.test(name)).sort();

  it("finds the WAL identical although the primary has removed segments that the standby still has", async () => {
    const [primary, standby] = [await cluster.node("n1"), await cluster.node("n2")];
    await primary.start({ standby: false, settings: { wal_keep_size: "0" } });
    await standby.start({ standby: true, settings: { wal_keep_size: "64MB" } });
    await standby.follow(primary, 1n, { slot: false });
    await primary.write("create table public.t as select generate_series(1, 30000) as i");
    const [oldest] = await segments(standby);
    await primary.write("select pg_switch_wal()");
    await primary.write("insert into public.t values (0)");
    await primary.write("checkpoint");
    expect(await segments(primary)).not.toContain(oldest);
    await until("the standby to catch up", async () => {
      const [row] = await primary.session.query<{ done: boolean }>(
        "select replay_lsn = pg_current_wal_flush_lsn() as done from pg_stat_replication",
      );
      return row?.done === true;
    });
    expect(await segments(standby)).toContain(oldest);
    expect(await compareWal(primary, standby)).toEqual(["same"]);
  });

  it("finds the WAL different if the copy was once started as a primary", async () => {
    const [primary, twin] = [await cluster.node("n1"), await cluster.node("n2")];
    await twin.start({ standby: false });
    await twin.write("create table public.other as select 1 as i");
    await twin.stop();
    await twin.start({ standby: true });
    await primary.start({ standby: false });
    await primary.write("create table public.t as select generate_series(1, 30000) as i");
    expect(await compareWal(primary, twin)).toEqual(["differs"]);
  });
});
