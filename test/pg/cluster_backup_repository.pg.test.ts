import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, readlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { guardedRestoreCommand } from "../../src/backup/restore_command.js";
import { withLastAsWitness } from "../../src/local_cluster/plan.js";
import { chooseOsUser, chownToUser } from "../../src/platform/os_user.js";
import { parseHistoryFile } from "../../src/postgres/data_directory/history_file.js";
import { addRepository, needsRepository } from "./cluster/backup_repository.js";
import { queryRestored } from "./cluster/backup_restore.js";
import { clusterBinaries } from "./cluster/binaries.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { dedicatedCluster } from "./cluster/scenarios.js";
import { waitFor, waitForValue } from "./cluster/waiting.js";

const SEGMENT_BYTES = 2n ** 20n;
const signal = new AbortController().signal;

for (const kind of ["directory", "s3"] as const)
  describe(`a repository on ${kind}`, await needsRepository(kind), () => {
    test("stores backups and WAL, and restores them beside the original", async (context) => {
      const cluster = await dedicatedCluster(context, await TestCluster.create(3, { walSegment: "1MB" }, withLastAsWitness));
      const user = await chooseOsUser({});
      const inHome = (name: string) => join(cluster.home.dir, name);
      await writeFile(inHome("passphrase"), "the-passphrase\n", { mode: 0o600 });
      await chownToUser(user, inHome("passphrase"));
      const keys = { passphrase_file: "passphrase", retention: { full: 1 } };
      const storage = await addRepository(cluster, kind, keys);
      const first = await storage.open("n1");
      expect(await first.list(signal)).toBeNull();
      expect(await first.timelines(signal)).toEqual({ withHistory: [], withWal: [] });
      cluster.startAll();
      const leader = await cluster.untilLeader();
      const repository = await storage.open(leader);
      await waitForValue("client access", HEAL_MS, () => cluster.queryValue(leader, "select 1").catch(() => null));
      await repository.initialize(signal);
      await cluster.queryValue(leader, "select pg_reload_conf()");
      await cluster.untilHealthy();
      expect(await cluster.queryValue(leader, "show archive_timeout")).toBe("1min");
      // Two servers on one host cannot share a tablespace directory.
      await cluster.killNode(leader === "n1" ? "n2" : "n1");
      await mkdir(inHome("original"), { mode: 0o700 });
      await chownToUser(user, inHome("original"));
      await cluster.queryValue(leader, `create tablespace space location '${inHome("original")}'`);

      await cluster.queryValue(leader, "create table t tablespace space as select 1 as n");
      const progress: number[] = [];
      const annotations = { note: "a=b c" };
      const full = await repository.backup({ type: "full", annotations, signal, onProgress: (f) => progress.push(f) });
      expect(full).toMatchObject({ type: "full", annotations });
      expect(full.stoppedAtMs).toBeLessThanOrEqual(Date.now() + 5);
      expect(progress.at(-1)).toBe(1);
      await cluster.queryValue(leader, "insert into t values (2)");
      await storage.archiveAll(leader);

      const { timeline } = full.stop;
      const contents = await repository.list(signal);
      const identifier = await cluster.queryValue(leader, "select system_identifier from pg_control_system()");
      expect(contents?.systemIdentifier).toBe(identifier);
      expect((await repository.segments(signal)).at(-1)).toBe(contents?.archive?.last);
      expect((await repository.timelines(signal)).withWal).toContain(timeline);
      expect(await repository.historyFile(timeline + 1n, signal)).toBeNull();
      const read = parseHistoryFile(timeline, (await repository.historyFile(timeline, signal)) ?? Buffer.of());
      if (read.kind !== "history") throw new Error(`the archived history is ${read.kind}`);

      const directory = inHome("restored");
      const request = { label: full.label, directory, signal, tablespaceDirectory: () => inHome("space") };
      await expect(repository.restore({ ...request, label: "20200101-000000F" })).rejects.toMatchObject({ code: "backup_not_found" });
      const restored: number[] = [];
      await repository.restore({ ...request, onProgress: (f) => restored.push(f) });
      expect(restored.at(-1)).toBe(1);
      const [oid = ""] = await readdir(join(directory, "pg_tblspc"));
      expect(await readlink(join(directory, "pg_tblspc", oid))).toBe(inHome("space"));
      console.log(await readdir(directory), await readdir(join(directory, "pg_wal")), await readFile(join(directory, "postgresql.auto.conf"), "utf8"));
      await expect(repository.restore(request)).rejects.toMatchObject({ code: "restore_directory_not_empty" });
      const more = {
        restore_command: guardedRestoreCommand(read.history, SEGMENT_BYTES, await repository.fetchCommand()),
      };
      expect(await queryRestored((await clusterBinaries()).binDir, directory, "", "select sum(n) from t", { more })).toBe("3");
      await repository.expire(signal);
    });
  });
