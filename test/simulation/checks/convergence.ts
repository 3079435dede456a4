import { OBSERVERS_MAX } from "../../../src/core/limits.js";
import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import { statusOf } from "../../../src/core/status/status.js";
import type { Machine } from "../world/machine.js";
import type { World } from "../world/world.js";
import { canVote, incarnationOf, isIntact, mustElectLeader } from "./sufficient_sets.js";

/**
 * A run must end with this many failure detection timeouts without an election. Slow nodes take longer to start one.
 */
const QUIET_DETECTS = 2;
const QUIET_DETECTS_SLOW = 10;
/** How often a run that has not converged checks whether its machines are still sufficient. */
const RECHECK_US = 120_000_000;

/**
 * I9: waits until a leader is established, writes are acknowledged, the others follow, and elections have stopped.
 * @returns false if the ruleset has changed so that these machines are no longer sufficient.
 */
export function waitForConvergence(world: World, core: readonly Machine[], boundUs: number): boolean {
  const detectUs = world.config.detectMs * 1000;
  const quietUs = (world.config.slowAtTheEnd > 0 ? QUIET_DETECTS_SLOW : QUIET_DETECTS) * detectUs;
  const until = world.nowUs + boundUs;
  let write = -1;
  let acknowledgedTerm = 0n;
  let quietUntil = 0;
  let finished = false;
  const poll = () => {
    if (finished) return;
    const leader = leaderOf(core);
    const term = highestTerm(core);
    if (write >= 0 && world.clients.ledger[write] === "acknowledged" && leader !== undefined) {
      if (!isSettled(core) || core.some(stopsClients) || term !== acknowledgedTerm || quietUntil === 0)
        quietUntil = world.nowUs + quietUs;
      acknowledgedTerm = term;
    } else {
      quietUntil = 0;
      if (write < 0 || world.clients.ledger[write] !== "waiting") write = world.clients.write((m) => core.includes(m));
    }
    world.after(detectUs / 4, poll);
  };
  poll();
  const hasConverged = () => quietUntil > 0 && world.nowUs >= quietUntil;
  const isOutgrown = () => !isIntact(world, core) && !mustElectLeader(world, core);
  do world.run(Math.min(until, world.nowUs + RECHECK_US), hasConverged);
  while (world.nowUs < until && !hasConverged() && !(isOutgrown() && reportsReason(core)));
  finished = true;
  if (hasConverged()) return true;
  // The leader may have decided a ruleset that requires frozen machines while they still appeared connected.
  if (isOutgrown()) {
    world.mark("core_outgrown");
    waitForVerdict(world, core, boundUs);
    return false;
  }
  const states = core.map((m) => describeMachine(m)).join("; ");
  return world.violate(
    "I9",
    `${core.map((m) => m.id).join(", ")} are sufficient, but did not converge within ${(until / 1e6).toFixed(0)} ` +
      `s: ${states}`,
  );
}

/** A blocked cluster must report that for this many failure detection timeouts, without starting a term. */
const BLOCKED_DETECTS = 12;

/** I9 for machines that need not elect a leader: unless they have one, they report why, and stop holding elections. */
export function waitForVerdict(world: World, set: readonly Machine[], boundUs: number): void {
  const untilUs = world.nowUs + boundUs;
  for (let steady = 0; steady < BLOCKED_DETECTS;) {
    if (world.nowUs > untilUs)
      world.violate("I9", `no leader, and no steady report of the reason: ${set.map(describeMachine).join("; ")}`);
    const term = highestTerm(set);
    world.run(world.nowUs + world.detectMs * 1000);
    steady = term === highestTerm(set) && (leaderOf(set) !== undefined || reportsReason(set)) ? steady + 1 : 0;
  }
  if (leaderOf(set) === undefined) world.mark("blocked_and_reported");
}

/** `quorate status` shows the `blocked` of any reachable node, and why each non-voter has no vote. */
function reportsReason(set: readonly Machine[]): boolean {
  const statuses = set.flatMap(({ loop }) => (loop === null ? [] : [statusOf(loop.state)]));
  return (
    statuses.some(({ blocked }) => blocked !== null) || statuses.every(({ voter, whyNot }) => !voter && whyNot !== null)
  );
}

/** A server listens exactly if it accepts clients: design/rejoining.md#tcp-listener */
function stopsClients({ loop, postgres }: Machine): boolean {
  const config = loop?.state.config;
  if (config === undefined || config.timings.rejectMs === 0 || config.witness === true) return false;
  // Drivers try the next host after SQLSTATE 57P03.
  if (!postgres.hotStandby.acceptsSql) return false;
  return postgres.running && postgres.unmanagedRole === null && postgres.listens !== (postgres.clientAccess === "open");
}

/** Whether exactly one leader accepts clients, no ruleset change is in progress, and all members stream from it. */
export function isSettled(core: readonly Machine[]): boolean {
  const leader = leaderOf(core);
  const leading = leader?.loop?.state.volatile.leading;
  if (leader === undefined || leading == null || leading.change !== null || leading.decidedMarker !== "durable")
    return false;
  return core.every((m) => m === leader || follows(m, leader, leading.ruleset));
}

export function leaderOf(core: readonly Machine[]): Machine | undefined {
  const leaders = core.filter(
    (m) => m.loop?.state.volatile.leading?.stage === "established" && m.postgres.clientAccess === "open",
  );
  return leaders.length === 1 ? leaders[0] : undefined;
}

function follows(machine: Machine, leader: Machine, ruleset: Ruleset): boolean {
  if (!canVote(machine)) return true;
  const isMember = ruleset.members.some((m) => m.id === machine.id && m.incarnation === incarnationOf(machine));
  const { admitObservers, observers } = machine.world.config;
  const invited = [...observers, ...(leader.loop?.state.volatile.leading?.invited ?? [])];
  const wiped = ruleset.members.some((m) => m.id === machine.id);
  if (!isMember && !(admitObservers && (wiped || invited.includes(machine.id)))) return true;
  const served = leader.loop?.state.volatile.leading?.served ?? [];
  const otherObservers = served.filter(({ id }) => id !== machine.id && !ruleset.members.some((m) => m.id === id));
  if (!wiped && otherObservers.length >= OBSERVERS_MAX) return true;
  const state = machine.loop?.state;
  // A node in no ruleset that promised a higher term waits for that term (design/membership.md#adding-nodes).
  const leaderTerm = leader.loop?.state.volatile.leading?.term ?? 0n;
  if (!isMember && state !== undefined && state.durable.promise.term > leaderTerm) return true;
  return state?.volatile.following?.leader === leader.id && state.volatile.postgres.streaming;
}

export function highestTerm(core: readonly Machine[]): bigint {
  let highest = 0n;
  for (const { loop } of core) {
    const term = loop?.state.durable.promise.term ?? 0n;
    if (term > highest) highest = term;
  }
  return highest;
}

export function describeMachine(machine: Machine): string {
  const state = machine.loop?.state;
  if (state === undefined) return `${machine.id} down${machine.refused === null ? "" : ` (${machine.refused})`}`;
  const { leading, following, election, blocked, postgres } = state.volatile;
  const role =
    leading !== null
      ? `leads ${leading.term} ${leading.stage}`
      : following !== null
        ? `follows ${following.leader}@${following.term}`
        : "idle";
  return `${machine.id} promised ${state.durable.promise.term}, ${role}, ${election.stage}, ${postgres.process}${postgres.streaming ? " streaming" : ""}${postgres.op === null ? "" : ` ${postgres.op.what}`}${blocked === null ? "" : `, blocked: ${blocked.code}`}`;
}
