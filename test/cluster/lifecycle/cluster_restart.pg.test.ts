import { describe, expect, test } from "vitest";
import { changeMembership } from "../features/membership/harness/membership_request.js";
import { HEAL_MS, type TestCluster } from "../harness/cluster.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

describe("a sidecar restarts while PostgreSQL keeps running", () => {
  const shared = sharedCluster({ detect: "10s" });

  test("a rolling restart with SIGTERM under load causes no election, client error or PostgreSQL restart", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const load = await loadOn(cluster);
    const before = postmasters(cluster);
    // Initially the clients search for the leader and the followers refuse them. Do not count those errors.
    await load.untilAllConnected();
    const countErrors = () => load.ledger.get("refused").length + load.ledger.get("unknown").length;
    const errorsBefore = countErrors();
    for (const id of [...cluster.others(leader), leader]) {
      expect(await cluster.stopSidecar(id)).toBe("exit code 0");
      expect(postmasters(cluster)).toEqual(before);
      // Even after the failure detection timeout, the followers still report this leader and why it is unresponsive.
      if (id === leader)
        await cluster.untilStatus(
          "the leader's sidecar to be reported as unresponsive",
          ({ leader: reportedLeader, nodes }) => {
            const node = nodes.find((n) => n.id === id);
            return reportedLeader === id && (node?.seen_age_ms ?? 0) > 11_000 && node?.why_not != null;
          },
        );
      await load.expectProgress();
      cluster.start(id);
      await cluster.untilHealthy();
    }
    await load.stopAndVerify();
    expect(postmasters(cluster)).toEqual(before);
    const after = await cluster.untilHealthy();
    expect([after.leader, after.term]).toEqual([leader, term]);
    expect(countErrors()).toBe(errorsBefore);
    for (const id of cluster.ids) expect(cluster.logEvents(id, "adopted").length, id).toBe(1);
  });
});

describe("a killed sidecar restarts while PostgreSQL keeps running", () => {
  // A killed sidecar cannot request a lease extension, so it must restart within its lease, even on a busy machine.
  const shared = sharedCluster({ detect: "20s" });

  test("reattaches in the same term after a kill in either role, also after a ruleset change", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.untilHealthy();
    const load = await loadOn(cluster);
    const [follower = "", other = ""] = cluster.others(leader);
    const before = postmasters(cluster);
    await load.untilAllConnected();
    const countErrors = () => load.ledger.get("refused").length + load.ledger.get("unknown").length;
    const errorsBefore = countErrors();
    const expectReattach = async (id: string, stopSidecar: () => Promise<unknown>) => {
      const reattachCount = cluster.logEvents(id, "adopted").length;
      await stopSidecar();
      cluster.start(id);
      await waitFor(`${id} to reattach`, HEAL_MS, () => cluster.logEvents(id, "adopted").length > reattachCount);
      const after = await cluster.untilHealthy();
      expect([after.leader, after.term]).toEqual([leader, term]);
      expect(postmasters(cluster)).toEqual(before);
      await load.expectProgress();
    };
    for (const id of [follower, leader]) await expectReattach(id, () => cluster.killSidecar(id));
    // The rulesets in the WAL do not show whether the leader has stopped enforcing the old one. Its restart record
    // does.
    expect(await changeMembership(cluster, "remove", other)).toMatchObject({ code: 0, ok: true });
    await expectReattach(leader, () => cluster.stopSidecar(leader));
    expect(await changeMembership(cluster, "join", other)).toMatchObject({ code: 0, ok: true });
    await expectReattach(leader, () => cluster.killSidecar(leader));
    await load.stopAndVerify();
    expect(countErrors()).toBe(errorsBefore);
    expect((await cluster.untilHealthy()).ruleset?.cohort).toEqual([...cluster.ids]);
  });
});

describe("a sidecar and its failsafe process are down for too long", () => {
  const shared = sharedCluster();

  test("the watchdog of a killed or frozen sidecar fences PostgreSQL, and the other nodes elect a leader", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const killed = await cluster.leader();
    await cluster.killSidecarAndFailsafe(killed);
    await waitFor(
      "the watchdog of the killed sidecar to fence PostgreSQL",
      HEAL_MS,
      () => cluster.postgresOf(killed).length === 0,
    );
    await cluster.untilLeader([killed]);
    cluster.start(killed);
    const { leader: frozen } = await cluster.untilHealthy();
    const before = postmasters(cluster)[frozen];
    const thaw = cluster.freezeSidecarAndFailsafe(frozen);
    await waitFor(
      "the watchdog of the frozen sidecar to fence PostgreSQL",
      HEAL_MS,
      () => cluster.postgresOf(frozen).length === 0,
    );
    await cluster.untilLeader([frozen]);
    thaw();
    await load.stopAndVerify();
    expect(postmasters(cluster)[frozen]).not.toBe(before);
  });

  test("does not reattach if its PostgreSQL died and another leader was elected in the meantime", async () => {
    const cluster = shared();
    const { leader } = await cluster.untilHealthy();
    const load = await loadOn(cluster);
    const reattachCount = cluster.logEvents(leader, "adopted").length;
    await cluster.stopSidecar(leader);
    await cluster.killPostmaster(leader);
    await cluster.untilLeader([leader]);
    await load.expectProgress();
    cluster.start(leader);
    await load.stopAndVerify();
    expect(cluster.logEvents(leader, "adopted").length).toBe(reattachCount);
  });
});

/** Returns the postmaster PID of each node. */
function postmasters(cluster: TestCluster): Record<string, number | undefined> {
  return Object.fromEntries(cluster.ids.map((id) => [id, cluster.postgresOf(id)[0]?.pid]));
}
