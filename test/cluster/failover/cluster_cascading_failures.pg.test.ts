import { describe, expect, test } from "vitest";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { wallMs } from "../../../src/local_cluster/waiting.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import type { Load } from "../harness/load.js";
import type { LogEntry } from "../harness/log_reader.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const SETTLED_IN_MS = 300;
const KILLS_IN_A_ROW = 5;

describe("a second failure before recovery from the first", () => {
  const shared = sharedCluster();

  test("recovers when the new leader's postmaster is killed while the old leader is rejoining", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const first = await cluster.leader();
    await killAndWaitForCommits(cluster, load, first);
    const second = await cluster.untilLeader();
    await cluster.killPostmaster(second);
    await load.stopAndVerify();
  });

  test("replaces a killed new leader or reports it as missing, and recovers once it is restarted", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const first = await cluster.leader();
    await killAndWaitForCommits(cluster, load, first);
    const second = await cluster.untilLeader();
    await cluster.killNode(second);
    await cluster.untilStatus(
      `a leader other than ${second}, or ${second} to be reported as missing`,
      ({ leader, established, blocked }) =>
        (leader !== null && leader !== second && established) || (blocked?.missing.includes(second) ?? false),
    );
    cluster.start(second);
    await load.stopAndVerify();
  });

  test("reports two killed nodes as missing, and elects a leader once one of them is restarted", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const first = await cluster.leader();
    const [second = "", survivor = ""] = cluster.others(first);
    await cluster.killNodes([first, second]);
    await cluster.untilStatus(
      "the missing nodes to be reported",
      ({ leader, blocked }) =>
        leader === null && blocked !== null && [first, second].every((id) => blocked.missing.includes(id)),
    );
    expect((await quorate(["status", "-c", cluster.home.config])).code).toBe(2);
    expect(cluster.postgresOf(survivor).length).toBeGreaterThan(0);
    cluster.start(second);
    await cluster.untilLeader([first]);
    await load.expectProgress();
    cluster.start(first);
    await load.stopAndVerify();
  });

  test("recovers when a frozen follower sidecar resumes during another node's election", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const { leader, term } = await cluster.untilHealthy();
    const [frozenNode = ""] = cluster.others(leader);
    const sidecar = cluster.sidecarOf(frozenNode);
    sendSignal(sidecar, "SIGSTOP");
    await cluster.killPostmaster(leader);
    const isRecruitment = ({ node, mark, data }: LogEntry) =>
      node !== frozenNode && mark === "recruiting" && Number(data.term) > (term ?? 0);
    await waitFor("an election", HEAL_MS, () => cluster.logs().some(isRecruitment), 2);
    sendSignal(sidecar, "SIGCONT");
    await load.stopAndVerify();
  });

  test("elects one leader when both followers suspect the leader at the same time", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const { leader: victim, term } = await cluster.untilHealthy();
    const coordinators = cluster.others(victim).map((id) => cluster.sidecarOf(id));
    for (const sidecar of coordinators) sendSignal(sidecar, "SIGSTOP");
    await cluster.killPostmaster(victim);
    for (const sidecar of coordinators) sendSignal(sidecar, "SIGCONT");
    await cluster.untilLeaderAfter(term);
    await load.stopAndVerify();
  });

  test("recovers when five consecutive leaders lose their postmaster as soon as they are established", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    for (let kill = 0; kill < KILLS_IN_A_ROW; kill++) {
      const { leader, term } = await cluster.untilStatus(
        "an established leader",
        (status) => status.leader !== null && status.established,
      );
      if (leader === null || term === null)
        throw new Error("status has no leader or term although a leader is established");
      await cluster.killPostmaster(leader);
      await cluster.untilLeaderAfter(term);
    }
    await load.stopAndVerify();
  });

  test("recovers when all three nodes are killed and restarted in reverse order", async () => {
    const cluster = shared();
    const load = await loadOn(cluster, "saturating");
    const { system_identifier } = await cluster.untilHealthy();
    await cluster.killNodes(cluster.ids);
    for (const id of [...cluster.ids].reverse()) cluster.start(id);
    await load.stopAndVerify();
    expect((await cluster.untilHealthy()).system_identifier).toBe(system_identifier);
  });
});

/** Kills the victim's postmaster and waits until clients have committed on another leader for a while. */
async function killAndWaitForCommits(cluster: TestCluster, load: Load, victim: string): Promise<void> {
  const killedAt = wallMs();
  await cluster.killPostmaster(victim);
  const ackedAt = await load.ackedSince(killedAt);
  await waitFor("the new leader to serve clients for a while", HEAL_MS, () => wallMs() >= ackedAt + SETTLED_IN_MS, 5);
}
