/** Once both sides of a forced removal are connected, each reports a fork that their WAL really has. */

import { effectiveRulesetsOf } from "../../../src/core/ruleset/effective_rulesets.js";
import { statusOf } from "../../../src/core/status/status.js";
import type { Machine } from "../world/machine.js";
import { formatTip, holds, rulesetsOf, type Tip } from "../world/wal.js";
import type { World } from "../world/world.js";
import { leaderOf } from "./convergence.js";

export function assertForksReported(world: World, removed: readonly Machine[], boundUs: number): void {
  const leader = () => leaderOf(world.machines.filter((m) => !removed.includes(m)));
  const surviving = leader()?.postgres.flushed ?? null;
  const term = effectiveRulesetsOf(rulesetsOf(surviving))?.forceRemovedBy?.number.term;
  if (term === undefined) return;
  let branchPoint: Tip | null = surviving;
  while (branchPoint !== null && branchPoint.branch.timeline >= term) branchPoint = branchPoint.branch.parent;
  const parent = branchPoint?.branch.timeline ?? 0n;
  for (const machine of removed) {
    const { flushed } = machine.postgres;
    // Diverged WAL of an earlier timeline has no acknowledged commit.
    if (flushed === null || flushed.branch.timeline < parent || holds(surviving, flushed)) continue;
    const codes = flushed.branch.timeline > parent ? ["history_forked"] : ["history_forked", "commits_discarded"];
    const reports = (m: Machine | undefined) =>
      m?.loop != null && statusOf(m.loop.state).problems?.some(({ code }) => codes.includes(code)) === true;
    const isReported = () => reports(machine) && reports(leader());
    if (!isReported()) world.run(world.nowUs + boundUs, isReported);
    if (!isReported()) world.violate("I9", `the fork of ${machine.id} at ${formatTip(flushed)} is not reported`);
    world.mark(`fork_reported ${codes.at(-1)}`);
  }
}
