import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import type { Machine } from "../world/machine.js";
import type { World } from "../world/world.js";
import { canParticipate, canVote, incarnationOf, mustElectLeader } from "./sufficient_sets.js";

/**
 * A run must end with this many failure detection timeouts without an election. Slow nodes take longer to start one.
 */
const QUIET_DETECTS = 2;
const QUIET_DETECTS_SLOW = 10;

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
  world.run(until, () => quietUntil > 0 && world.nowUs >= quietUntil);
  finished = true;
  if (quietUntil > 0 && world.nowUs >= quietUntil) return true;
  // The leader may have decided a ruleset that requires frozen machines while they still appeared connected.
  if (!mustElectLeader(world, core)) {
    const rewound = core.some((m) => canParticipate(m) && !canVote(m));
    world.mark(rewound ? "core_without_a_rewound_vote" : "core_outgrown");
    return false;
  }
  const states = core.map((m) => describeMachine(m)).join("; ");
  return world.violate(
    "I9",
    `${core.map((m) => m.id).join(", ")} are sufficient, but did not converge within ${(until / 1e6).toFixed(0)} ` +
      `s: ${states}`,
  );
}

/** A server listens exactly if it accepts clients: docs/development/protocol.md#tcp-listener */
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
  if (!canParticipate(machine)) return true;
  const isMember = ruleset.cohort.some((m) => m.id === machine.id && m.incarnation === incarnationOf(machine));
  const { admitObservers, observers } = machine.world.config;
  const invited = [...observers, ...(leader.loop?.state.volatile.leading?.invited ?? [])];
  const wiped = ruleset.cohort.some((m) => m.id === machine.id);
  if (!isMember && !(admitObservers && (wiped || invited.includes(machine.id)))) return true;
  const state = machine.loop?.state;
  // A node in no ruleset that promised a higher term waits for that term (docs/development/protocol.md#adding-nodes).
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
