// Follows core/hints.ts: open-snapshot
// Follows features/quorum_loss/service/last_copy/original.ts: open-snapshot
// Follows features/restore/command/copies.ts: restore
// Follows features/restore/decide/masking.ts: reload
// Follows features/restore/service/commit/cluster_recovery.ts: restore
// Follows features/restore/service/commit/committer.ts: restore
// Follows sidecar/node/inactive_node.ts: open-snapshot
/** Follows docs/operations/staging.md beside a production cluster that writes and archives all the time. */
import { execFile } from "node:child_process";
import { mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, onTestFinished, type TestContext, test } from "vitest";
import { parseDocument } from "yaml";
import { openSnapshotShape } from "../../../../src/features/quorum_loss/schema.js";
import type { NodeCopyJson } from "../../../../src/json_output/restore.js";
import type { StatusJson } from "../../../../src/json_output/schemas.js";
import { withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser } from "../../../../src/platform/process/os_user.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { untilAdvised } from "../../harness/hints.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { canMountDisks, SmallDisk } from "../../harness/small_disk.js";
import { waitFor } from "../../harness/waiting.js";
import {
  addRepository,
  needsRepository,
  setSection,
  type TestRepository,
} from "../backup/harness/backup_repository.js";
import { pgdataOf } from "../quorum_loss/harness/last_copy.js";

const RESTORE = ["restore", "--to", "latest", "--commit", "--yes"];
const PLAN = { walSegment: "1MB", settings: { archive_timeout: "10s", max_prepared_transactions: "2" } };
const SCHEMA = `create role app nologin; create table people (id serial, email text default 'secret');
  alter table people owner to app; insert into people select generate_series(-5000, -1)`;
const MASK = "update people set email = id || '@example.com'";
/** Fails unless the file runs as the tables' owner, and cannot leave that role for a superuser. */
const AS_OWNER = `do $$ begin assert current_user = 'app'; reset role; assert current_user = 'app'; set role none;
  assert not (select rolsuper from pg_roles where rolname = current_user); set role app; end $$`;
/** Fails if the WAL that it writes is kept. */
const RECYCLES_WAL = `${"select pg_logical_emit_message(false, 'fill', ''), pg_switch_wal();".repeat(40)}
  checkpoint; do $$ begin assert (select count(*) < 20 from pg_ls_waldir() where length(name) = 24); end $$`;
const LOGINS = "select count(*) from pg_roles where rolcanlogin and rolname in ('app', 'quorate_masking')";
const UNMASKED = "select count(*) from people where email = 'secret'";
const SUBSCRIPTION = "select concat_ws(',', subenabled, subslotname) from pg_subscription";

async function run(cluster: TestCluster, ...args: string[]) {
  const { stdout, stderr } = await quorate([...args, "-c", cluster.home.config, "-o", "json"], HEAL_MS);
  expect(stdout, stderr).not.toBe("");
  return JSON.parse(stdout);
}

/** Repeats the step until the returned function is called. */
function repeat(step: () => Promise<unknown>): () => Promise<void> {
  let isRunning = true;
  const done = (async () => {
    for (; isRunning; await delay(400)) await step();
  })();
  return () => {
    isRunning = false;
    return done;
  };
}

/** The counts of unmasked rows that a client of any node has received. */
function pollForUnmaskedRows(cluster: TestCluster): ReadonlySet<string | null> {
  const seen = new Set<string | null>();
  const add = (count: string | null) => seen.add(count);
  // The copy is closed for much of the time.
  onTestFinished(repeat(() => Promise.allSettled(cluster.ids.map((id) => cluster.queryValue(id, UNMASKED).then(add)))));
  return seen;
}

/** Returns a function that replaces the SQL that masks the rows. */
async function addMasking(cluster: TestCluster, asSuperuser = "") {
  const [rows, roles] = [join(cluster.home.dir, "rows.sql"), join(cluster.home.dir, "roles.sql")];
  await writeFile(
    roles,
    `${asSuperuser}; alter role quorate_replication password 'reset'; begin; create table masked ()`,
  );
  await setSection(cluster, "masking", { "app@postgres": ["rows.sql"], postgres: [roles] });
  return (sql: string | Buffer) => writeFile(rows, sql);
}

describe("a copy of a running cluster", await needsRepository("directory"), () => {
  let production: TestCluster;
  let repository: TestRepository;
  let before: Awaited<ReturnType<TestCluster["untilHealthy"]>>;
  let stopWriting: () => Promise<void>;
  let snapshot: string;

  beforeAll(async () => {
    production = await TestCluster.create(1, PLAN);
    repository = await addRepository(production);
    production.startAll();
    await production.untilStatus("a backup", (status) => (status as StatusJson).backup?.last != null);
    await production.queryValue("n1", SCHEMA);
    await production.queryValue(
      "n1",
      "create subscription s connection 'host=127.0.0.1 port=1' publication p with (connect = false, synchronous_commit = on)",
    );
    await production.queryValue("n1", "alter subscription s enable");
    await production.queryValue("n1", "select pg_create_physical_replication_slot('own')");
    await production.queryValue("n1", "begin; insert into people default values; prepare transaction 'open'");
    snapshot = join(production.home.dir, "snapshot");
    await production.stopSidecar("n1", "SIGINT");
    await promisify(execFile)("cp", ["-a", pgdataOf(production, "n1"), snapshot]);
    production.start("n1");
    await production.queryValue(await production.untilLeader(), "commit prepared 'open'");
    before = await production.untilHealthy();
    stopWriting = repeat(() => production.queryValue("n1", "insert into people default values"));
  });

  afterAll(async () => {
    await stopWriting?.();
    await production.destroy();
  });

  async function withSnapshot(context: TestContext, nodes: number, cluster: string, mount = (_: TestCluster) => {}) {
    const copy = await dedicatedCluster(context, await TestCluster.create(nodes, { ...PLAN, cluster }));
    await mkdir(copy.node("n1").dataDir);
    mount(copy);
    await chownToUser(await chooseOsUser({}), copy.node("n1").dataDir);
    await promisify(execFile)("cp", ["-a", snapshot, pgdataOf(copy, "n1")]);
    return copy;
  }

  test("is masked when it is restored and refreshed, and stays closed if that fails", async (context) => {
    const created = await TestCluster.create(3, { ...PLAN, cluster: "staging" }, withLastAsWitness);
    const staging = await dedicatedCluster(context, created);
    staging.losesCommits = true;
    await setSection(staging, "restore_from", { ...repository.section, stanza: "tested" });
    const setMask = await addMasking(staging, RECYCLES_WAL);
    staging.startAll();
    await untilAdvised(staging, "quorate restore");
    const seen = pollForUnmaskedRows(staging);
    const refusalOf = async (...args: string[]) => (await run(staging, ...args)).refusal?.code;
    const copies = async () =>
      (await run(staging, "restore", "--status")).nodes.flatMap(({ copy }: NodeCopyJson) => copy ?? []);
    const privateServers = () =>
      staging.ids
        .flatMap((id) => staging.postgresOf(id))
        .filter(({ args }) => args.join(" ").includes("quorate private"));
    const expectFailure = async () => {
      await setMask("select 1 / 0");
      expect(await run(staging, ...RESTORE)).toMatchObject({ ok: false, changed: false, refusal: null });
      expect([await copies(), privateServers()]).toEqual([[], []]);
    };
    let rows = 0;
    const expectSuccess = async () => {
      await setMask(Buffer.from(`\uFEFF${AS_OWNER}; ${MASK} || 'ü'`, "utf16le"));
      await repository.archiveAll("n1");
      const result = await run(staging, ...RESTORE);
      expect(result, JSON.stringify(result)).toMatchObject({ ok: true });
      const { leader } = await staging.untilHealthy();
      const found = Number(
        await staging.queryValue(leader, "table masked; select count(*) from people where email like '%ü'"),
      );
      expect(found).toBeGreaterThan(rows);
      rows = found;
      return leader;
    };

    await setMask(Buffer.from("delete from people where email = 'müller'", "latin1"));
    expect([await refusalOf(...RESTORE), await copies()]).toEqual(["invalid_encoding", []]);
    await expectFailure();
    expect(seen.size).toBe(0);
    await expectSuccess();
    await expectFailure();
    await staging.untilHealthy();
    await expectSuccess();

    // A file that is added after the copy was prepared, and is not loaded yet.
    expect(await run(staging, "restore", "--to", "latest")).toMatchObject({ ok: true });
    expect([(await copies()).length, privateServers()]).toEqual([2, []]);
    await writeFile(join(staging.home.dir, "added.sql"), "create table added as table masked");
    await setSection(staging, "masking", {
      "app@postgres": ["rows.sql"],
      postgres: ["roles.sql"],
      "postgres@postgres": ["added.sql"],
    });
    expect(await refusalOf(...RESTORE)).toBe("masking_not_loaded");
    expect(await refusalOf("restore", "--commit", "--yes")).toBe("masking_not_loaded");
    expect(await run(staging, "reload", "--all")).toMatchObject({ ok: true });

    // The same for another source.
    const alias = join(staging.home.dir, "alias");
    await symlink(repository.directory, alias);
    await setSection(staging, "restore_from", { ...repository.section, repository: { path: alias }, stanza: "tested" });
    expect(await refusalOf(...RESTORE)).toBe("source_not_loaded");
    expect(await run(staging, "reload", "--all")).toMatchObject({ ok: true });
    expect(await refusalOf("restore", "--commit", "--yes")).toBe("source_changed");
    await run(staging, "restore", "--discard");
    expect(await copies()).toEqual([]);

    const leader = await expectSuccess();
    expect(await staging.queryValue(leader, `table added; ${LOGINS}`)).toBe("0");
    for (const id of ["n1", "n2"]) expect(await staging.queryValue(id, UNMASKED)).toBe("0");
    expect([...seen]).toEqual(["0"]);
  });

  test("opens from a snapshot only as a masked copy, also after a failure and a power loss", async (context) => {
    const staging = await withSnapshot(context, 2, "staging");
    staging.runCommandsOn("n1");
    await setSection(staging, "backup", { ...repository.section, stanza: "tested", schedule: "off" });
    const setMask = await addMasking(staging);
    staging.startAll();
    const seen = pollForUnmaskedRows(staging);
    expect(await untilAdvised(staging, "quorate open-snapshot n1")).toContain("quorate force-remove --keep n1");
    const keep = async () => (await run(staging, "force-remove", "--keep", "n1", "--yes")).refusal?.code;
    const open = () => run(staging, "open-snapshot", "n1", "--yes");
    expect(await keep()).toBe("other_cluster");
    expect((await open()).refusal.code).toBe("masking_unreadable");
    await setMask("select 1 / 0");
    expect((await open()).refusal.code).toBe("repository_not_owned");

    // A stanza of its own in the same repository.
    const file = parseDocument(await readFile(staging.home.config, "utf8"));
    file.deleteIn(["backup", "stanza"]);
    await writeFile(staging.home.config, file.toString());
    await staging.killNodes(staging.ids);
    staging.startAll();
    await untilAdvised(staging, "quorate open-snapshot n1");
    expect(await open()).toMatchObject({ ok: false, leader: null });
    expect(await keep()).toBe("unfinished_copy");
    expect(await untilAdvised(staging, "`quorate open-snapshot n1` again")).not.toContain("force-remove");

    await setMask("select pg_sleep(600)");
    const interrupted = open().catch(() => null);
    const isMasking = () =>
      staging.postgresOf("n1").some(({ args }) => /quorate_masking postgres .*SELECT/.test(args.join(" ")));
    await waitFor("the masking", HEAL_MS, isMasking);
    await staging.killNode("n1");
    await rm(join(staging.node("n1").dataDir, "state"), { recursive: true });
    staging.start("n1");
    await interrupted;
    await untilAdvised(staging, "quorate open-snapshot n1");
    expect(await keep()).toBe("unfinished_copy");
    expect(seen.size).toBe(0);

    await setMask(MASK);
    expect(openSnapshotShape.parse(await open())).toMatchObject({ ok: true, leader: "n1" });
    expect(await run(staging, "join", "n2")).toMatchObject({ ok: true });
    await staging.untilHealthy();
    expect(await staging.queryValue("n1", "select count(*) from pg_prepared_xacts")).toBe("0");
    expect(await staging.queryValue("n2", SUBSCRIPTION)).toBe("f");
    expect(await staging.queryValue("n2", LOGINS)).toBe("0");
    expect(await staging.queryValue("n1", "select count(*) from pg_replication_slots where slot_name = 'own'")).toBe(
      "0",
    );
    expect([...seen]).toEqual(["0"]);
    expect((await open()).refusal.code).toBe("not_gone");
  });

  test("names a disk that masking has filled, and keeps no WAL of a snapshot without an archive", async (context) => {
    context.skip(!canMountDisks(), "cannot mount file systems");
    let disk: SmallDisk | undefined;
    const copy = await withSnapshot(context, 1, "staging", (cluster) => {
      disk = new SmallDisk(cluster.node("n1").dataDir, 1024);
      cluster.beforeRemoval.push(() => cluster.killNodes(cluster.ids).then(() => disk?.unmount()));
    });
    const setMask = await addMasking(copy, RECYCLES_WAL);
    await setMask("insert into people select generate_series(1, 1000000), repeat('x', 1000)");
    copy.startAll();
    await untilAdvised(copy, "quorate open-snapshot n1");
    disk?.shrink(150);
    const open = () => run(copy, "open-snapshot", "n1", "--yes");
    expect(await open()).toMatchObject({ ok: false, refusal: null });
    expect(copy.log("n1").map(({ data }) => data.err)).toContainEqual(expect.objectContaining({ code: "disk_full" }));
    disk?.grow();
    await setMask(MASK);
    expect(await open()).toMatchObject({ ok: true });
    expect(await copy.queryValue("n1", UNMASKED)).toBe("0");
  });

  test("is not opened as the last copy, or under the original's name", async (context) => {
    const copy = await withSnapshot(context, 1, "tested");
    await setSection(copy, "backup", { ...repository.section, schedule: "off" });
    copy.startAll();
    await untilAdvised(copy, "quorate open-snapshot n1");
    expect((await run(copy, "force-remove", "--keep", "n1", "--yes")).refusal.code).toBe("original_running");
    expect((await run(copy, "open-snapshot", "n1", "--yes")).refusal.code).toBe("same_cluster");
    expect(await run(copy, "force-remove", "--keep", "n1", "--assume-lost", "--dry-run")).toMatchObject({ ok: true });
  });

  test("has left the original healthy and restorable", async () => {
    expect(await production.untilHealthy()).toMatchObject({ term: before.term });
    expect(await production.queryValue("n1", SUBSCRIPTION)).toBe("t,s");
    expect(await run(production, "backup", "verify")).toMatchObject({ state: "succeeded" });
  });

  test("becomes the leader once the original has stopped, but not while it is only idle", async (context) => {
    const copy = await withSnapshot(context, 1, "tested");
    await setSection(copy, "backup", { ...repository.section, schedule: "off" });
    await stopWriting();
    await repository.archiveAll("n1");
    const rows = await production.queryValue("n1", UNMASKED);
    copy.startAll();
    await untilAdvised(copy, "quorate force-remove --keep n1");
    // Only the idle leader's own writes still advance the archive.
    expect((await run(copy, "force-remove", "--keep", "n1", "--yes")).refusal?.code).toBe("original_running");
    await production.killNode("n1");
    expect(await run(copy, "force-remove", "--keep", "n1", "--yes")).toMatchObject({ ok: true });
    expect(await copy.queryValue("n1", UNMASKED)).toBe(rows);
  });
});
