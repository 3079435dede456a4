import { describe, expect, test } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { HOST } from "../../../src/local_cluster/plan.js";
import { isStillRunning, type ProcEntry, readEntry, sendSignal } from "../../../src/local_cluster/proc_files.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import type { Load } from "../harness/load.js";
import { killOne } from "../harness/processes.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor, waitForValue } from "../harness/waiting.js";

/** A commit that has only just begun to wait may have its acknowledgement on the way. */
const WAITING = `select from pg_stat_activity
  where wait_event = 'SyncRep' and backend_type = 'client backend' and query_start < now() - interval '300 ms'`;

describe("no client reads undecided rows after a leader dies with commits waiting for a quorum", () => {
  // The leader must keep its lease until the test has seen the waiting commits.
  // Without truncation, the old leader starts PostgreSQL and replays those rows.
  const shared = sharedCluster({ detect: "4s", sections: { rejoin: { truncate: false } } });

  test("rows that only the old leader has are discarded unread when it reclones", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const victim = await cluster.leader();
    const followers = cluster.others(victim);
    await freezeWithWaitingCommits(load, victim, processesOf(cluster, followers), cluster.processesOf(victim));
    await cluster.killNodes(cluster.ids);
    const waiting = await unknownOutcomes(load);
    for (const id of followers) cluster.start(id);
    const leader = await cluster.untilLeader([victim]);
    await load.expectProgress();
    expect(waiting.filter((n) => load.readers.observed.has(n))).toEqual([]);
    // Restart the old leader, whose WAL contains the rows, while readers try to connect.
    cluster.start(victim);
    await load.stopAndVerify();
    const kept = await cluster.queryValue(
      leader,
      `select count(*) from public.demo_ledger where n in (${waiting.join(", ")})`,
    );
    expect(kept).toBe("0");
    expect(waiting.filter((n) => load.readers.observed.has(n))).toEqual([]);
  });

  test("an old leader restarted alone rejects clients until the other nodes have decided on its rows", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const victim = await cluster.leader();
    const followers = cluster.others(victim);
    await freezeWithWaitingCommits(load, victim, processesOf(cluster, followers), cluster.processesOf(victim));
    await cluster.killNodes(cluster.ids);
    const waiting = await unknownOutcomes(load);
    const readsBefore = load.readers.reads(victim);
    cluster.start(victim);
    await waitUntilReportedMissing(cluster, victim, followers);
    expect(load.readers.reads(victim)).toBe(readsBefore);
    expect(waiting.filter((n) => load.readers.observed.has(n))).toEqual([]);
    for (const id of followers) cluster.start(id);
    await load.stopAndVerify();
  });

  test("the old leader also rejects clients if only its postmaster died and was restarted", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const victim = await cluster.leader();
    const followers = cluster.others(victim);
    const before = cluster.postgresOf(victim);
    const [postmaster] = before;
    if (postmaster === undefined) throw new Error(`PostgreSQL is not running on ${victim}`);
    await freezeWithWaitingCommits(load, victim, processesOf(cluster, followers), [postmaster]);
    await killOne(postmaster);
    await cluster.killNodes(followers);
    await unknownOutcomes(load);
    await waitFor(
      "PostgreSQL to restart",
      HEAL_MS,
      () => !before.some(isStillRunning) && cluster.postgresOf(victim).length > 0,
    );
    await waitUntilReportedMissing(cluster, victim, followers);
    await expect(cluster.queryValue(victim, "select 1")).rejects.toThrow();
    for (const id of followers) cluster.start(id);
    await load.stopAndVerify();
  });

  test("with both walreceivers frozen at the crash, the WAL that they received decides the outcome", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const victim = await cluster.leader();
    const receivers: ProcEntry[] = [];
    for (const id of cluster.others(victim)) receivers.push(await walreceiverOf(cluster, id));
    await freezeWithWaitingCommits(load, victim, receivers, cluster.processesOf(victim));
    await cluster.killNode(victim);
    for (const receiver of receivers) sendSignal(receiver, "SIGCONT");
    await cluster.untilLeader([victim]);
    await load.expectProgress();
    cluster.start(victim);
    await load.stopAndVerify();
  });
});

/** Waits until PostgreSQL runs on the remaining node and status reports the given nodes as missing. */
async function waitUntilReportedMissing(
  cluster: TestCluster,
  survivor: string,
  missing: readonly string[],
): Promise<void> {
  await cluster.untilStatus("the missing nodes to be reported", ({ blocked, nodes }) => {
    const alone = nodes.find(({ id }) => id === survivor);
    return alone?.postgres === "running" && missing.every((id) => blocked?.missing.includes(id));
  });
}

/**
 * Freezes processes of the followers, and then processes of the leader once a commit waits. The leader's lease is
 * expiring in between. Listing processes and connecting can take longer than that on a busy host, so both come first.
 */
async function freezeWithWaitingCommits(
  load: Load,
  leader: string,
  ofFollowers: readonly ProcEntry[],
  ofLeader: readonly ProcEntry[],
): Promise<void> {
  const session = await connect({ host: HOST, port: load.cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  try {
    await load.untilAllConnected();
    for (const entry of ofFollowers) sendSignal(entry, "SIGSTOP");
    await waitFor("commits to wait", HEAL_MS, async () => (await session.query(WAITING)).rowCount !== 0);
    for (const entry of ofLeader) sendSignal(entry, "SIGSTOP");
  } finally {
    disconnect(session);
  }
  expect(load.ledger.get("acked").length).toBeGreaterThan(0);
}

function processesOf(cluster: TestCluster, ids: readonly string[]): readonly ProcEntry[] {
  return ids.flatMap((id) => cluster.processesOf(id));
}

/** Returns the rows whose clients were disconnected. They include all commits that were waiting. */
async function unknownOutcomes(load: Load): Promise<readonly number[]> {
  return waitForValue("the clients to be disconnected", HEAL_MS, () => {
    const unknown = load.ledger.get("unknown");
    return unknown.length > 0 ? [...unknown] : null;
  });
}

async function walreceiverOf(cluster: TestCluster, id: string): Promise<ProcEntry> {
  const pid = await cluster.queryValue(id, "select pid from pg_stat_wal_receiver where status = 'streaming'");
  const entry = pid === null ? null : readEntry(Number(pid));
  if (entry === null) throw new Error(`${id} has no walreceiver`);
  return entry;
}
