import { describe, expect, test } from "vitest";
import { sendSignal } from "../../src/local_cluster/proc_files.js";
import { HEAL_MS, type TestCluster } from "./cluster/cluster.js";
import { order } from "./cluster/cohort_order.js";
import { loadOn, sharedCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

describe("a sidecar restarts while PostgreSQL keeps running", () => {
  // A killed sidecar cannot request a lease extension, so it must restart within its lease, even on a busy machine.
  const shared = sharedCluster({ detect: "10s" });

  test("a rolling restart with SIGTERM under load causes no election, client error or PostgreSQL restart", {
    tags: ["gate"],
  }, async () => {
    const cluster = shared();
    const { leader, term } = await cluster.healed();
    const load = await loadOn(cluster);
    const before = postmasters(cluster);
    // Initially the clients search for the leader and the followers refuse them. Do not count those errors.
    const troubles = () => load.ledger.get("refused").length + load.ledger.get("unknown").length;
    const troubled = troubles();
    for (const id of [...cluster.others(leader), leader]) {
      expect(await cluster.stopSidecar(id)).toBe("exit code 0");
      expect(postmasters(cluster)).toEqual(before);
      // Even after the failure detection timeout, the followers still report this leader and why it is unresponsive.
      if (id === leader)
        await cluster.untilStatus("the leader's sidecar to be reported as unresponsive", ({ leader: named, nodes }) => {
          const node = nodes.find((n) => n.id === id);
          return named === id && (node?.seen_age_ms ?? 0) > 11_000 && node?.why_not != null;
        });
      await load.goesOn();
      cluster.start(id);
      await cluster.healed();
    }
    await load.settle();
    expect(postmasters(cluster)).toEqual(before);
    const after = await cluster.healed();
    expect([after.leader, after.term]).toEqual([leader, term]);
    expect(troubles()).toBe(troubled);
    for (const id of cluster.ids) expect(cluster.marks(id, "adopted").length, id).toBe(1);
  });

  test("reattaches in the same term after a kill in either role, also after a ruleset change", async () => {
    const cluster = shared();
    const { leader, term } = await cluster.healed();
    const load = await loadOn(cluster);
    const [follower = "", other = ""] = cluster.others(leader);
    const before = postmasters(cluster);
    const troubles = () => load.ledger.get("refused").length + load.ledger.get("unknown").length;
    const troubled = troubles();
    const goesOn = async (id: string, end: () => Promise<unknown>) => {
      const adopted = cluster.marks(id, "adopted").length;
      await end();
      cluster.start(id);
      await waitFor(`${id} to reattach`, HEAL_MS, () => cluster.marks(id, "adopted").length > adopted);
      const after = await cluster.healed();
      expect([after.leader, after.term]).toEqual([leader, term]);
      expect(postmasters(cluster)).toEqual(before);
      await load.goesOn();
    };
    for (const id of [follower, leader]) await goesOn(id, () => cluster.killSidecar(id));
    // The rulesets in the WAL do not show whether the leader has stopped enforcing the old one. Its restart record
    // does.
    expect(await order(cluster, "remove", other)).toMatchObject({ code: 0, ok: true });
    await goesOn(leader, () => cluster.stopSidecar(leader));
    expect(await order(cluster, "join", other)).toMatchObject({ code: 0, ok: true });
    await goesOn(leader, () => cluster.killSidecar(leader));
    await load.settle();
    expect(troubles()).toBe(troubled);
    expect((await cluster.healed()).ruleset?.cohort).toEqual([...cluster.ids]);
  });
});

describe("a sidecar is down for too long", () => {
  const shared = sharedCluster();

  test("the watchdog of a killed or frozen sidecar fences PostgreSQL, and the other nodes elect a leader", async () => {
    const cluster = shared();
    const load = await loadOn(cluster);
    const killed = await cluster.leader();
    await cluster.killSidecar(killed);
    await waitFor(
      "the watchdog of the killed sidecar to fence PostgreSQL",
      HEAL_MS,
      () => cluster.postgresOf(killed).length === 0,
    );
    await cluster.untilLed([killed]);
    cluster.start(killed);
    const { leader: frozen } = await cluster.healed();
    const before = postmasters(cluster)[frozen];
    const sidecar = cluster.sidecarOf(frozen);
    sendSignal(sidecar, "SIGSTOP");
    await waitFor(
      "the watchdog of the frozen sidecar to fence PostgreSQL",
      HEAL_MS,
      () => cluster.postgresOf(frozen).length === 0,
    );
    await cluster.untilLed([frozen]);
    sendSignal(sidecar, "SIGCONT");
    await load.settle();
    expect(postmasters(cluster)[frozen]).not.toBe(before);
  });

  test("does not reattach if its PostgreSQL died and another leader was elected in the meantime", async () => {
    const cluster = shared();
    const { leader } = await cluster.healed();
    const load = await loadOn(cluster);
    const adopted = cluster.marks(leader, "adopted").length;
    await cluster.stopSidecar(leader);
    await cluster.killPostmaster(leader);
    await cluster.untilLed([leader]);
    await load.goesOn();
    cluster.start(leader);
    await load.settle();
    expect(cluster.marks(leader, "adopted").length).toBe(adopted);
  });
});

/** Returns the postmaster PID of each node. */
function postmasters(cluster: TestCluster): Record<string, number | undefined> {
  return Object.fromEntries(cluster.ids.map((id) => [id, cluster.postgresOf(id)[0]?.pid]));
}
