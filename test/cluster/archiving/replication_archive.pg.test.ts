/** @module-tag gate */
import { access, cp, mkdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { chownToUser } from "../../../src/platform/process/os_user.js";
import { historyFileName } from "../../../src/postgres/data_directory/history_file.js";
import { ArchiveManager } from "../../../src/postgres/monitoring/archive_manager.js";
import { observeLeader, observeStandby } from "../../../src/postgres/replication/observe.js";
import type { Promoted } from "../../../src/postgres/replication/promote.js";
import { filesWithStatus, restorePartialSegments } from "../../../src/postgres/server/archive_status.js";
import type { SafeStartOptions } from "../../../src/postgres/server/start_options.js";
import { backUp, queryRestored, recommendedCommand } from "../harness/backup_restore.js";
import { until } from "../harness/waiting.js";
import { Cluster } from "../server_harness/replication_cluster.js";
import type { Node } from "../server_harness/replication_node.js";

/** The archive command runs once for each of many small segments. */
const ARCHIVED_MS = 60_000;

describe("a WAL archive after unused terms", () => {
  let cluster: Cluster;
  let archive: string;
  let command: string;

  beforeAll(async () => {
    cluster = await Cluster.create();
    archive = join(cluster.dir, "archive");
    await mkdir(archive, { mode: 0o700 });
    await chownToUser(cluster.user, archive);
    command = await recommendedCommand(archive);
  });
  afterAll(() => cluster?.destroy());

  async function caughtUp(leader: Node, follower: Node): Promise<void> {
    const { flushLsn } = await observeLeader(leader.session);
    await until(
      "the follower to catch up",
      async () => ((await observeStandby(follower.session)).replayLsn ?? 0n) >= flushLsn,
    );
  }

  /** Does what a new leader's sidecar does, and waits until all WAL is archived. */
  async function archiveAll(leader: Node, { history }: Promoted): Promise<void> {
    const problems: string[] = [];
    const start = { dataDir: leader.dataDir, user: cluster.user, userSettings: { archive_command: command } };
    const manager = new ArchiveManager({
      onArchived: () => undefined,
      start: { ...start, binaries: cluster.binaries } as unknown as SafeStartOptions,
      reportProblems: (_, reported) => problems.push(...reported.map(({ text }) => text)),
      signal: new AbortController().signal,
    });
    // Write a record first. Right after a backup's own switch, pg_switch_wal() would do nothing and return an
    // unfinished segment.
    await leader.session.query("select pg_logical_emit_message(false, 'test', '')");
    const last = (await leader.session.query<{ name: string }>("select pg_walfile_name(pg_switch_wal()) as name"))[0];
    await manager.lead(leader.session, leader.logFile, history);
    expect(problems).toEqual([]);
    const isArchived = () =>
      access(join(archive, last?.name ?? "")).then(
        () => true,
        () => false,
      );
    await until("the last segment to be archived", isArchived, ARCHIVED_MS);
  }

  it("restores the newest row by default, but stops early without the placeholder history files", async () => {
    const settings = { archive_mode: "on", archive_command: command };
    const [n1, n2, n3] = [await cluster.node("n1"), await cluster.node("n2"), await cluster.node("n3")];
    for (const node of [n1, n2, n3]) await node.start({ standby: true, settings });
    const first = await n1.promote(2n, { followers: ["n2", "n3"] });
    for (const follower of [n2, n3]) await follower.follow(n1, 2n);
    await n1.write("create table public.t as select 1 as i");
    const backup = join(cluster.dir, "backup");
    await backUp({ host: n1.rootDir, port: n1.port }, n1.dataDir, backup);
    await archiveAll(n1, first);
    for (const follower of [n2, n3]) await caughtUp(n1, follower);
    await n1.kill();

    for (const follower of [n2, n3]) await follower.revoke();
    const second = await n2.promote(5n, { followers: ["n3"] });
    await n3.follow(n2, 5n);
    await n2.write("insert into public.t values (2)");
    await archiveAll(n2, second);
    await caughtUp(n2, n3);
    await n2.kill();

    await n3.revoke();
    const third = await n3.promote(9n);
    await n3.write("insert into public.t values (3)");
    await archiveAll(n3, third);

    const without = { archive: join(cluster.dir, "without"), backup: join(cluster.dir, "again") };
    await cp(archive, without.archive, { recursive: true });
    await cp(backup, without.backup, { recursive: true, preserveTimestamps: true });
    for (const unused of [3n, 4n, 6n, 7n, 8n]) await rm(join(without.archive, historyFileName(unused)));
    for (const copy of Object.values(without)) await cluster.chownRecursive(copy);

    const all = "select string_agg(i::text, ' ' order by i) from public.t";
    expect(await queryRestored(cluster.binaries.binDir, backup, archive, all)).toBe("1 2 3");
    expect(await queryRestored(cluster.binaries.binDir, without.backup, without.archive, all)).toBe("1");
  });

  it("serves a follower that has missed two promotions within one segment", async () => {
    await cluster.reset();
    const settings = { archive_mode: "on", archive_command: "" };
    const [n1, n2, n3] = [await cluster.node("n1"), await cluster.node("n2"), await cluster.node("n3")];
    for (const node of [n1, n2, n3]) await node.start({ standby: true, settings });
    await n1.promote(2n, { followers: ["n2"] });
    await n2.follow(n1, 2n);
    await n1.write("create table public.t as select 1 as i");
    await caughtUp(n1, n2);
    await n1.kill();
    await n2.revoke();
    await n2.promote(3n, { followers: ["n3"] });
    await n3.setUpstream(n2, 3n);
    await n3.untilLogged(/requested WAL segment [0-9A-F]{24}/);

    await restorePartialSegments(n2.dataDir, cluster.user);
    await n2.write("insert into public.t values (2)");
    await caughtUp(n2, n3);
    expect((await filesWithStatus(n2.dataDir, "ready")).filter((name) => /^00000002\d/.test(name))).toEqual([]);
  });
});
