import { isDeepStrictEqual } from "node:util";
import { afterEach, expect, test, vi } from "vitest";
import { followersToServe } from "../../src/core/leader/followers.js";
import { decide } from "../../src/core/proposal/decide.js";
import { anyNode, decideCached } from "../../src/core/proposal/decision_cache.js";
import { byRank, predictReplies } from "../../src/core/proposal/pre_vote.js";
import { guardRestartedRegion } from "../../src/core/proposal/restarted_region.js";
import { enforcementFor } from "../../src/core/quorum/enforcement.js";
import { compact } from "../../src/core/ruleset/effective_rulesets.js";
import type { State } from "../../src/core/state/state.js";
import { StepContext } from "../../src/core/state/step_context.js";
import { currentStatus } from "../../src/core/status/publish.js";
import { statusOf } from "../../src/core/status/status.js";
import { leaseRulesets, mustFenceAtMs } from "../../src/core/term/lease_held.js";
import { membersWithStatus, newestTrustedRulesets } from "../../src/core/view/membership.js";
import { runSeed } from "./running/run_seed.js";
import { drawConfig } from "./schedule/config.js";
import { Machine } from "./world/machine.js";

/** Pairs each memoized result of the core with the result recomputed from an equal state. */
function memoizedPairs(state: State): Record<string, readonly [unknown, unknown]> {
  const { leading, lease, suspicion, postgres } = state.volatile;
  const { self, initial } = state.config;
  // Copying the configuration bypasses the caches that are keyed by it.
  const uncached = { ...state, config: { ...state.config } };
  const pairs: Record<string, readonly [unknown, unknown]> = {
    status: [currentStatus(state).status, statusOf(uncached)],
    members: [membersWithStatus(state), membersWithStatus(uncached)],
    rules: [newestTrustedRulesets(state), newestTrustedRulesets(uncached)],
    compact: [compact(postgres.rulesets), compact([...postgres.rulesets])],
  };
  if (suspicion !== null) {
    const answers = predictReplies(state, suspicion);
    const rule = { mayBeCandidate: anyNode, prefer: byRank(state), forceRemoval: null };
    const decision = guardRestartedRegion(decide(answers, initial, byRank(state)), answers);
    pairs.decision = [decideCached(state.config, answers, rule), decision];
  }
  if (leading === null) return pairs;
  // The caches are keyed by object identity, so copies bypass them.
  const copiedVolatile = { ...state.volatile, lease: { ...lease, received: { ...lease.received } } };
  const copiedLeading = { ...leading, effectiveRulesets: leading.effectiveRulesets.map((ruleset) => ({ ...ruleset })) };
  pairs.fence = [
    mustFenceAtMs(state, leaseRulesets(leading)),
    mustFenceAtMs({ ...state, volatile: copiedVolatile }, leaseRulesets(leading)),
  ];
  pairs.audience = [
    followersToServe(new StepContext(state), leading),
    followersToServe(new StepContext(state), copiedLeading),
  ];
  pairs.names = [
    enforcementFor(leading.effectiveRulesets, self, leading.liveIncarnations),
    enforcementFor(copiedLeading.effectiveRulesets, self, { ...leading.liveIncarnations }),
  ];
  return pairs;
}

afterEach(() => {
  vi.restoreAllMocks();
});

test("memoized results equal recomputed results after every event", () => {
  const checked = new Map<string, number>();
  const { afterEvent } = Machine.prototype;
  vi.spyOn(Machine.prototype, "afterEvent").mockImplementation(function (this: Machine) {
    afterEvent.call(this);
    if (this.loop === null) return;
    for (const [name, [before, uncached]] of Object.entries(memoizedPairs(this.loop.state))) {
      checked.set(name, (checked.get(name) ?? 0) + 1);
      if (!isDeepStrictEqual(before, uncached)) expect(before, `${name} of ${this.id}`).toEqual(uncached);
    }
  });
  // Half of the selected seeds use leases.
  const seeds = Array.from({ length: 40 }, (_, i) => i + 1);
  const some = [true, false].flatMap((leases) => seeds.filter((s) => drawConfig(s).leases === leases).slice(0, 4));
  for (const seed of some) expect(runSeed(seed).violation).toBeNull();
  for (const name of ["status", "members", "rules", "compact", "decision", "fence", "audience", "names"])
    expect(checked.get(name), name).toBeGreaterThan(100);
});
