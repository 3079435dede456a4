import { setTimeout as sleep } from "node:timers/promises";
import { describe, onTestFinished, test } from "vitest";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

/** About 60 segments of small records. */
const BACKLOG = "insert into backlog select generate_series(1, 500000)";
const HAS_WALRECEIVER = "select exists (select from pg_stat_wal_receiver where status = 'streaming')";

describe("a standby with replay lag votes and counts toward the quorum", () => {
  const shared = sharedCluster({ walSegment: "1MB" });

  test("commits continue while its replay is stopped, and its walreceiver takes over later", async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { victim, current, lagging, startup } = await failOverWithLag(cluster);
    const postmaster = cluster.postgresOf(lagging)[0]?.pid;
    expect(await cluster.untilLeader([victim])).toBe(current);
    await load.expectProgress();
    expect(await cluster.queryValue(lagging, HAS_WALRECEIVER)).toBe("false");

    process.kill(startup, "SIGCONT");
    await waitFor(
      "the walreceiver to stream",
      HEAL_MS,
      async () => (await cluster.queryValue(lagging, HAS_WALRECEIVER)) === "true",
    );
    await load.expectProgress();
    expect(cluster.postgresOf(lagging)[0]?.pid).toBe(postmaster);
    cluster.start(victim);
    await load.stopAndVerify();
  });

  test("commits that it acknowledged survive its own crash and the loss of the new leader", async ({ expect }) => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const { victim, current, lagging } = await failOverWithLag(cluster);
    await cluster.untilLeader([victim]);
    await load.expectProgress();
    // On the lagging node, the commits of this term exist only in WAL that the interim receiver wrote.
    await cluster.killNodes([current, lagging]);
    cluster.start(lagging);
    cluster.start(victim);
    expect(await cluster.untilLeader([current])).toBeOneOf([lagging, victim]);
    await load.expectProgress();
    cluster.start(current);
    await load.stopAndVerify();
  });
});

/**
 * Kills the leader while one standby has a replay backlog. Suspends that standby's replay again as soon as it has
 * voted.
 */
async function failOverWithLag(cluster: TestCluster) {
  const { leader: victim } = await cluster.untilHealthy();
  // With a tie-break by name alone, the lagging node would be elected.
  const [lagging = "", current = ""] = [...cluster.others(victim)].sort();
  await cluster.queryValue(victim, "create table if not exists backlog(n int primary key)");
  await cluster.queryValue(victim, "truncate backlog");
  const startup = Number(
    await cluster.queryValue(lagging, "select pid from pg_stat_activity where backend_type = 'startup'"),
  );
  process.kill(startup, "SIGSTOP");
  onTestFinished(() => {
    if (cluster.postgresOf(lagging).some(({ pid }) => pid === startup)) process.kill(startup, "SIGCONT");
  });
  await cluster.queryValue(victim, BACKLOG);
  const end = await cluster.queryValue(victim, "select pg_current_wal_flush_lsn()");
  const hasReached = async (id: string, lsn: string) =>
    (await cluster.queryValue(id, `select ${lsn}() >= '${end}'`)) === "true";
  await waitFor("the backlog to arrive", HEAL_MS, () => hasReached(lagging, "pg_last_wal_receive_lsn"));
  await waitFor("the other standby to replay the backlog", HEAL_MS, () =>
    hasReached(current, "pg_last_wal_replay_lsn"),
  );
  const [promises, votes] = ["promised", "recruited"].map((event) => cluster.logEvents(lagging, event).length);
  await cluster.killNode(victim);
  await waitFor("the election", HEAL_MS, () => cluster.logEvents(lagging, "promised").length > (promises ?? 0));
  const hasVoted = () =>
    cluster.logEvents(lagging, "recruited").some(({ data }, i) => i >= (votes ?? 0) && "replay_lsn" in data);
  // SIGSTOP may suspend the startup process while it holds a lock that every query needs.
  const isResponsive = () =>
    Promise.race([hasReached(lagging, "pg_last_wal_replay_lsn").then(() => true), sleep(500, false)]);
  const replayBriefly = async () => {
    process.kill(startup, "SIGCONT");
    await sleep(1);
    process.kill(startup, "SIGSTOP");
    return hasVoted() && (await isResponsive());
  };
  await waitFor("a vote before the end of replay", HEAL_MS, replayBriefly, 50);
  return { victim, current, lagging, startup };
}
