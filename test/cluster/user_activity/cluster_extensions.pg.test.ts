/** Follows docs/operations/parameters.md#extensions with hll, and with pg_cron, which must be preloaded. */
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { describe, expect, test } from "vitest";
import { parseDocument } from "yaml";
import { firstSkip, skipUnless } from "../../support/runner/skip.js";
import { needsRepository } from "../features/backup/harness/backup_repository.js";
import {
  expectEverywhere,
  expectReplaced,
  prepareCopy,
  runJson,
  sharedBackedUpCluster,
} from "../features/restore/harness/restore_commit.js";
import { queryCopy } from "../features/restore/harness/restored_copy.js";
import { clusterBinaries } from "../harness/binaries.js";
import { HEAL_MS } from "../harness/cluster.js";
import { reinitRefusal } from "../harness/reinit.js";
import { waitFor } from "../harness/waiting.js";

const { binDir, major } = await clusterBinaries();
const NEEDS_PACKAGES = skipUnless(
  ["hll", "pg_cron"].every((name) => existsSync(`${binDir}/../lib/${name}.so`)),
  major === 15 ? "hll and pg_cron are not installed" : "the extension packages are those of PostgreSQL 15",
);
const VISITORS = "select hll_cardinality(visitors) from visits";
const IS_UPDATED = "select installed_version = default_version from pg_available_extensions where name = 'hll'";

describe("extensions", firstSkip(NEEDS_PACKAGES, await needsRepository("directory")), () => {
  const shared = sharedBackedUpCluster("directory");

  test("are preloaded and updated, and work after a failover, a clone and a restore", {
    timeout: 5 * HEAL_MS,
  }, async () => {
    const { cluster } = shared();
    const onLeader = async (sql: string) => cluster.queryValue(await cluster.leader(), sql);
    const succeed = async (...args: string[]) => {
      const { code, stdout, stderr } = await runJson(cluster, ...args);
      expect(code, stdout + stderr).toBe(0);
    };
    const preload = async (libraries: string) => {
      const document = parseDocument(await readFile(cluster.home.config, "utf8"));
      document.setIn(["postgres", "settings", "shared_preload_libraries"], libraries);
      await writeFile(cluster.home.config, document.toString());
    };
    const expectWorking = async () => {
      const leader = await expectEverywhere(cluster, VISITORS, "50");
      const hasRun = `select count(*) > 0 from ticks where at > '${new Date().toISOString()}'`;
      await waitFor(
        `pg_cron to run its job on ${leader}`,
        HEAL_MS,
        async () => (await cluster.queryValue(leader, hasRun)) === "true",
      );
    };

    await cluster.untilHealthy();
    await preload("pg_cron,absent");
    expect(JSON.parse((await runJson(cluster, "reload", "--all")).stdout)).toMatchObject({ ok: false });
    await preload("pg_cron");
    await succeed("reload", "--all");
    await succeed("config", "set", "cron.use_background_workers=on", "--yes");
    await succeed("restart", "--all", "--pending");
    await onLeader(`create extension pg_cron; create extension hll version '2.15';
      create table visits as select hll_add_agg(hll_hash_integer(n % 50)) as visitors from generate_series(1, 500) n;
      create table ticks (at timestamptz);
      select cron.schedule('* * * * *', 'insert into ticks values (now())')`);
    await expectEverywhere(cluster, IS_UPDATED, "false");
    await succeed("restart", "--all");
    await onLeader("alter extension hll update");
    const former = await expectEverywhere(cluster, IS_UPDATED, "true");

    await cluster.crashLeader(former);
    await expectWorking();

    await cluster.stopSidecar(former, "SIGINT");
    expect(await reinitRefusal(cluster, former)).toBeUndefined();
    cluster.start(former);
    await cluster.untilHealthy();
    await succeed("switchover", "--to", former);
    await expectWorking();

    const before = new Date().toISOString();
    await onLeader("drop extension hll, pg_cron cascade");
    await prepareCopy(cluster, "--to", before);
    expect(await queryCopy(cluster, former, VISITORS)).toBe("50");
    await expectReplaced(cluster, "--commit");
    await expectWorking();
  });
});
