import type { Position } from "../../../src/core/log/position.js";
import { firstRules } from "../../../src/core/proposal/decide.js";
import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import { hasCaughtUp } from "../schedule/faults.js";
import type { Machine } from "../world/machine.js";
import type { Tip } from "../world/wal.js";
import { holds, lsnOf, positionOf, rulesetsOf } from "../world/wal.js";
import type { World } from "../world/world.js";
import type { Leader } from "./oracle.js";
import { enough, obliging, revoked } from "./oracle.js";

/** Whether the machine's answer counts in a recruitment. After a rewind it counts only when the machine has caught up. */
export function usable(machine: Machine): boolean {
  return returns(machine) && machine.disk?.nonVoter !== true;
}

/** Whether this machine can take part again: it has lost neither its state file nor its data. */
export function returns(machine: Machine): boolean {
  if (machine.stateTorn || machine.refused !== null || !hasCaughtUp(machine)) return false;
  if (machine.disk === null) return true;
  return machine.disk.founding !== 0n || machine.postgres.hasData || !machine.disk.hadData;
}

/**
 * Whether these machines must be able to elect a leader once they are healed and connected. Counted from the logs on their
 * disks, and from the WAL that they are about to flush.
 */
export function mustSucceed(world: World, set: readonly Machine[]): boolean {
  const able = set.filter(usable);
  // A leader in office goes on with its change of the rules, and a decided mark is final.
  const wanted = able.flatMap((m) => {
    const change = m.loop?.state.volatile.leading?.change;
    return change == null || change.stage === "waiting" || change.stage === "voided" ? [] : [change.target];
  });
  return (
    wanted.every((ruleset) => able.some((candidate) => suffices(ruleset, candidate, able, true))) &&
    mustSucceedBy(world, able, (m) => m.postgres.flushed) &&
    mustSucceedBy(world, able, (m) => m.postgres.pending)
  );
}

type LogOf = (machine: Machine) => Tip | null;

/** Whether one of them can lead, by the rules of its own log or of one that it catches up with, and the votes of older logs. */
function mustSucceedBy(world: World, able: readonly Machine[], logOf: LogOf): boolean {
  const withRules = able.filter((m) => rulesetsOf(logOf(m)).length > 0);
  if (withRules.length === 0) {
    // No log has a ruleset: only all founders together may found, and only if none ever held other data.
    const founders = able.filter((m) => world.initial.nodes.some((n) => n.id === m.id));
    return (
      founders.length === world.initial.nodes.length &&
      able.every((m) => m.incarnations <= 1 && m.disk?.hadData !== true)
    );
  }
  return withRules.some((source) => {
    const own = positionOf(logOf(source));
    const notNewer = able.filter((m) => !newer(positionOf(logOf(m)), own));
    // No election takes the log of an observer.
    const isMember = obliging(rulesetsOf(logOf(source))).some(({ cohort }) =>
      cohort.some(({ id }) => id === source.id),
    );
    const candidates = notNewer.filter(
      (m) => m === source || (isMember && canCatchUp(logOf(m), logOf(source)) && keepsWalOf(source, m, logOf(m))),
    );
    return candidates.some((candidate) =>
      obliging(rulesetsOf(logOf(source))).every((ruleset, i, all) =>
        suffices(ruleset, candidate, notNewer, i === all.length - 1),
      ),
    );
  });
}

/** Whether a candidate can take the missing WAL from this source: its own log must be a part of the source's. */
function canCatchUp(log: Tip | null, source: Tip | null): boolean {
  return log !== null && rulesetsOf(log).length > 0 && holds(source, log);
}

/** Whether the source still has the WAL that the candidate lacks. */
function keepsWalOf(source: Machine, candidate: Machine, log: Tip | null): boolean {
  if (log === null) return false;
  const { replication, witnessLog } = source.postgres;
  return replication.slots.keepsWalFrom(candidate.id, lsnOf(log)) && witnessLog.covers(lsnOf(log));
}

function suffices(ruleset: Ruleset, candidate: Machine, set: readonly Machine[], mustBeEligible: boolean): boolean {
  const own = ruleset.cohort.find((m) => m.id === candidate.id);
  const isMember = own !== undefined && own.incarnation === incarnationOf(candidate);
  // A member under another incarnation does not count.
  if (own !== undefined && !isMember) return false;
  if (mustBeEligible && own?.eligible !== true) return false;
  const known = (id: string, incarnation: string) => set.some((m) => m.id === id && incarnationOf(m) === incarnation);
  const members = new Set(ruleset.cohort.filter((m) => known(m.id, m.incarnation)).map((m) => m.id));
  return revoked(ruleset, members) && enough(ruleset, leaderBy(candidate), known);
}

export function incarnationOf(machine: Machine): string {
  return machine.disk?.incarnation ?? "";
}

function leaderBy(machine: Machine): Leader {
  return { id: machine.id, incarnation: incarnationOf(machine) };
}

function newer(x: Position, y: Position): boolean {
  return x.timeline !== y.timeline ? x.timeline > y.timeline : x.lsn > y.lsn;
}

/** Draws the smallest set of machines that must succeed once they are healed; null if even all machines need not. */
export function chooseCore(world: World): Machine[] | null {
  if (!mustSucceed(world, world.machines)) return null;
  const rng = world.rng("core");
  let core = [...world.machines];
  const order = [...core];
  for (let i = order.length - 1; i > 0; i--) {
    const j = rng.below(i + 1);
    [order[i], order[j]] = [order[j] as Machine, order[i] as Machine];
  }
  for (const machine of order) {
    if (rng.below(4) === 0) continue;
    const smaller = core.filter((m) => m !== machine);
    if (mustSucceed(world, smaller)) core = smaller;
  }
  return core;
}

/** The largest set of machines that need not succeed: one more copy would make the difference. */
export function chooseTooFew(world: World): Machine[] | null {
  const rng = world.rng("too few");
  let few = [...world.machines];
  while (few.length > 0 && mayGoOn(world, few)) {
    const out = rng.pick(few);
    few = few.filter((m) => m !== out);
  }
  return few.length === 0 ? null : few;
}

/**
 * Whether a leader in office, or a new one, might still get a commit acknowledged by these machines. A non-voter counts as a
 * copy for a leader in office. An undecided ruleset may become void, or be decided and end the rules before it.
 */
function mayGoOn(world: World, set: readonly Machine[]): boolean {
  const inSet = (id: string) => set.some((m) => m.id === id);
  const withRules = world.machines.filter((m) => rulesetsOf(m.postgres.flushed).length > 0);
  if (withRules.length === 0) {
    // All founders may have answered already: then a quorum is enough to go on.
    const rules = firstRules(world.initial);
    return set.some((m) => enough(rules, { id: m.id, incarnation: "" }, inSet));
  }
  return withRules.some((m) => {
    const live = obliging(rulesetsOf(m.postgres.flushed));
    return live.some((ruleset) => set.some((by) => enough(ruleset, leaderBy(by), inSet)));
  });
}
