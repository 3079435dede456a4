import { chmod } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { parseSegmentName } from "../../../../src/postgres/data_directory/segment_name.js";
import { HEAL_MS, TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster } from "../../harness/scenarios.js";
import { waitFor } from "../../harness/waiting.js";
import { leaveAndStart } from "./harness/backup_commands.js";
import { addRepository, needsRepository } from "./harness/backup_repository.js";

const signal = new AbortController().signal;

describe("the section backup", await needsRepository("directory"), () => {
  test("can be added by a reload, and archives without a gap across a switchover and after leave", async (context) => {
    const cluster = await dedicatedCluster(context, await TestCluster.create(3, { walSegment: "1MB" }));
    const run = async (...args: string[]) => {
      const { code, stdout, stderr } = await quorate([...args, "-c", cluster.home.config], HEAL_MS);
      expect(code, stdout + stderr).toBe(0);
      return stdout;
    };
    cluster.startAll();
    await cluster.untilHealthy();
    const options = { "archive-async": true, "compress-type": "lz4", "repo1-bundle": true };
    const storage = await addRepository(cluster, "directory", { options });
    await run("reload", "--all", "--force");
    await waitFor("the first backup", HEAL_MS, () => cluster.logs().some(({ mark }) => mark === "backup_completed"));
    const first = await cluster.leader();

    const archive = join(storage.directory, "archive");
    await chmod(archive, 0o000);
    for (let n = 0; n < 3; n++) {
      await cluster.queryValue(first, `create table t${n} ()`);
      await cluster.queryValue(first, "select pg_switch_wal()");
    }
    await run("switchover");
    await chmod(archive, 0o750);
    const second = await cluster.untilLeader([first]);
    await storage.archiveAll(second);
    const backlog = "select count(*) from pg_ls_archive_statusdir() where name ~ '^[0-9A-F]{24}.ready'";
    // The segment with the branch point is never archived.
    await waitFor(
      "the former leader's backlog",
      HEAL_MS,
      async () => Number(await cluster.queryValue(first, backlog).catch(() => 9)) <= 1,
    );
    const repository = await storage.open(second);
    const numbers = (await repository.segments(signal)).map((name) =>
      Number(parseSegmentName(name, 2n ** 20n)?.number),
    );
    // A repeated number would be a segment that contains a branch point, archived under the older timeline.
    expect(numbers).toEqual(numbers.map((_, index) => (numbers[0] ?? 0) + index));

    await leaveAndStart(cluster, second);
    await storage.archiveAll(second);
    const last = await cluster.queryValue(second, "select last_archived_wal from pg_stat_archiver");
    expect((await repository.list(signal))?.archive?.last).toBe(last);
  });
});
