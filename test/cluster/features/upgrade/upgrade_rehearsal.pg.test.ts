/** What the rehearsal must find although pg_upgrade succeeds on the leader. */
import { existsSync } from "node:fs";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { renderUpgrade } from "../../../../src/features/upgrade/text.js";
import { connect, disconnect } from "../../../../src/local_cluster/client.js";
import { HOST, withLastAsWitness } from "../../../../src/local_cluster/plan.js";
import { programOutput } from "../../../../src/platform/process/run_program.js";
import type { Binaries } from "../../../../src/postgres/binaries/binaries.js";
import { firstSkip, skipUnless } from "../../../support/runner/skip.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { paste, untilHint, untilRepaired } from "../../harness/hints.js";
import { testUser } from "../../server_harness/instance.js";
import { runSudoHint } from "../adoption/harness/debian.js";
import {
  CONSENT,
  expectRefused,
  expectUpgraded,
  expectWhole,
  findPair,
  NEEDS_PAIR,
  oldCluster,
  PAIR,
  upgrade,
} from "./harness/upgrade.js";

const FROM_17 = findPair(17, 18);
const NO_PAIR = "two versions with pg_upgrade are needed (QUORATE_TEST_UPGRADE_PATH)";
const NEEDS_17 = skipUnless(FROM_17 !== null, NO_PAIR);

/** Sidecars before 0.8.0 refuse 19 as the target. */

/** conda-forge's builds have no JIT compiler. */
async function hasJit({ binDir }: Binaries): Promise<boolean> {
  const libraries = await programOutput(join(binDir, "pg_config"), ["--pkglibdir"], { user: testUser, cwd: "/" });
  return existsSync(join(libraries.trim(), "llvmjit.so"));
}

test(
  "a standby that Debian has registered, or that lacks checksums, is refused until repaired",
  NEEDS_PAIR,
  async (context) => {
    const cluster = await oldCluster(context, { customize: withLastAsWitness });
    const root = join(cluster.home.dir, "etc");
    vi.stubEnv("PG_CLUSTER_CONF_ROOT", root);
    onTestFinished(() => void vi.unstubAllEnvs());
    cluster.startAll();
    const standby = (await cluster.untilHealthy()).leader === "n1" ? "n2" : "n1";
    const dataDir = join(cluster.node(standby).dataDir, "pgdata");
    const setChecksums = async (option: string, meanwhile?: () => Promise<void>) => {
      await cluster.stopSidecar(standby, "SIGHUP");
      await programOutput(join(PAIR.old.binDir, "pg_checksums"), [option, "-D", dataDir], { user: testUser, cwd: "/" });
      await meanwhile?.();
      cluster.start(standby);
      await cluster.untilHealthy();
    };
    await setChecksums("--disable", async () => {
      const dir = join(root, String(PAIR.old.major), "main");
      await mkdir(dir, { recursive: true });
      await writeFile(join(dir, "postgresql.conf"), `data_directory = '${dataDir}'\n`);
    });

    const hint = await untilHint(cluster, "debian_cluster_registered", standby);
    expect(await expectRefused(cluster, "debian_cluster_registered")).toContain(hint);
    await runSudoHint(hint);
    await untilRepaired(cluster, "debian_cluster_registered");

    expect(await expectRefused(cluster, "formats_differ")).toContain(standby);
    await setChecksums("--enable");
    const { stderr, json } = await upgrade(cluster, ["--dry-run"]);
    const losesJit = (await hasJit(PAIR.old)) && !(await hasJit(PAIR.next));
    const warnings = losesJit ? [expect.stringContaining("llvmjit")] : [];
    expect(json, stderr).toMatchObject({ outcome: "rehearsed", plan: { warnings, indexes_to_rebuild: [] } });
  },
);

/** PostgreSQL 17 has removed the extension old_snapshot. */
const NEEDS_REMOVED_LIBRARY = firstSkip(
  NEEDS_PAIR,
  skipUnless(PAIR.old.major < 17, "applies only before PostgreSQL 17"),
  skipUnless(PAIR.next.major >= 17, "requires PostgreSQL 17"),
);

test("files that only the old version has are refused or reported", NEEDS_REMOVED_LIBRARY, async (context) => {
  const cluster = await oldCluster(context, { nodes: 1 });
  cluster.startAll();
  const sql = async (text: string) => cluster.queryValue(await cluster.leader(), text);
  await sql(`create role app login; alter role app in database postgres set session_preload_libraries = 'old_snapshot';
    create role works; alter role works set session_preload_libraries = 'auto_explain';
    alter role works set timezone = 'Europe/Vienna';
    create role broken; alter role broken set local_preload_libraries = 'absent', '$libdir/old_snapshot';
    create extension tsm_system_rows; update pg_extension set extname = 'retired' where extname = 'tsm_system_rows'`);
  const refusal = await expectRefused(cluster, "library_missing");
  // Follows features/upgrade/service/rehearsal/named_files.ts: psql
  expect(await paste(cluster, /quorate psql.*'/.exec(refusal)?.[0] ?? "false")).toMatchObject({ code: 0 });
  const { plan } = await expectUpgraded(cluster);
  expect(plan.warnings).toContainEqual(expect.stringContaining('"retired"'));
  const client = await connect({ host: HOST, port: cluster.node("n1").pgPort, user: "app" }, HEAL_MS);
  disconnect(client);
});

test("17 to 18 names the indexes to rebuild and a standby's slot, and starts with 12 subscriptions", {
  ...NEEDS_17,
  timeout: 4 * HEAL_MS,
}, async (context) => {
  const cluster = await oldCluster(context, {
    nodes: 2,
    pair: FROM_17 ?? PAIR,
    plan: { settings: { wal_level: "logical" } },
  });
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const standby = cluster.others(leader)[0] ?? "";
  const inShop = async (sql: string) => {
    const { code, stdout, stderr } = await quorate(["psql", "-c", cluster.home.config, "shop", "--", "-Atqc", sql]);
    expect(code, stderr).toBe(0);
    return stdout.trim();
  };
  const sql = (text: string) => cluster.queryValue(leader, text);
  await sql(
    "create database shop template template0 encoding utf8 locale 'C' locale_provider builtin builtin_locale 'C.UTF-8'",
  );
  const table =
    "create table t (name text primary key); create index words on t using gin (to_tsvector('simple', name))";
  await sql(table);
  await inShop(String.raw`${table}; create unique index "lower.$(name)" on t (lower(name));
    create extension pg_trgm; create index trigrams on t using gin (name gin_trgm_ops);
    create text search dictionary sample (template = thesaurus, dictfile = thesaurus_sample, dictionary = english_stem);
    insert into t values (U&'\00D6sterreich'), (U&'\A7CB')`);
  for (let n = 0; n < 12; n++)
    await sql(`create subscription s${n} connection 'host=/nonexistent' publication p with (connect = false)`);
  await sql("select pg_replication_origin_advance(roname, '1/0') from pg_replication_origin");
  const slot = cluster.queryValue(standby, "select pg_create_logical_replication_slot('own', 'pgoutput')");
  const isCreated = () => Promise.race([slot.then(() => true), sql("select pg_log_standby_snapshot()")]);
  await expect.poll(isCreated, { timeout: HEAL_MS }).toBe(true);

  const json = await expectUpgraded(cluster, [...CONSENT, "--drop-slots"], 18);
  expect(json.plan.lost_slots).toHaveLength(13);
  expect(json.plan).toMatchObject({
    lost_slots: expect.arrayContaining([`slot own on ${standby}`]),
    warnings: [expect.stringMatching(/Unicode.*public\.lower\.\$\(name\)$/s)],
    indexes_to_rebuild: [
      { database: "shop", name: "lower.$(name)", reason: "unicode" },
      { database: "shop", name: "trigrams", reason: "text_search" },
      { database: "shop", name: "words", reason: "text_search" },
    ],
  });
  expect(await expectWhole(cluster)).toBe(18);
  expect(await sql("select count(*) from pg_replication_origin_status where remote_lsn = '1/0'")).toBe("12");
  const found = String.raw`set enable_seqscan = off; set enable_indexonlyscan = off; select
    (select count(*) from t where to_tsvector('simple', name) @@ to_tsquery('simple', U&'\00D6sterreich')),
    (select count(*) from t where lower(name) = lower(U&'\A7CB'))`;
  expect(await inShop(found)).toBe("0|0");
  // Follows features/upgrade/text.ts: psql
  for (const command of renderUpgrade(json).match(/quorate psql.*/g) ?? [])
    expect(await paste(cluster, command)).toMatchObject({ code: 0 });
  expect(await inShop(found)).toBe("1|1");
});
