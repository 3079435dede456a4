/** The last phase of a run with regions: the leader's region is lost, force-removed, and returns. */

import { effectiveRulesetsOf } from "../../../src/core/ruleset/effective_rulesets.js";
import { EAST, type RegionLoss, WEST } from "../schedule/regions.js";
import { tryDeletions } from "../world/deletions.js";
import type { Machine } from "../world/machine.js";
import type { Rng } from "../world/prng.js";
import { rulesetsOf } from "../world/wal.js";
import type { World } from "../world/world.js";
import { describeMachine, leaderOf, waitForConvergence } from "./convergence.js";
import { assertForksReported } from "./forks.js";
import { canVote, incarnationOf, mustElectLeader } from "./sufficient_sets.js";

/** Longer than any run. */
const FOREVER_US = 3_600_000_000;
/** An operator's request must succeed within this many failure detection timeouts. */
const REQUEST_DETECTS = 300;
/** Until then, messages are lost and operations fail. */
const FAULTY_DETECTS = 12;

/** No scheduled cut lasts longer than this many failure detection timeouts. */
const SCHEDULED_CUT_DETECTS = 12;

interface Sides {
  readonly world: World;
  readonly rng: Rng;
  readonly lost: readonly Machine[];
  readonly surviving: readonly Machine[];
  /** The members of the ruleset, on both sides. */
  readonly members: readonly Machine[];
}

export function assertRegionLoss(world: World, loss: RegionLoss, boundUs: number): void {
  // The end of a scheduled cut would restore a link between the regions.
  const { chaosUs, detectMs } = world.config;
  world.run(Math.max(world.nowUs, world.chaosFromUs + chaosUs + SCHEDULED_CUT_DETECTS * detectMs * 1000));
  const sides = chooseSides(world);
  if (sides === null) return world.mark("region_loss_left_out");
  const { rng, lost, surviving, members } = sides;
  const remaining = surviving.filter((m) => members.includes(m));
  world.forcedPromotions.removed = lost;
  loseRegion(sides, loss);
  // One member votes for the removal without receiving its record, which another member must write.
  const uninformed = loss === "reaches_one_voter" && isOneRegionLost(sides) ? remaining.slice(1).at(-1) : undefined;
  if (uninformed !== undefined) cut(world, "wal", [uninformed], surviving, 1);
  forceRemove(sides, uninformed);
  if (uninformed === undefined && !waitForConvergence(world, remaining, boundUs)) return;
  if (uninformed !== undefined) {
    cut(world, "sidecars", [uninformed], surviving, 1);
    cut(world, "all", [uninformed], lost, -1);
  }
  if (loss !== "stays_alive") restartRegion(sides);
  writeFor(world, rng.between(4, 10));
  if (loss === "confirmed") confirm(sides);
  tryDeletions(world);
  world.log("--- the regions are connected again");
  world.network.partition(maskOf(world.machines));
  const removed = lost.filter((m) => members.includes(m));
  const isOut = ({ disk, postgres }: Machine) => disk?.forceRemoved === true && postgres.primary === null;
  world.run(world.nowUs + boundUs, () => removed.every(isOut));
  if (!removed.every(isOut)) world.violate("I9", `removed nodes still participate: ${describe(removed)}`);
  if (!waitForConvergence(world, remaining, boundUs)) return;
  assertForksReported(world, removed, boundUs);
  tryDeletions(world);
  world.mark(`region_returned ${loss}`);
}

/** Null unless the cluster is intact, and the other region has a member but cannot elect a leader. */
function chooseSides(world: World): Sides | null {
  const { machines, config } = world;
  const leader = leaderOf(machines);
  const cohort = leader?.loop?.state.volatile.leading?.ruleset.members ?? [];
  const members = machines.filter((m) => cohort.some((c) => c.id === m.id && c.incarnation === incarnationOf(m)));
  if (leader === undefined || members.length < cohort.length || !members.every(canVote)) return null;
  const region = config.regions[leader.index] === WEST ? EAST : WEST;
  const surviving = machines.filter(({ index }) => config.regions[index] === region);
  if (!surviving.some((m) => members.includes(m)) || mustElectLeader(world, surviving)) return null;
  const lost = machines.filter((m) => !surviving.includes(m));
  return { world, rng: world.rng("region loss"), lost, surviving, members };
}

/** The survivors end at different positions. The lost side keeps committing, and may use further terms. */
function loseRegion({ world, rng, lost, surviving }: Sides, loss: RegionLoss): void {
  world.log(`--- ${lost.map(({ id }) => id).join(", ")} are lost: ${loss}`);
  world.network.faultsDisabled = false;
  for (const machine of surviving) {
    writeFor(world, rng.below(2) / 2);
    cut(world, "all", [machine], lost, 1);
  }
  if (rng.below(2) === 0) leaderOf(lost)?.postgres.killPostmaster();
  writeFor(world, rng.below(4));
  if (loss !== "stays_alive") for (const machine of lost) machine.crashMachine(FOREVER_US);
}

function forceRemove({ world, rng, lost, surviving, members }: Sides, uninformed: Machine | undefined): void {
  const remaining = surviving.filter((m) => members.includes(m));
  const coordinators = remaining.filter((m) => m !== uninformed);
  const giveUp = { nodes: lost.filter((m) => members.includes(m)).map(({ id }) => id), policy: null };
  const hasRecord = ({ postgres }: Machine) =>
    effectiveRulesetsOf(rulesetsOf(postgres.flushed))?.forceRemovedBy != null;
  if (rng.below(2) === 0) {
    const victim = rng.pick(remaining);
    victim.effectsLeft = rng.below(60);
    victim.dieAtEffect = () => victim.crashMachine(rng.below(2_000 * world.detectMs));
  }
  const isDone = () => (uninformed === undefined ? leaderOf(remaining) !== undefined : remaining.some(hasRecord));
  repeatUntil(world, "the forced removal", remaining, isDone, () => {
    if (!remaining.some(hasRecord)) world.adminRequests.failover(rng.pick(coordinators), { giveUp });
  });
  for (const machine of remaining) machine.effectsLeft = -1;
}

/** Nodes of two lost sites confirm each other, which the protocol cannot prevent. */
function isOneRegionLost({ world, lost, members }: Sides): boolean {
  return new Set(lost.filter((m) => members.includes(m)).map(({ index }) => world.config.regions[index])).size === 1;
}

function restartRegion(sides: Sides): void {
  const { world, rng, lost } = sides;
  world.log("--- the lost machines restart");
  world.forcedPromotions.isUnconfirmed = isOneRegionLost(sides);
  for (const machine of lost) world.after(rng.below(1_000 * world.detectMs), () => machine.powerOn());
}

/** The operator confirms the region by mistake, which causes a split brain. */
function confirm({ world, rng, lost, members }: Sides): void {
  const blocked = lost.filter(
    (m) => members.includes(m) && m.loop?.state.volatile.blocked?.code === "region_unconfirmed",
  );
  const confirmRegion = world.config.regions[blocked[0]?.index ?? -1];
  if (confirmRegion === undefined) return;
  world.forcedPromotions.isUnconfirmed = false;
  const isDone = () => leaderOf(lost) !== undefined;
  repeatUntil(world, "the confirmation", lost, isDone, () =>
    world.adminRequests.failover(rng.pick(blocked), { confirmRegion }),
  );
  world.mark("confirmed_region_leads");
  writeFor(world, 1);
}

/** I9 for an operator's request, which is sent again after a refusal or crash. */
function repeatUntil(
  world: World,
  what: string,
  side: readonly Machine[],
  isDone: () => boolean,
  send: () => void,
): void {
  for (let detects = 0; !isDone(); detects += 3) {
    if (detects > REQUEST_DETECTS) world.violate("I9", `${what} did not complete: ${describe(side)}`);
    world.network.faultsDisabled = detects >= FAULTY_DETECTS;
    if (side.every(({ loop }) => loop?.state.volatile.leaderTransfer == null)) send();
    world.clients.write();
    world.run(world.nowUs + 3_000 * world.detectMs, isDone);
  }
  world.network.faultsDisabled = true;
}

function writeFor(world: World, detects: number): void {
  for (let i = 0; i < 2 * detects; i++) {
    world.clients.write();
    world.clients.read();
    world.run(world.nowUs + 500 * world.detectMs);
  }
}

function cut(
  world: World,
  what: "all" | "wal" | "sidecars",
  a: readonly Machine[],
  b: readonly Machine[],
  by: 1 | -1,
): void {
  world.network.cut(what, maskOf(a), maskOf(b), by);
  world.network.cut(what, maskOf(b), maskOf(a), by);
}

function maskOf(machines: readonly Machine[]): number {
  return machines.reduce((mask, { index }) => mask | (1 << index), 0);
}

function describe(machines: readonly Machine[]): string {
  return machines.map((m) => describeMachine(m)).join("; ");
}
