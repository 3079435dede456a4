import { plainCopyCount } from "../../../src/core/ruleset/policy.js";
import { type Action, LEADER } from "./action.js";
import type { Scenario } from "./saved_runs.js";

/** Removes one machine from a run and renumbers the others. Null if the policy requires that machine. */
export function withoutNode({ config, schedule }: Scenario, removed: number): Scenario | null {
  const founders = removed < config.founders ? config.founders - 1 : config.founders;
  const { policy } = config;
  const copies = plainCopyCount(policy);
  if ((copies === null && policy !== "majority") || founders < 2 || (copies ?? 1) > founders) return null;
  const zones = config.zones.filter((_, i) => i !== removed);
  const without = (mask: number) => maskWithout(mask, removed);
  return {
    config: {
      ...config,
      nodes: config.nodes - 1,
      founders,
      zones,
      regions: config.regions.filter((_, i) => i !== removed),
      witnesses: without(config.witnesses),
      olderSidecars: without(config.olderSidecars),
      neverLead: without(config.neverLead),
      preferred: without(config.preferred),
    },
    schedule: schedule.flatMap((action) => actionWithout(action, removed)),
  };
}

function actionWithout(action: Action, removed: number): Action[] {
  let left = action;
  if ("node" in left && left.node !== LEADER) {
    if (left.node === removed) return [];
    if (left.node > removed) left = { ...left, node: left.node - 1 };
  }
  if (left.kind === "admin_request" && left.target !== undefined) {
    if (left.target === removed) return [];
    if (left.target > removed) left = { ...left, target: left.target - 1 };
  }
  if (!("from" in left)) return [left];
  const from = maskWithout(left.from, removed);
  const to = maskWithout(left.to, removed);
  return from === 0 || to === 0 ? [] : [{ ...left, from, to }];
}

function maskWithout(mask: number, removed: number): number {
  if (mask === LEADER) return mask;
  const below = (1 << removed) - 1;
  return (mask & below) | ((mask >> 1) & ~below);
}
