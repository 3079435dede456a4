import type { Member } from "../../../src/core/ruleset/ruleset.js";
import { drawEnforceablePolicy } from "../../unit/core/draw_policy.js";
import { Rng } from "../world/prng.js";
import type { Action } from "./action.js";
import { LEADER, RULE_KINDS } from "./action.js";
import type { SimConfig } from "./config.js";

/** Placeholder for a node without a zone label. */
export const NO_ZONE = "-";

/** A third of the seeds use an arbitrary policy, ineligible nodes and priorities, all of which operators change. */
export function withArbitraryRulesets(config: SimConfig): SimConfig {
  const rng = new Rng(config.seed, "any rules");
  if (rng.below(3) !== 0) return config;
  const zones = config.zones.map((zone) => (rng.below(2) === 0 ? zone : rng.pick(["a", "b", "c", "c", NO_ZONE])));
  const drawn = rng.below(3) === 0 ? 1 << rng.below(config.founders) : 0;
  // Some node must be eligible.
  const neverLead = (drawn | config.witnesses) === 2 ** config.founders - 1 ? 0 : drawn;
  const preferred = rng.below(3) === 0 ? 1 + rng.below(2 ** config.founders - 1) : 0;
  const members = zones.slice(0, config.founders).map(
    (zone, i): Member => ({
      id: `n${i + 1}`,
      incarnation: "",
      labels: labelsIn(zone),
      eligible: ((config.witnesses | neverLead) & (1 << i)) === 0,
    }),
  );
  // Quorums differ between leaders, so another leader may be able to commit when the current one cannot.
  return {
    ...config,
    zones,
    neverLead,
    preferred,
    anyRules: true,
    progress: true,
    policy: drawEnforceablePolicy(rng, members),
  };
}

export function labelsIn(zone: string): Readonly<Record<string, string>> {
  return zone === NO_ZONE ? {} : { zone };
}

/** Additional changes of policy, labels and priorities. */
export function drawRulesetChanges({ seed, anyRules, chaosUs, detectMs }: SimConfig): Action[] {
  const rng = new Rng(seed, "changes of any rules");
  if (!anyRules || rng.below(3) === 0) return [];
  return Array.from({ length: rng.between(1, 6) }, () => ({
    at: rng.below(chaosUs),
    kind: "change" as const,
    node: LEADER,
    what: rng.pick(RULE_KINDS),
    draw: rng.below(2 ** 30),
    waitMs: rng.below(2) === 0 ? 0 : rng.below(4 * detectMs),
  }));
}
