import { mkdir, readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { isHealthy } from "../../../src/local_cluster/cluster_status.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { chooseOsUser, chownToUser } from "../../../src/platform/process/os_user.js";
import { needsRepository } from "../features/backup/harness/backup_repository.js";
import { Backrest, findBackrest } from "../harness/backrest.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { freezeAt } from "../harness/freeze.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const backrestBinary = findBackrest();
const NEEDS_BACKREST = await needsRepository("directory");

describe("archiving with pgBackRest", NEEDS_BACKREST, () => {
  test("point-in-time recovery loses no row across failovers, an archive backlog and a failed promotion", async (context) => {
    const cluster = await dedicatedCluster(context);
    const backrest = await Backrest.create(backrestBinary ?? "", join(cluster.home.dir, "pgbackrest"));
    await cluster.configure({ archive_command: backrest.archiveCommand });
    await backrest.configure(cluster);
    cluster.startAll();
    // Until the stanza exists, archive_command fails and the status is degraded.
    await cluster.untilStatus("all nodes to stream", isHealthy);
    await backrest.runCommand(await cluster.untilLeader(), "stanza-create");
    const { leader: first, term } = await cluster.untilHealthy();
    await cluster.queryValue(first, "create table archived (n int primary key)");
    await insert(cluster, first, 1);
    await backrest.runCommand(first, "backup", "--type=full", "--start-fast");

    // These rows are acknowledged but not archived. The followers nevertheless mark their segments as archived.
    await backrest.blockArchiving();
    await insert(cluster, first, 2);
    const unarchivedSegment = await cluster.queryValue(first, "select pg_walfile_name(pg_switch_wal())");
    await insert(cluster, first, 3);
    await cluster.killNode(first);
    const before = (await backrest.archived()).length;
    await backrest.unblockArchiving();
    const second = await cluster.untilLeader([first]);
    await insert(cluster, second, 4);
    await waitFor("the dead leader's segment to be archived", HEAL_MS, async () =>
      (await backrest.archived()).some(({ node, file }) => node === second && file === unarchivedSegment),
    );
    expect((await backrest.archived()).slice(before).map(({ node }) => node)).not.toContain(first);
    cluster.start(first);
    await cluster.untilHealthy();

    const failedPromotion = await killDuringPromotion(cluster, second);
    const third = await cluster.untilLeader([failedPromotion.node]);
    await cluster.queryValue(third, "select pg_create_restore_point('wanted')");
    await insert(cluster, third, 5);
    cluster.start(failedPromotion.node);
    await cluster.untilHealthy();
    const fourth = await cluster.crashLeader(third);
    await insert(cluster, fourth, 6);
    const status = await cluster.untilHealthy();
    // A slow host may need more than one term for a failover.
    expect(status.term).toBeGreaterThanOrEqual((term ?? 0) + 4);
    await cluster.queryValue(fourth, "select pg_switch_wal()");
    const backlogSql = "select count(*) from pg_ls_archive_statusdir() where name like '%.ready'";
    await waitFor(
      "the archive backlog to be empty",
      HEAL_MS,
      async () => (await cluster.queryValue(fourth, backlogSql)) === "0",
    );
    const leaders = new Set([first, second, third, fourth]);
    const { nodes } = status;
    for (const { node, file } of await backrest.archived()) {
      expect(leaders).toContain(node);
      // No node archives WAL of a later term than its own.
      expect(Number.parseInt(file.slice(0, 8), 16)).toBeLessThanOrEqual(Math.max(...termsOf(cluster, node)));
    }
    // No leader was established in this term, so the archive has only the history file of its timeline.
    const failedTermFiles = (await backrest.stored()).filter((file) =>
      file.startsWith(timelineName(failedPromotion.term)),
    );
    expect(failedTermFiles).toEqual([`${timelineName(failedPromotion.term)}.history`]);

    const dir = join(cluster.home.dir, "restored");
    const timeline = Number((await cluster.untilHealthy()).timeline?.id);
    expect(timeline).toBe(nodes.find(({ id }) => id === fourth)?.timeline);
    const [port = 0] = await freePorts(1);
    onTestFinished(() => backrest.stopRestored(dir));
    const socket = await backrest.restore({ id: fourth, point: "wanted", timeline, dir, port });
    const client = await connect({ host: socket, port }, LONG_CONNECT_TIMEOUT_MS);
    try {
      // PostgreSQL accepts read-only connections during recovery, and exits if it never reaches the recovery target.
      await waitFor("the restored server to reach the recovery target", HEAL_MS, async () => {
        const { rows } = await client.query<{ ends: boolean }>("select not pg_is_in_recovery() as ends");
        return rows[0]?.ends === true;
      });
      const { rows } = await client.query("select count(*)::int as n, max(n) as last from archived");
      expect(rows).toEqual([{ n: 400, last: 400 }]);
    } finally {
      disconnect(client);
      await backrest.stopRestored(dir);
    }
  });

  test("a backup succeeds after a switchover, long before a spread checkpoint would end", async (context) => {
    const cluster = await dedicatedCluster(context);
    const backrest = await Backrest.create(backrestBinary ?? "", join(cluster.home.dir, "pgbackrest"));
    // PostgreSQL pauses for 0.1 s after each page, so 3,000 pages outlast the test's deadline.
    await cluster.configure({ archive_command: backrest.archiveCommand, checkpoint_timeout: "1h" });
    await backrest.configure(cluster);
    cluster.startAll();
    await cluster.untilStatus("all nodes to stream", isHealthy);
    await backrest.runCommand(await cluster.untilLeader(), "stanza-create");
    const pages = "create table pages with (fillfactor = 10) as select repeat('x', 500) from generate_series(1, 3000)";
    await cluster.queryValue(await cluster.leader(), pages);
    expect((await quorate(["switchover", "-c", cluster.home.config])).code).toBe(0);
    const { leader, term } = await cluster.untilHealthy();
    const state =
      "select timeline_id || ' ' || current_setting('checkpoint_completion_target') from pg_control_checkpoint()";
    await waitFor(
      "the first checkpoint",
      HEAL_MS,
      async () => (await cluster.queryValue(leader, state)) === `${term} 0.9`,
    );
    await backrest.runCommand(leader, "backup", "--type=full", "--start-fast");
    expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  });
});

test("the archive_command of PostgreSQL's manual leaves no gap, and hosts that stop in turn need no clone", async (context) => {
  const cluster = await dedicatedCluster(context);
  const archive = join(cluster.home.dir, "archive");
  await mkdir(archive);
  await chownToUser(await chooseOsUser({}), archive);
  await cluster.configure({ archive_command: `test ! -f ${archive}/%f && cp %p ${archive}/%f` });
  cluster.startAll();
  const archiveSegment = async (id: string) => {
    await cluster.queryValue(id, "select pg_logical_emit_message(true, 'test', '')");
    const name = await cluster.queryValue(id, "select pg_walfile_name(pg_switch_wal())");
    await waitFor(`${name} to be archived`, HEAL_MS, async () => (await readdir(archive)).includes(name ?? ""));
  };
  const { leader: first } = await cluster.untilHealthy();
  await archiveSegment(first);
  await archiveSegment(first);
  const rejoins = () => cluster.logs().filter(({ mark }) => mark === "cloning" || mark === "rewinding").length;
  const before = rejoins();

  await cluster.stopSidecar(first, "SIGHUP");
  const second = await cluster.untilLeader([first]);
  const last = cluster.others(first).find((id) => id !== second) ?? "";
  await archiveSegment(second);
  const wal = await readdir(join(cluster.node(second).dataDir, "pgdata", "pg_wal"));
  expect(wal.filter((name) => name.endsWith(".partial"))).toEqual([]);
  const terms = termsOf(cluster, last);
  for (const id of [second, last]) await cluster.stopSidecar(id, "SIGHUP");
  expect(termsOf(cluster, last), "a node that cannot commit alone is not promoted").toEqual(terms);

  // The second leader returns last, so it must have no WAL of its own.
  for (const id of [first, last]) cluster.start(id);
  await cluster.untilLeader([second]);
  cluster.start(second);
  await archiveSegment((await cluster.untilHealthy()).leader);
  expect(rejoins()).toBe(before);
  const segments = (await readdir(archive)).filter((name) => /^[0-9A-F]{24}$/.test(name));
  const numbers = new Set(segments.map((name) => Number.parseInt(name.slice(16), 16)));
  expect(Math.max(...numbers) - Math.min(...numbers) + 1).toBe(numbers.size);
});

/**
 * Kills a node during promotion, before its sidecar sees the result, so that no leader is ever established in that
 * term.
 */
async function killDuringPromotion(cluster: TestCluster, leader: string): Promise<{ node: string; term: number }> {
  const { term: before } = await cluster.untilHealthy();
  const term = (before ?? 0) + 1;
  const [node = ""] = cluster.others(leader);
  const history = `${timelineName(term)}.history`;
  const historyOf = (id: string) => join(cluster.node(id).dataDir, "pgdata", "pg_wal", history);
  const sidecar = cluster.sidecarOf(node);
  const frozen = freezeAt({ sidecar, path: historyOf(node), text: "\t", deadlineMs: HEAL_MS });
  const switchover = quorate(["switchover", "--to", node, "-c", cluster.home.config]);
  expect(await frozen, "the node was frozen during promotion").toBe(true);
  await cluster.killNode(node);
  expect((await switchover).code).not.toBe(0);
  const next = await cluster.untilLeader([node]);
  expect(cluster.logs().filter(({ mark, data }) => mark === "established" && data.term === term)).toEqual([]);
  expect(await readFile(historyOf(node), "utf8"), "history file on the killed node").toContain(`${before}\t`);
  // A follower was already connected. It becomes the next leader, and may or may not have received the first record of
  // that timeline.
  expect(await readFile(historyOf(next), "utf8"), "history file on the next leader").toMatch(
    new RegExp(`^(# gap\n$|.*${before}\t)`, "s"),
  );
  return { node, term };
}

function timelineName(term: number): string {
  return term.toString(16).toUpperCase().padStart(8, "0");
}

/** Inserts 100 rows. Retries, because a leader opens client access shortly after it is established. */
async function insert(cluster: TestCluster, id: string, batch: number): Promise<void> {
  const from = (batch - 1) * 100 + 1;
  const rows = `insert into archived select generate_series(${from}, ${from + 99}) on conflict do nothing`;
  let lastError = "";
  await waitFor(
    () => `${id} to accept the insert: ${lastError}`,
    HEAL_MS,
    () =>
      cluster.queryValue(id, rows).then(
        () => true,
        (error: unknown) => {
          lastError = String(error);
          return false;
        },
      ),
  );
}

function termsOf(cluster: TestCluster, id: string): readonly number[] {
  return cluster.logEvents(id, "established").map(({ data }) => Number(data.term));
}
