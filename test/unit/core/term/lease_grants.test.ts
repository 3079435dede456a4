import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { CLOCK_LAG_MAX_MS, CLOCK_RATIO_MAX, holdMs } from "../../../../src/core/lease_bounds.js";
import type { NodeStatus } from "../../../../src/core/messages/nodes.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { initialDurable } from "../../../../src/core/state/durable.js";
import type { Leading } from "../../../../src/core/state/leading.js";
import { initialState } from "../../../../src/core/state/state.js";
import { StepContext } from "../../../../src/core/state/step_context.js";
import { statusOf } from "../../../../src/core/status/status.js";
import { leaseOf } from "../../../../src/core/term/lease_deadlines.js";
import { grantLease, unexpiredGrants } from "../../../../src/core/term/lease_granted.js";
import {
  awaitedLeases,
  beginLease,
  leaseRulesets,
  mustFenceAtMs,
  recordGrant,
} from "../../../../src/core/term/lease_held.js";
import { timingsFrom } from "../../../../src/core/timings.js";
import { everyRuleset } from "../rulesets.js";
import { leaseRequestStatus, makeFollower, makeLeader, nodeAt } from "./lease_nodes.js";

const DETECT_MS = 3000;

interface Timing {
  /** The rates of the leader's, the follower's and the successor's clock. */
  readonly rates: readonly [number, number, number];
  /** How far the leader's clock falls behind between the request and the expiry. */
  readonly lagMs: number;
  readonly travelMs: number;
  readonly recruitedAfterMs: number;
  readonly answerTravelMs: number;
}

/**
 * How long, in real time, the old leader still serves after the new one may be established. A positive value allows a
 * stale read.
 */
function overlapMs({ rates, lagMs, travelMs, recruitedAfterMs, answerTravelMs }: Timing): number {
  const [l, f, c] = rates;
  const stampMs = 1_000_000 * l;
  const follower = nodeAt("n2", 50_000 + travelMs * f);
  makeFollower(follower);
  grantLease(follower, "n1", leaseRequestStatus(stampMs));
  const leader = nodeAt("n1", stampMs);
  makeLeader(leader, stampMs);
  recordGrant(leader, "n2", statusOf(follower.state()));
  const fencedMs =
    (mustFenceAtMs(leader.state(), [{ ...(leader.volatile.leading?.ruleset as Ruleset) }]) - stampMs + lagMs) / l;
  // The recruited follower reports the remaining time of its grant by its own clock.
  follower.set({ nowMs: follower.nowMs + recruitedAfterMs * f, following: null });
  const successor = nodeAt("n3", 70_000);
  beginLease(successor, unexpiredGrants(follower.state()));
  const waits = Math.max(0, ...awaitedLeases(successor).map((a) => a.untilMs - successor.nowMs));
  const establishedMs = travelMs + recruitedAfterMs + answerTravelMs + waits / c;
  return fencedMs + timingsFrom(DETECT_MS, { leases: true }).leaseFenceMs / l - establishedMs;
}

describe("stale reads with the maximum permitted clock drift", () => {
  const rate = fc.double({ min: 1, max: CLOCK_RATIO_MAX, noNaN: true });
  const ms = (max: number) => fc.double({ min: 0, max, noNaN: true });

  it("are impossible for any clock rates and message delays, because the old leader is fenced first", async () => {
    await fc.assert(
      fc.property(
        fc.record({
          rates: fc.tuple(rate, rate, rate),
          lagMs: ms(CLOCK_LAG_MAX_MS),
          travelMs: ms(10_000),
          recruitedAfterMs: ms(4000),
          answerTravelMs: ms(4000),
        }),
        (timing) => {
          expect(overlapMs(timing)).toBeLessThanOrEqual(0);
        },
      ),
      { numRuns: 2000 },
    );
  });

  it("become possible with more clock lag or twice the drift", () => {
    const worst = {
      rates: [1, CLOCK_RATIO_MAX, CLOCK_RATIO_MAX] as const,
      travelMs: 0,
      recruitedAfterMs: 0,
      answerTravelMs: 0,
    };
    expect(overlapMs({ ...worst, lagMs: CLOCK_LAG_MAX_MS })).toBeLessThanOrEqual(0);
    expect(overlapMs({ ...worst, lagMs: CLOCK_LAG_MAX_MS })).toBeGreaterThan(-3);
    expect(overlapMs({ ...worst, lagMs: CLOCK_LAG_MAX_MS + 3 })).toBeGreaterThan(0);
    const twice = 1 + 2 * (CLOCK_RATIO_MAX - 1);
    const apart = [1, twice, twice] as const;
    expect(overlapMs({ ...worst, rates: apart, lagMs: CLOCK_LAG_MAX_MS })).toBeGreaterThan(0);
  });
});

describe("a grant", () => {
  it("echoes the timestamp, runs from its first receipt and is reported until it expires", () => {
    const ctx = nodeAt("n2", 10_000);
    makeFollower(ctx);
    grantLease(ctx, "n1", leaseRequestStatus(700));
    expect(statusOf(ctx.state()).leaseGrant).toEqual({ leader: "n1", term: 2n, stampMs: 700, leaseMs: 2676 });
    ctx.set({ nowMs: 10_100 });
    grantLease(ctx, "n1", leaseRequestStatus(700));
    grantLease(ctx, "n1", leaseRequestStatus(600));
    expect(unexpiredGrants(ctx.state())).toEqual([{ leader: "n1", term: 2n, ms: holdMs(2676) - 100 }]);
    ctx.set({ nowMs: 10_000 + holdMs(2676) });
    expect(unexpiredGrants(ctx.state())).toEqual([]);
  });

  it.each([
    ["that follows no leader", (ctx: StepContext) => ctx.set({ following: null }), leaseRequestStatus(1)],
    [
      "that promised a newer term",
      (ctx: StepContext) => ctx.persist({ promise: { term: 3n, attempt: null } }),
      leaseRequestStatus(1),
    ],
    ["if the request is from a leader of another term", () => {}, leaseRequestStatus(1, { term: 3n })],
    ["if the request is not from a leader", () => {}, leaseRequestStatus(1, { role: "none" })],
    ["whose leader requests no lease", () => {}, leaseRequestStatus(1, { leaseAsk: null })],
  ])("is refused by a node %s", (_, change, status) => {
    const ctx = nodeAt("n2", 10_000);
    makeFollower(ctx);
    change(ctx);
    grantLease(ctx, "n1", status);
    expect(unexpiredGrants(ctx.state())).toEqual([]);
    expect(statusOf(ctx.state()).leaseGrant).toBeNull();
  });

  it("is given only to the leader, and only if leases are enabled", () => {
    const ctx = nodeAt("n2", 10_000);
    makeFollower(ctx);
    grantLease(ctx, "n3", leaseRequestStatus(1));
    expect(unexpiredGrants(ctx.state())).toEqual([]);
    const without = new StepContext({ ...ctx.state(), config: { ...ctx.config, timings: timingsFrom(DETECT_MS) } });
    grantLease(without, "n1", leaseRequestStatus(1));
    expect(unexpiredGrants(without.state())).toEqual([]);
  });

  it("is limited to the shorter of the two configured durations", () => {
    const ctx = nodeAt("n2", 10_000);
    makeFollower(ctx);
    grantLease(ctx, "n1", leaseRequestStatus(700, { leaseAsk: { stampMs: 700, leaseMs: 50 } }));
    expect(statusOf(ctx.state()).leaseGrant?.leaseMs).toBe(50);
    grantLease(ctx, "n1", leaseRequestStatus(800, { leaseAsk: { stampMs: 800, leaseMs: 9_000_000 } }));
    expect(statusOf(ctx.state()).leaseGrant?.leaseMs).toBe(2676);
  });

  it("is reported in full after a restart, for an unknown leader of at most the promised term", () => {
    const ctx = nodeAt("n2", 1_000_000);
    expect(unexpiredGrants({ ...ctx.state(), volatile: { ...ctx.volatile, nowMs: 100 } })).toEqual([
      { leader: null, term: ctx.durable.promise.term, ms: holdMs(2676) - 100 },
    ]);
    const never = initialState(
      ctx.config,
      initialDurable("shop", "n2", "n2-a"),
      { present: false, previousDataKept: false },
      0,
    );
    expect(unexpiredGrants(never)).toEqual([]);
  });
});

describe("a leader's lease", () => {
  it("must hold under the effective rulesets and the proposed one", () => {
    const [old, proposed] = [everyRuleset(3, "all")[2], everyRuleset(3, "all")[1]];
    const leading = { effectiveRulesets: [old], ruleset: proposed, change: null } as unknown as Leading;
    expect(leaseRulesets(leading)).toEqual([old, proposed]);
  });

  const granted = (change: Partial<NonNullable<NodeStatus["leaseGrant"]>>, incarnation = "n2-a") => ({
    ...statusOf(nodeAt("n2", 0).state()),
    incarnation,
    leaseGrant: { leader: "n1", term: 2n, stampMs: 500, leaseMs: 2676, ...change },
  });
  const fenceAt = (ctx: StepContext) => mustFenceAtMs(ctx.state(), ctx.volatile.leading?.effectiveRulesets ?? []);

  it("runs from the request's timestamp, not from the response, and never shortens", () => {
    const ctx = nodeAt("n1", 900);
    makeLeader(ctx, 800);
    recordGrant(ctx, "n2", granted({ stampMs: 500 }));
    expect(fenceAt(ctx)).toBe(500 + 2676 - 200);
    recordGrant(ctx, "n2", granted({ stampMs: 300 }));
    expect(fenceAt(ctx)).toBe(500 + 2676 - 200);
    recordGrant(ctx, "n2", granted({ stampMs: 800, leaseMs: 9_000_000 }));
    expect(fenceAt(ctx)).toBe(800 + 2676 - 200);
  });

  it.each([
    ["of another term", granted({ term: 1n })],
    ["to another leader", granted({ leader: "n3" })],
    ["with a timestamp that the leader never sent", granted({ stampMs: 801 })],
    ["from a wiped node under its old name", granted({}, "n2-b")],
  ])("ignores a grant %s", (_, status) => {
    const ctx = nodeAt("n1", 900);
    makeLeader(ctx, 800);
    recordGrant(ctx, "n2", status);
    expect(fenceAt(ctx)).toBe(Number.NEGATIVE_INFINITY);
  });

  it("ignores a grant from a restored node, which may have lost a promise that an election counted", () => {
    const ctx = nodeAt("n1", 900);
    makeLeader(ctx, 800);
    recordGrant(ctx, "n2", granted({}));
    const peer = { ...granted({}) };
    const restored = { id: "n2", status: peer, connected: true, lost: null, electingSinceMs: 0, lostPromise: true };
    ctx.set({ peers: { n2: { ...restored, seen: null } } });
    expect(fenceAt(ctx)).toBe(Number.NEGATIVE_INFINITY);
  });

  it("is reported in the leader's status only, with the followers that did not renew it", () => {
    const ctx = nodeAt("n1", 900);
    makeLeader(ctx, 800);
    expect(leaseOf(ctx.state())).toEqual({ leftMs: 0, lacks: ["n2", "n3"] });
    recordGrant(ctx, "n2", granted({ stampMs: 500 }));
    expect(leaseOf(ctx.state())).toEqual({ leftMs: 500 + 2676 - 200 - 900, lacks: ["n3"] });
    ctx.set({ nowMs: 4000 });
    expect(leaseOf(ctx.state())).toEqual({ leftMs: 0, lacks: ["n2", "n3"] });
    expect(leaseOf(nodeAt("n2", 900).state())).toBeNull();
  });
});
