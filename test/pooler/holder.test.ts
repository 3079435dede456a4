import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { lookUp } from "../../src/core/look_up.js";
import type { Route } from "../../src/core/view/route.js";
import { askedBy, freshHolder, type Holder, hear, type News, toTry, withNodes } from "../../src/pooler/holder.js";

const HOLD_MS = 60_000;
const NODES = { n1: { host: "10.0.0.1" }, n2: { host: "10.0.0.2" } };

const says = (node: string, state: Route["state"], term: bigint, askedMs: number | null = null): News => ({
  kind: "route",
  node,
  route: { state, term, askedMs, port: 5432 },
});

/** Applies the events in order, one per second. */
function following(...news: readonly News[]): Holder {
  return news.reduce<Holder>((holder, one, i) => hear(holder, one, 1_000 * i, HOLD_MS), freshHolder(NODES));
}

describe("client routing", () => {
  it("pauses clients from the leader's step-down notice until the next leader accepts clients", () => {
    const leads = [says("n1", "serves", 2n), says("n2", "reads", 2n)];
    expect(following(...leads)).toMatchObject({ leader: { node: "n1", host: "10.0.0.1", port: 5432 }, heldMs: null });
    const leaves = [...leads, says("n1", "leaves", 2n, 77)];
    expect(following(...leaves)).toMatchObject({ leader: { node: "n1" }, heldMs: 2_000 });
    expect(askedBy(following(...leaves))).toEqual({ node: "n1", askedMs: 77 });
    const closed = [...leaves, says("n1", "closed", 0n), says("n2", "closed", 0n)];
    expect(following(...closed)).toMatchObject({ leader: { node: "n1" }, heldMs: 2_000 });
    expect(following(...closed, says("n2", "serves", 3n))).toMatchObject({ leader: { node: "n2" }, heldMs: null });
  });

  it("resumes on the same leader if it does not step down", () => {
    const stays = following(says("n1", "serves", 2n), says("n1", "leaves", 2n, 77), says("n1", "serves", 2n));
    expect([stays.leader?.node, stays.heldMs, askedBy(stays)]).toEqual(["n1", null, null]);
  });

  it("never routes to a deposed leader that still reports itself as leader", () => {
    const late = following(says("n1", "serves", 2n), says("n2", "serves", 3n), says("n1", "serves", 2n));
    expect(late).toMatchObject({ leader: { node: "n2", term: 3n }, heldMs: null });
  });

  it("does not pause during a restart of the leader's sidecar while its PostgreSQL responds", () => {
    const lost = [says("n1", "serves", 2n), { kind: "lost", node: "n1" }] as const;
    expect(following(...lost).heldMs).toBe(null);
    expect(toTry(following(...lost))).toEqual([{ node: "n1", host: "10.0.0.1", port: 5432 }]);
    const answers = { kind: "tried", node: "n1", answers: true } as const;
    expect(following(...lost, answers).heldMs).toBe(null);
    expect(following(...lost, answers, { ...answers, answers: false }).heldMs).toBe(3_000);
  });

  it("stays paused if the leader last reported stepping down, even if its PostgreSQL responds", () => {
    const lost = [says("n1", "serves", 2n), says("n1", "leaves", 2n), { kind: "lost", node: "n1" }] as const;
    expect(following(...lost, { kind: "tried", node: "n1", answers: true }).heldMs).toBe(1_000);
  });

  it("does not pause before any leader has reported, since it may only be unreachable from the agent", () => {
    expect(following(says("n2", "reads", 2n), { kind: "lost", node: "n1" })).toMatchObject({
      leader: null,
      heldMs: null,
    });
  });

  it("routes to the leader of a cluster that was bootstrapped again with lower terms", () => {
    const before = [says("n1", "serves", 7n), says("n1", "closed", 0n), says("n2", "serves", 2n)];
    expect(following(...before)).toMatchObject({ leader: { node: "n1" }, heldMs: 1_000 });
    expect(following(...before, says("n1", "reads", 2n))).toMatchObject({
      leader: { node: "n2", term: 2n },
      heldMs: null,
    });
    const later = hear(following(...before), { kind: "time" }, 1_000 + HOLD_MS, HOLD_MS);
    expect(hear(later, { kind: "time" }, 2_000 + HOLD_MS, HOLD_MS)).toMatchObject({
      leader: { node: "n2" },
      gaveUp: false,
    });
  });

  it("routes to a leader added to the configuration, and does not pause if the leader is removed", () => {
    const led = following(says("n1", "serves", 2n));
    const wider = withNodes(led, { ...NODES, n3: { host: "10.0.0.3" } });
    const next = hear(wider, says("n3", "serves", 3n), 9_000, HOLD_MS);
    expect(next).toMatchObject({ leader: { node: "n3", host: "10.0.0.3" }, heldMs: null });
    const narrower = withNodes(hear(next, says("n1", "reads", 3n), 9_500, HOLD_MS), NODES);
    expect(hear(narrower, { kind: "time" }, 10_000, HOLD_MS)).toMatchObject({
      leader: null,
      heldMs: null,
    });
  });

  it("resumes after the pause timeout and does not pause again until there is a new leader", () => {
    const held = following(says("n1", "serves", 2n), says("n1", "closed", 0n));
    const later = hear(held, { kind: "time" }, 1_000 + HOLD_MS, HOLD_MS);
    expect(later).toMatchObject({ heldMs: null, gaveUp: true });
    expect(hear(later, { kind: "lost", node: "n1" }, 2_000 + HOLD_MS, HOLD_MS)).toMatchObject({ heldMs: null });
    expect(hear(later, says("n2", "serves", 3n), 2_000 + HOLD_MS, HOLD_MS)).toMatchObject({
      leader: { node: "n2" },
      gaveUp: false,
    });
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
  const news: fc.Arbitrary<News> = fc.oneof(
    fc.record({ kind: fc.constant("route" as const), node, route }),
    fc.record({ kind: fc.constant("lost" as const), node }),
    fc.record({ kind: fc.constant("tried" as const), node, answers: fc.boolean() }),
    fc.constant({ kind: "time" } as const),
  );

  it("no pause exceeds the timeout, and routing never moves to a lower term of the same cluster", () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(news, fc.nat(HOLD_MS)), { maxLength: 60 }), (told) => {
        let [holder, nowMs] = [freshHolder(NODES), 0];
        for (const [one, ms] of told) {
          nowMs += ms;
          // The agent also generates timer events.
          const before = hear(holder, { kind: "time" }, nowMs, HOLD_MS);
          holder = hear(before, one, nowMs, HOLD_MS);
          if (holder.heldMs !== null) expect(nowMs - holder.heldMs).toBeLessThan(HOLD_MS);
          const { node = "", term = 0n } = before.leader ?? {};
          const saysLess = (lookUp(holder.nodes, node)?.route?.term ?? term) < term;
          if (!before.gaveUp && !saysLess) expect((holder.leader?.term ?? 0n) >= term).toBe(true);
        }
      }),
      { seed: 31, numRuns: 500 },
    );
  });
});
