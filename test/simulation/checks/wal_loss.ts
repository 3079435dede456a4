/** A follower loses WAL that it acknowledged, and the leader reboots (design/rejoining.md#lost-wal). */

import { isRecordEnd } from "../../../src/core/wal/known_positions.js";
import type { WalLoss } from "../schedule/config.js";
import { tryDeletingCommits } from "../world/deletions.js";
import type { Machine } from "../world/machine.js";
import { commonAncestor, formatTip, holds } from "../world/wal.js";
import type { World } from "../world/world.js";
import { leaderOf, waitForConvergence } from "./convergence.js";

/** One poll, one write of the positions file, and a margin. The status adds a heartbeat interval. */
const WINDOW_US = 2_500_000;
const WRITE_US = 30_000;

/**
 * - `damage`: old WAL becomes unreadable, and the other followers lack the newest commits. I1 holds.
 * - `snapshot`: the node is reverted within its term, and the others have received statuses but no WAL. I1 holds.
 * - `unnoticed`: the others have received nothing, so they may elect a leader. The former leader keeps the commits.
 */
export function assertWalLoss(world: World, loss: WalLoss, boundUs: number): void {
  const { machines, network, checker } = world;
  const rng = world.rng("WAL loss");
  const leader = leaderOf(machines);
  const followers = machines.filter((m) => m.postgres.replication.streams && m.disk?.nonVoter === false);
  if (leader === undefined || followers.length === 0) return;
  const victim = rng.pick(followers);
  const { disk, storedPositions } = victim;
  const { flushed: before } = victim.postgres;
  const lagging = machines.filter((m) => m !== leader && m !== victim && rng.below(8) !== 0);
  const mask = lagging.reduce((all, m) => all | (1 << m.index), 0);
  const cut = (by: 1 | -1) => network.cut(loss === "unnoticed" ? "all" : "wal", 1 << leader.index, mask, by);

  if (loss !== "damage") cut(1);
  write(world, leader);
  world.run(world.nowUs + WINDOW_US + world.detectMs * 500);
  const hasOldWal = holds(victim.postgres.flushed, leader.postgres.flushed);
  if (loss === "damage") {
    cut(1);
    write(world, leader);
  }
  const { decided } = checker;
  const { flushed } = victim.postgres;
  const isUndisturbed = hasOldWal && leaderOf(machines) === leader && victim.disk === disk;
  if (!isUndisturbed || disk === null || before === null || flushed === null || decided === null) return;

  world.log(`--- ${victim.id} loses its WAL after ${formatTip(before)}: ${loss}`);
  world.mark(`wal_loss ${loss}`);
  const downUs = 10 * world.detectMs * 1000;
  leader.crashMachine(downUs);
  victim.crashMachine(rng.below(world.detectMs * 1000));
  victim.destroyedWal.push({ incarnation: disk.incarnation, tip: victim.postgres.flushed ?? flushed });
  victim.postgres.restore(before);
  if (loss !== "damage") victim.storedPositions = storedPositions;
  if (loss === "unnoticed") checker.decided = commonAncestor(decided, before);
  // The victim has shown WAL that no leader acknowledged, and that only its own copy made durable.
  world.standbyReads.reset();
  // WAL in flight is lost with the leader.
  for (const { postgres } of lagging) postgres.replication.timeOut((other) => other === leader);
  tryDeletingCommits(leader, decided, world.nowUs + boundUs);
  world.run(world.nowUs + Math.max(downUs, 6_000_000));
  cut(-1);
  victim.damaged = true;
  if (!waitForConvergence(world, machines, boundUs) || holds(checker.decided, decided)) return;
  if (![leader.postgres.flushed, ...leader.postgres.keptWal].some((tip) => holds(tip, decided)))
    world.violate("I1", `${leader.id} discarded the last copy of ${formatTip(decided)}`);
  world.mark("discarded_commits_kept");
}

function write(world: World, leader: Machine): void {
  const { postgres } = leader;
  for (let i = 0; i < 3 || (i < 10 && !isRecordEnd(postgres.position().lsn)); i++) {
    world.clients.write((m) => m === leader);
    world.run(world.nowUs + WRITE_US + world.config.flushUs[1]);
  }
}
