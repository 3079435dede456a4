// Follows core/hints.ts: open-snapshot
// Follows features/regions/service/last_copy/original.ts: open-snapshot
// Follows features/restore/service/commit/committer.ts: restore
// Follows sidecar/node/inactive_node.ts: open-snapshot
/** Follows docs/operations/staging.md beside a production cluster that writes and archives all the time. */
import { execFile } from "node:child_process";
import { mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, onTestFinished, type TestContext, test } from "vitest";
import { parseDocument } from "yaml";
import { openSnapshotShape } from "../../../../src/features/regions/schema.js";
import type { StatusJson } from "../../../../src/json_output/schemas.js";
import { chooseOsUser, chownToUser } from "../../../../src/platform/os_user.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { untilAdvised } from "../../harness/hints.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import {
  addRepository,
  needsRepository,
  setSection,
  type TestRepository,
} from "../backup/harness/backup_repository.js";
import { pgdataOf } from "../regions/harness/last_copy.js";

const RESTORE = ["restore", "--to", "latest", "--commit", "--yes"];
const PLAN = { walSegment: "1MB", settings: { archive_timeout: "10s", max_prepared_transactions: "2" } };
const SCHEMA = `create role app login; create table people (id serial, email text default 'secret');
  alter table people owner to app; insert into people select generate_series(-5000, -1)`;
const MASK = "update people set email = id || '@example.com'";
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
async function addMasking(cluster: TestCluster) {
  const [rows, roles] = [join(cluster.home.dir, "rows.sql"), join(cluster.home.dir, "roles.sql")];
  await writeFile(roles, "alter role quorate_replication password 'reset'; begin; create table masked ()");
  await setSection(cluster, "masking", { "app@postgres": ["rows.sql"], postgres: [roles] });
  return (sql: string) => writeFile(rows, sql);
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

  async function withSnapshot(context: TestContext, nodes: number, cluster: string) {
    const copy = await dedicatedCluster(context, await TestCluster.create(nodes, { ...PLAN, cluster }));
    await mkdir(copy.node("n1").dataDir);
    await chownToUser(await chooseOsUser({}), copy.node("n1").dataDir);
    await promisify(execFile)("cp", ["-a", snapshot, pgdataOf(copy, "n1")]);
    return copy;
  }

  test("is masked when it is restored and refreshed, and stays closed if that fails", async (context) => {
    const staging = await dedicatedCluster(context, await TestCluster.create(2, { ...PLAN, cluster: "staging" }));
    staging.losesCommits = true;
    await setSection(staging, "restore_from", { ...repository.section, stanza: "tested" });
    const setMask = await addMasking(staging);
    await setMask("select 1 / 0");
    staging.startAll();
    await untilAdvised(staging, "quorate restore");
    const seen = pollForUnmaskedRows(staging);
    expect(await run(staging, ...RESTORE)).toMatchObject({ ok: false });
    expect(seen.size).toBe(0);

    await setMask(MASK);
    let rows = 0;
    for (const round of ["restore", "first refresh", "second refresh"]) {
      await repository.archiveAll("n1");
      const result = await run(staging, ...RESTORE);
      expect(result, `${round}: ${JSON.stringify(result)}`).toMatchObject({ ok: true });
      const { leader } = await staging.untilHealthy();
      const found = Number(await staging.queryValue(leader, "table masked; select count(*) from people"));
      expect(found).toBeGreaterThan(rows);
      rows = found;
    }
    for (const id of staging.ids) expect(await staging.queryValue(id, UNMASKED)).toBe("0");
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

    await setMask("select pg_sleep(600)");
    const interrupted = open().catch(() => null);
    const isMasking = () => staging.postgresOf("n1").some(({ args }) => /app postgres .*SELECT/.test(args.join(" ")));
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
    expect(await staging.queryValue("n1", "select count(*) from pg_replication_slots where slot_name = 'own'")).toBe(
      "0",
    );
    expect([...seen]).toEqual(["0"]);
    expect((await open()).refusal.code).toBe("not_gone");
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
