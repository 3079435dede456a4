import { describe, expect, it } from "vitest";
import { leaseTimings } from "../../../../src/core/lease_bounds.js";
import { buildWatchdogUpdate, type WatchdogUpdate } from "../../../../src/core/sidecar_restart/restart_record.js";
import { Script } from "../../../traces/script.js";
import { ScriptedCluster } from "../../../traces/scripted_cluster.js";

/** The initial time of a script's clock. */
const START_MS = new ScriptedCluster().clock.nowMs;
const DETECT_MS = 3000;

function startCluster(more: readonly string[]): {
  readonly script: Script;
  readonly watchdogUpdate: (node?: string) => WatchdogUpdate;
} {
  const world = new ScriptedCluster();
  const script = new Script(world);
  script.run(["cluster n1 n2 n3 leases", "start n1 n2 n3", "advance 3000", ...more].join("\n"));
  const watchdogUpdate = (node = "n1") => {
    const { loop } = world.machine(node);
    if (loop === null) throw new Error(`${node} is down`);
    return buildWatchdogUpdate(loop.state, world.clock.nowMs);
  };
  return { script, watchdogUpdate };
}

describe("the fencing watchdog update", () => {
  it("of a leader contains its lease, its term and the last decided ruleset number", () => {
    const { script, watchdogUpdate } = startCluster([]);
    const { allowanceMs, graceMs, left } = watchdogUpdate();
    // The grace period must fit into the time reserved for fencing, because others may elect once the lease expires.
    expect(graceMs).toBeLessThanOrEqual(leaseTimings(DETECT_MS).leaseFenceMs / 2);
    expect(left).toEqual({
      term: 2n,
      untilMs: START_MS + 3000 + (allowanceMs ?? 0),
      settled: { term: 2n, subterm: 0 },
      primary: expect.objectContaining({ syncStandbyNames: 'ANY 1 ("n2@2", "n3@2")', invited: [] }),
    });
    expect(allowanceMs).toBeGreaterThan(0);
    expect(allowanceMs).toBeLessThan(3000);
    script.run("change n1 c1 at_least 2 {n1 n2 n3}\nadvance 500");
    expect(watchdogUpdate().left?.settled).toEqual({ term: 2n, subterm: 1 });
  });

  it("of a follower has a grace period for a suspended sidecar to resume", () => {
    const { watchdogUpdate } = startCluster([]);
    expect(watchdogUpdate("n2")).toMatchObject({ graceMs: 500, left: null });
  });

  it("of a reattached leader that has since lost its term equals that of a follower", () => {
    const { script, watchdogUpdate } = startCluster([
      "cut n2->n1",
      "cut n3->n1",
      "sidecar-dies n1",
      "start n1",
      "advance 10",
    ]);
    expect(watchdogUpdate().left?.term).toBe(2n);
    expect(watchdogUpdate().allowanceMs).toBeLessThan(3000);
    script.run("advance 18000\nheal\nadvance 9000");
    expect(watchdogUpdate("n1").left).toBe(null);
    expect(watchdogUpdate("n1").allowanceMs).toBe(4 * DETECT_MS);
  });

  it("of a leader whose postmaster has died allows no more time until its backends are fenced", () => {
    const { script, watchdogUpdate } = startCluster([
      "hold pg n1 emergency_fence",
      "hold pg n1 revoke",
      "kill-postgres n1",
    ]);
    expect(watchdogUpdate()).toEqual({ allowanceMs: null, graceMs: 0, onExpiry: "fence", left: null, plan: null });
    script.run("release");
    expect(watchdogUpdate().allowanceMs).toBeGreaterThan(0);
  });

  it("of a leader that stepped down allows no more time until PostgreSQL is fenced", () => {
    const { script, watchdogUpdate } = startCluster([
      ...["hold pg n1 emergency_fence", "hold pg n1 revoke"],
      // Prevent the followers from receiving the remaining WAL first.
      ...["hold wal n1->n2", "hold wal n1->n3", "settle", "names n1", "write n1 x"],
    ]);
    expect(watchdogUpdate()).toEqual({ allowanceMs: null, graceMs: 0, onExpiry: "fence", left: null, plan: null });
    script.run("release");
    expect(watchdogUpdate().allowanceMs).toBeGreaterThan(0);
  });
});
