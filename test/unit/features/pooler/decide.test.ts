import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { lookUp } from "../../../../src/core/lookup.js";
import type { Route } from "../../../../src/core/view/route.js";
import {
  handleRoutingEvent,
  initialRoutingState,
  nodesToProbe,
  pendingPauseRequest,
  type RoutingEvent,
  type RoutingState,
  replacedLeaders,
  routesToReplacedSide,
  withNodes,
} from "../../../../src/features/pooler/decide.js";

const HOLD_MS = 60_000;
const NODES = { n1: { host: "10.0.0.1" }, n2: { host: "10.0.0.2" } };

const routeEvent = (
  node: string,
  state: Route["state"],
  term: bigint,
  askedMs: number | null = null,
): RoutingEvent => ({
  kind: "route",
  node,
  route: { state, term, askedMs, port: 5432 },
});

/** Applies the events in order, one per second. */
function stateAfter(...events: readonly RoutingEvent[]): RoutingState {
  return events.reduce<RoutingState>(
    (routing, event, i) => handleRoutingEvent(routing, event, 1_000 * i, HOLD_MS),
    initialRoutingState(NODES),
  );
}

describe("client routing", () => {
  it("prefers the leader after a forced promotion to a replaced leader with a higher term", () => {
    const serves = (node: string, term: bigint, forceRemoved: number): RoutingEvent => ({
      kind: "route",
      node,
      route: { state: "serves", term, askedMs: null, port: 5432, forceRemoved },
    });
    const [replaced, promoted] = [serves("n1", 9n, 0), serves("n2", 5n, 2)];
    const routed = { leader: { node: "n2" }, pausedSinceMs: null };
    expect(stateAfter(replaced, promoted)).toMatchObject(routed);
    expect(stateAfter(promoted, replaced)).toMatchObject(routed);
    expect(stateAfter(promoted, replaced, { kind: "lost", node: "n2" })).toMatchObject(routed);
    expect(stateAfter(serves("n2", 5n, 2), routeEvent("n1", "serves", 6n))).toMatchObject({ leader: { node: "n1" } });
  });

  it("pauses clients from the leader's step-down notice until the next leader accepts clients", () => {
    const leads = [routeEvent("n1", "serves", 2n), routeEvent("n2", "reads", 2n)];
    expect(stateAfter(...leads)).toMatchObject({
      leader: { node: "n1", host: "10.0.0.1", port: 5432 },
      pausedSinceMs: null,
    });
    const leaves = [...leads, routeEvent("n1", "leaves", 2n, 77)];
    expect(stateAfter(...leaves)).toMatchObject({ leader: { node: "n1" }, pausedSinceMs: 2_000 });
    expect(pendingPauseRequest(stateAfter(...leaves))).toEqual({ node: "n1", askedMs: 77 });
    const closed = [...leaves, routeEvent("n1", "closed", 0n), routeEvent("n2", "closed", 0n)];
    expect(stateAfter(...closed)).toMatchObject({ leader: { node: "n1" }, pausedSinceMs: 2_000 });
    expect(stateAfter(...closed, routeEvent("n2", "serves", 3n))).toMatchObject({
      leader: { node: "n2" },
      pausedSinceMs: null,
    });
  });

  it("resumes on the same leader if it does not step down", () => {
    const stays = stateAfter(
      routeEvent("n1", "serves", 2n),
      routeEvent("n1", "leaves", 2n, 77),
      routeEvent("n1", "serves", 2n),
    );
    expect([stays.leader?.node, stays.pausedSinceMs, pendingPauseRequest(stays)]).toEqual(["n1", null, null]);
  });

  it("never routes to a deposed leader that still reports itself as leader", () => {
    const late = stateAfter(
      routeEvent("n1", "serves", 2n),
      routeEvent("n2", "serves", 3n),
      routeEvent("n1", "serves", 2n),
    );
    expect(late).toMatchObject({ leader: { node: "n2", term: 3n }, pausedSinceMs: null });
  });

  it("does not pause during a restart of the leader's sidecar while its PostgreSQL responds", () => {
    const lost = [routeEvent("n1", "serves", 2n), { kind: "lost", node: "n1" }] as const;
    expect(stateAfter(...lost).pausedSinceMs).toBe(null);
    expect(nodesToProbe(stateAfter(...lost))).toEqual([{ node: "n1", host: "10.0.0.1", port: 5432 }]);
    const answers = { kind: "probed", node: "n1", answers: true } as const;
    expect(stateAfter(...lost, answers).pausedSinceMs).toBe(null);
    expect(stateAfter(...lost, answers, { ...answers, answers: false }).pausedSinceMs).toBe(3_000);
  });

  it("stays paused if the leader last reported stepping down, even if its PostgreSQL responds", () => {
    const lost = [
      routeEvent("n1", "serves", 2n),
      routeEvent("n1", "leaves", 2n),
      { kind: "lost", node: "n1" },
    ] as const;
    expect(stateAfter(...lost, { kind: "probed", node: "n1", answers: true }).pausedSinceMs).toBe(1_000);
  });

  it("does not pause before any leader has reported, since it may only be unreachable from the agent", () => {
    expect(stateAfter(routeEvent("n2", "reads", 2n), { kind: "lost", node: "n1" })).toMatchObject({
      leader: null,
      pausedSinceMs: null,
    });
  });

  it("routes to the leader of a cluster that was bootstrapped again with lower terms", () => {
    const before = [routeEvent("n1", "serves", 7n), routeEvent("n1", "closed", 0n), routeEvent("n2", "serves", 2n)];
    expect(stateAfter(...before)).toMatchObject({ leader: { node: "n1" }, pausedSinceMs: 1_000 });
    expect(stateAfter(...before, routeEvent("n1", "reads", 2n))).toMatchObject({
      leader: { node: "n2", term: 2n },
      pausedSinceMs: null,
    });
    const later = handleRoutingEvent(stateAfter(...before), { kind: "time" }, 1_000 + HOLD_MS, HOLD_MS);
    expect(handleRoutingEvent(later, { kind: "time" }, 2_000 + HOLD_MS, HOLD_MS)).toMatchObject({
      leader: { node: "n2" },
      pauseExpired: false,
    });
  });

  it("routes to a leader added to the configuration, and does not pause if the leader is removed", () => {
    const initial = stateAfter(routeEvent("n1", "serves", 2n));
    const wider = withNodes(initial, { ...NODES, n3: { host: "10.0.0.3" } });
    const next = handleRoutingEvent(wider, routeEvent("n3", "serves", 3n), 9_000, HOLD_MS);
    expect(next).toMatchObject({ leader: { node: "n3", host: "10.0.0.3" }, pausedSinceMs: null });
    const narrower = withNodes(handleRoutingEvent(next, routeEvent("n1", "reads", 3n), 9_500, HOLD_MS), NODES);
    expect(handleRoutingEvent(narrower, { kind: "time" }, 10_000, HOLD_MS)).toMatchObject({
      leader: null,
      pausedSinceMs: null,
    });
  });

  it("resumes after the pause timeout and does not pause again until there is a new leader", () => {
    const held = stateAfter(routeEvent("n1", "serves", 2n), routeEvent("n1", "closed", 0n));
    const later = handleRoutingEvent(held, { kind: "time" }, 1_000 + HOLD_MS, HOLD_MS);
    expect(later).toMatchObject({ pausedSinceMs: null, pauseExpired: true });
    expect(handleRoutingEvent(later, { kind: "lost", node: "n1" }, 2_000 + HOLD_MS, HOLD_MS)).toMatchObject({
      pausedSinceMs: null,
    });
    expect(handleRoutingEvent(later, routeEvent("n2", "serves", 3n), 2_000 + HOLD_MS, HOLD_MS)).toMatchObject({
      leader: { node: "n2" },
      pauseExpired: false,
    });
  });
});

describe("after a forced promotion", () => {
  const report = (node: string, state: Route["state"], term: bigint, forceRemoved?: number): RoutingEvent => ({
    kind: "route",
    node,
    route: { state, term, askedMs: null, port: 5432, forceRemoved },
  });
  const lose = (node: string): RoutingEvent[] => [
    { kind: "lost", node },
    { kind: "probed", node, answers: false },
  ];
  /** Applies each event after the longest pause. */
  const settled = (...events: readonly RoutingEvent[]) =>
    events
      .flatMap((event): RoutingEvent[] => [event, { kind: "time" }, { kind: "time" }])
      .reduce<RoutingState>(
        (routing, event, i) => handleRoutingEvent(routing, event, HOLD_MS * i, HOLD_MS),
        initialRoutingState({ ...NODES, n3: { host: "10.0.0.3" } }),
      );
  const promoted = report("n2", "serves", 5n, 1);

  it.each([
    ["a lower term", report("n1", "serves", 4n, 0)],
    ["a higher term", report("n1", "serves", 9n, 0)],
    ["an older version", report("n1", "serves", 4n)],
    ["a lower term and a removal of its own", report("n1", "serves", 4n, 1)],
  ])("never falls back to a replaced leader with %s", (_, replaced) => {
    const waiting = { leader: { node: "n2" }, pauseExpired: true };
    expect(settled(promoted, replaced, ...lose("n2"))).toMatchObject(waiting);
    expect(settled(promoted, ...lose("n2"), replaced)).toMatchObject(waiting);
    expect(settled(promoted, replaced, report("n2", "closed", 0n))).toMatchObject(waiting);
    expect(settled(promoted, replaced, ...lose("n2"), promoted)).toMatchObject({ ...waiting, pauseExpired: false });
  });

  it("leaves the replaced leader if only a follower has reported the removal", () => {
    const [replaced, follower] = [report("n1", "serves", 4n, 0), report("n2", "reads", 5n, 1)];
    expect(stateAfter(replaced, follower).pausedSinceMs).toBe(1_000);
    for (const events of [
      [replaced, follower, ...lose("n2")],
      [follower, ...lose("n2"), replaced],
    ]) {
      expect(routesToReplacedSide(settled(...events))).toBe(true);
      const next = settled(...events, report("n3", "serves", 5n, 1));
      expect([next.leader?.node, next.pauseExpired, routesToReplacedSide(next)]).toEqual(["n3", false, false]);
    }
  });

  it("reports a split brain only for a leader that lacks a removal", () => {
    expect(replacedLeaders(stateAfter(report("n1", "serves", 4n, 0), promoted).nodes)).toEqual(["n1"]);
    expect(replacedLeaders(stateAfter(report("n1", "serves", 4n, 1), promoted).nodes)).toEqual([]);
  });

  it("routes to a removed node that has rejoined and leads", () => {
    const state = settled(report("n1", "serves", 9n, 0), promoted, ...lose("n2"), report("n1", "serves", 6n, 1));
    expect(state).toMatchObject({ leader: { node: "n1", term: 6n }, pauseExpired: false });
  });

  it("routes to a cluster that was bootstrapped again, although a node that reported the removal is gone", () => {
    const before = [promoted, report("n3", "reads", 5n, 1), ...lose("n2"), report("n1", "serves", 2n, 0)];
    expect(settled(...before, report("n3", "reads", 2n, 0))).toMatchObject({ leader: { node: "n1", term: 2n } });
    // A clone that has not replayed the removal yet is not a new cluster.
    expect(settled(...before, report("n3", "reads", 5n, 0))).toMatchObject({ leader: { node: "n2" } });
  });
});

describe("for any sequence of events", () => {
  const node = fc.constantFrom("n1", "n2", "n3", "constructor");
  const route = fc.record({
    state: fc.constantFrom<Route["state"]>("serves", "leaves", "reads", "closed"),
    term: fc.bigInt({ min: 1n, max: 5n }),
    askedMs: fc.option(fc.nat(9)),
    port: fc.constant(5432),
  });
  const events: fc.Arbitrary<RoutingEvent> = fc.oneof(
    fc.record({ kind: fc.constant("route" as const), node, route }),
    fc.record({ kind: fc.constant("lost" as const), node }),
    fc.record({ kind: fc.constant("probed" as const), node, answers: fc.boolean() }),
    fc.constant({ kind: "time" } as const),
  );

  it("no pause exceeds the timeout, and routing never moves to a lower term of the same cluster", async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(events, fc.nat(HOLD_MS)), { maxLength: 60 }), (steps) => {
        let [routing, nowMs] = [initialRoutingState(NODES), 0];
        for (const [event, ms] of steps) {
          nowMs += ms;
          // The agent also generates timer events.
          const before = handleRoutingEvent(routing, { kind: "time" }, nowMs, HOLD_MS);
          routing = handleRoutingEvent(before, event, nowMs, HOLD_MS);
          if (routing.pausedSinceMs !== null) expect(nowMs - routing.pausedSinceMs).toBeLessThan(HOLD_MS);
          const { node = "", term = 0n } = before.leader ?? {};
          const reportsLowerTerm = (lookUp(routing.nodes, node)?.route?.term ?? term) < term;
          if (!before.pauseExpired && !reportsLowerTerm) expect((routing.leader?.term ?? 0n) >= term).toBe(true);
        }
      }),
      { seed: 31, numRuns: 500 },
    );
  });
});
