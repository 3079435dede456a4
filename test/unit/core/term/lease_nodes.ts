import type { NodeStatus } from "../../../../src/core/messages/nodes.js";
import type { Ruleset } from "../../../../src/core/ruleset/ruleset.js";
import { initialDurable } from "../../../../src/core/state/durable.js";
import type { Leading } from "../../../../src/core/state/leading.js";
import { initialState } from "../../../../src/core/state/state.js";
import { StepContext } from "../../../../src/core/state/step_context.js";
import { statusOf } from "../../../../src/core/status/status.js";
import { beginLease } from "../../../../src/core/term/lease_held.js";
import { timingsFrom } from "../../../../src/core/timings.js";

const DETECT_MS = 3000;

/** Creates a node of a three-node cluster at the given local time. */
export function nodeAt(self: string, nowMs: number): StepContext {
  const nodes = ["n1", "n2", "n3"].map((id) => ({ id, labels: {} }));
  const durable = { ...initialDurable("shop", self, `${self}-a`), promise: { term: 2n, attempt: null } };
  const config = {
    self,
    sidecarStart: `${self}.1`,
    initial: { policy: "majority" as const, nodes },
    timings: timingsFrom(DETECT_MS, { leases: true }),
    host: self,
    postgresPort: 1,
    postgresVersion: null,
    dataDir: "data",
    sidecarPid: 1,
    unixOffsetMs: 0,
    admitObservers: false,
    observers: [],
  };
  const ctx = new StepContext(
    initialState(config, durable, { present: true, previousDataKept: false }, nowMs - 1_000_000),
  );
  ctx.set({ nowMs });
  return ctx;
}

export function makeLeader(ctx: StepContext, askedMs: number): void {
  const members = ["n1", "n2", "n3"].map((id) => ({ id, incarnation: `${id}-a`, labels: {}, eligible: true }));
  const ruleset: Ruleset = { policy: "majority", members };
  const leading = {
    term: 2n,
    stage: "established",
    effectiveRulesets: [ruleset],
    ruleset,
    change: null,
  } as unknown as Leading;
  beginLease(ctx, []);
  ctx.set({ leading, lease: { ...ctx.volatile.lease, requestedMs: askedMs } });
}

export function makeFollower(ctx: StepContext): void {
  const attempt = { node: "n9", nonce: "x" };
  const following = { term: 2n, attempt, leader: "n1", ready: null, beginsAt: null, sinceMs: 0, calledMs: 0 };
  ctx.set({ following });
}

export function leaseRequestStatus(stampMs: number, change: Partial<NodeStatus> = {}): NodeStatus {
  const { leaseMs } = timingsFrom(DETECT_MS, { leases: true });
  return { ...statusOf(nodeAt("n1", 0).state()), role: "leader", term: 2n, leaseAsk: { stampMs, leaseMs }, ...change };
}
