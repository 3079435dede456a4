import { describe, expect, test } from "vitest";
import { isHealthy, parseByteSize, passingChecks } from "../../../../src/sidecar/http/health.js";
import type { View } from "../../../../src/sidecar/http/view.js";
import { CLUSTER, detachedStandby, follower, leader, row, STATUS } from "./fake_view.js";

function ok(url: string, view: View): boolean {
  const [path = "", search = ""] = url.split("?");
  return isHealthy(path, new URLSearchParams(search), view);
}

/** Returns the endpoints that respond with 200. */
function endpoints(view: View): string {
  const all = ["/", "/primary", "/read-write", "/master", "/leader", "/standby-leader", "/replica", "/read-only"];
  const more = ["/health", "/liveness", "/readiness", "/quorum", "/sync", "/async", "/read-only-quorum"];
  return [...all, ...more].filter((path) => ok(path, view)).join(" ");
}

describe("health endpoints", () => {
  test("of an established leader that accepts clients", () => {
    expect(endpoints(leader())).toBe(
      "/ /primary /read-write /master /leader /read-only /health /liveness /readiness /read-only-quorum",
    );
  });

  test("of a streaming follower", () => {
    expect(endpoints(follower())).toBe(
      "/replica /read-only /health /liveness /readiness /quorum /sync /read-only-quorum",
    );
  });

  test("of a standby without a leader, which still serves stale reads", () => {
    expect(endpoints(detachedStandby())).toBe("/replica /read-only /health /liveness /async");
  });

  test.each<[string, View, string]>([
    ["a leader that rejects clients", leader({ clientAccessOpen: false }), "/leader /health /liveness"],
    ["a leader that is not established or is stopping", leader({ leads: false }), "/health /liveness"],
    ["a leader whose PostgreSQL is unresponsive", leader({ alive: false }), "/leader /liveness"],
    ["a follower that rejects clients", follower({ clientAccessOpen: false }), "/health /liveness"],
    ["a follower whose PostgreSQL is unresponsive", follower({ alive: false }), "/liveness"],
    // Its PostgreSQL may still be a primary that is about to be fenced.
    ["a former leader that does not follow yet", follower({ standby: false }), "/health /liveness"],
  ])("of %s", (_what, view, expected) => {
    expect(endpoints(view)).toBe(expected);
  });

  test("the noloadbalance label excludes a follower from reads, and does not affect a leader", () => {
    const labelled = ({ local }: View, noloadbalance: string) => ({
      status: { ...local.status, facts: { ...local.status.facts, labels: { noloadbalance } } },
    });
    for (const yes of ["true", "True", "yes", "on", "1"])
      expect(endpoints(follower(labelled(follower(), yes)))).toBe("/health /liveness /readiness");
    expect(endpoints(follower(labelled(follower(), "false")))).toBe(endpoints(follower()));
    expect(endpoints(leader(labelled(leader(), "true")))).toBe(endpoints(leader()));
  });

  test("are matched by substring of the path, as in Patroni", () => {
    expect(ok("/replica/", follower())).toBe(true);
    expect(ok("/pg/primary", leader())).toBe(true);
    expect(ok("/nonsense", leader())).toBe(false);
    expect(ok("//", leader())).toBe(false);
  });

  test("?lag= limits replay lag, and is ignored if invalid, as in Patroni", () => {
    expect(ok("/replica?lag=512", follower())).toBe(true);
    expect(ok("/replica?lag=511", follower())).toBe(false);
    expect(ok("/replica?lag=1kB", follower())).toBe(true);
    for (const unreadable of ["much", "", "10 lightyears"])
      expect(ok(`/replica?lag=${unreadable}`, follower())).toBe(true);
  });

  test("without a leader, ?lag= needs a recent measurement within the limit", () => {
    const passing = (recentLagBytes: number | null) =>
      ["/replica", "/replica?lag=1kB", "/read-only?lag=1kB", "/async?lag=1kB"].filter((url) =>
        ok(url, { ...detachedStandby(), recentLagBytes }),
      );
    expect(passing(1024)).toHaveLength(4);
    expect([passing(1025), passing(null)]).toEqual([["/replica"], ["/replica"]]);
    expect(ok("/replica?lag=511", { ...follower(), recentLagBytes: 0 })).toBe(false);
  });

  test("?durable requires durable reads on a standby, and combines with ?lag=", () => {
    const view = follower();
    const durable = { ...view, local: { ...view.local, status: { ...view.local.status, durableReads: true } } };
    for (const path of ["/replica?durable", "/read-only?durable=true", "/sync?durable"])
      expect([path, ok(path, durable), ok(path, view)]).toEqual([path, true, false]);
    expect(ok("/replica?durable=false", view)).toBe(true);
    expect([512, 511].map((lag) => ok(`/replica?durable&lag=${lag}`, durable))).toEqual([true, false]);
    expect([ok("/read-only?durable", leader()), ok("/replica?durable", leader())]).toEqual([true, false]);
  });

  test("/readiness has its own lag limit, for replayed or written WAL", () => {
    const behind = (replayed: string) =>
      follower(
        {},
        { nodes: [row("n1", { flush_lsn: "0/5000000" }), row("n2", { flush_lsn: "0/5000000", replay_lsn: replayed })] },
      );
    expect(ok("/readiness", behind("0/4F00000"))).toBe(true);
    expect(ok("/readiness", behind("0/4EFFFFF"))).toBe(false);
    expect(ok("/readiness?mode=write", behind("0/4EFFFFF"))).toBe(true);
    expect(ok("/readiness?lag=16MB", behind("0/4EFFFFF"))).toBe(true);
  });

  test("/readiness?member=true also requires a vote in every ruleset in effect, and an established leader", () => {
    const ready = (view: View) => ok("/readiness?member=true", view);
    expect([leader(), follower()].map(ready)).toEqual([true, true]);
    const wiped = follower({}, { nodes: [row("n1"), row("n2", { voter: false })] });
    const ruleset = CLUSTER.ruleset as NonNullable<typeof CLUSTER.ruleset>;
    const joining = follower({}, { ruleset: { ...ruleset, also: [{ ...ruleset, cohort: ["n1", "n3"] }] } });
    const notReady = [wiped, joining, follower({}, { established: false })];
    expect(notReady.map(ready)).toEqual([false, false, false]);
    expect(notReady.map((view) => ok("/readiness?member=false", view))).toEqual([true, true, true]);
    expect(ok("/readiness?member=True", wiped)).toBe(false);
    expect([detachedStandby(), follower({ alive: false }), leader({ leads: false })].some(ready)).toBe(false);
  });

  test("without its sidecar, only a primary stays a ready member, and no node passes /liveness", () => {
    const urls = ["/readiness?member=true", "/liveness"];
    const kept = (view: View) => passingChecks(urls, view).filter((url) => urls.includes(url));
    expect([leader(), follower()].map(kept)).toEqual([["/readiness?member=true"], []]);
  });

  test("/readiness?member=true passes on a witness that streams within the lag limit", () => {
    const witness = (streaming: boolean, flushed: string) =>
      follower(
        { standby: false, clientAccessOpen: false, status: { ...STATUS, streaming, witness: { from: 0n } } },
        { nodes: [row("n1", { flush_lsn: "0/5000000" }), row("n2", { flush_lsn: flushed, replay_lsn: null })] },
      );
    expect(ok("/readiness?member=true", witness(true, "0/5000000"))).toBe(true);
    expect(ok("/readiness?member=true", witness(false, "0/5000000"))).toBe(false);
    expect(ok("/readiness?member=true", witness(true, "0/4800000"))).toBe(false);
    expect(ok("/readiness?member=true&lag=16MB", witness(true, "0/4800000"))).toBe(true);
    expect(ok("/readiness", witness(true, "0/5000000"))).toBe(false);
  });

  test("?replication_state= and ?tag_NAME= apply to followers, but not to /primary", () => {
    expect(ok("/replica?replication_state=streaming", follower())).toBe(true);
    expect(ok("/replica?replication_state=streaming", detachedStandby())).toBe(false);
    expect(ok("/replica?tag_zone=a", follower())).toBe(true);
    expect(ok("/replica?tag_zone=b", follower())).toBe(false);
    expect(ok("/read-only?tag_rack=1", leader())).toBe(false);
    expect(ok("/primary?tag_zone=b", leader())).toBe(true);
  });

  test("sizes are parsed with PostgreSQL units", () => {
    expect(["0", "1kB", "2 MB", "1GB", "1B", "x", "", "-1", "1PB"].map(parseByteSize)).toEqual([
      ...[0, 1024, 2 * 1024 * 1024, 1024 ** 3, 1, null, null, null, null],
    ]);
  });
});
