/** Determines which sets of machines must be able to elect a leader (a "core"), and which are too small to commit. */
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

/** Whether the machine is a voter. After a rewind, it regains its vote only when it has caught up. */
export function usable(machine: Machine): boolean {
  return returns(machine) && machine.disk?.nonVoter !== true;
}

/** Whether the machine can participate again, having lost neither its state file nor its data. */
export function returns(machine: Machine): boolean {
  if (machine.stateTorn || machine.refused !== null || !hasCaughtUp(machine)) return false;
  if (machine.disk === null) return true;
  return machine.disk.founding !== 0n || machine.postgres.hasData || !machine.disk.hadData;
}

/**
 * Whether these machines must be able to elect a leader once repaired and connected. Considers both their flushed WAL
 * and the WAL that they are about to flush.
 */
export function mustSucceed(world: World, set: readonly Machine[]): boolean {
  const able = set.filter(usable);
  // The current leader continues its ruleset change, and a decided marker is final.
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

/**
 * Whether one of the machines can lead, given the rulesets in its own WAL or in a WAL that it catches up with, and the
 * votes of machines that are not ahead of it.
 */
function mustSucceedBy(world: World, able: readonly Machine[], logOf: LogOf): boolean {
  const withRules = able.filter((m) => rulesetsOf(logOf(m)).length > 0);
  if (withRules.length === 0) {
    // No WAL contains a ruleset. Bootstrap requires all initial members, none of which may have had data before.
    const founders = able.filter((m) => world.initial.nodes.some((n) => n.id === m.id));
    return (
      founders.length === world.initial.nodes.length &&
      able.every((m) => m.incarnations <= 1 && m.disk?.hadData !== true)
    );
  }
  return withRules.some((source) => {
    const own = positionOf(logOf(source));
    const notNewer = able.filter((m) => !newer(positionOf(logOf(m)), own));
    // An election never uses an observer's WAL.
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

/** A candidate can catch up only if its WAL is a prefix of the source's. */
function canCatchUp(log: Tip | null, source: Tip | null): boolean {
  return log !== null && rulesetsOf(log).length > 0 && holds(source, log);
}

/** Whether the source still retains the WAL that the candidate is missing. */
function keepsWalOf(source: Machine, candidate: Machine, log: Tip | null): boolean {
  if (log === null) return false;
  const { replication, witnessLog } = source.postgres;
  return replication.slots.keepsWalFrom(candidate.id, lsnOf(log)) && witnessLog.covers(lsnOf(log));
}

function suffices(ruleset: Ruleset, candidate: Machine, set: readonly Machine[], mustBeEligible: boolean): boolean {
  const own = ruleset.cohort.find((m) => m.id === candidate.id);
  const isMember = own !== undefined && own.incarnation === incarnationOf(candidate);
  // A member with a different incarnation does not count.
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

/** Picks a random, usually minimal, set of machines that must elect a leader once repaired. Null if no set suffices. */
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

/** Removes random machines until the rest cannot acknowledge a commit. Null if none remain. */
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
 * Whether these machines might acknowledge a commit under the current leader or a new one. A non-voter still counts
 * toward the current leader's quorum. An undecided ruleset may become void, or be decided and supersede the earlier
 * ones.
 */
function mayGoOn(world: World, set: readonly Machine[]): boolean {
  const inSet = (id: string) => set.some((m) => m.id === id);
  const withRules = world.machines.filter((m) => rulesetsOf(m.postgres.flushed).length > 0);
  if (withRules.length === 0) {
    // All initial members may have responded already, in which case a quorum is enough to proceed.
    const rules = firstRules(world.initial);
    return set.some((m) => enough(rules, { id: m.id, incarnation: "" }, inSet));
  }
  return withRules.some((m) => {
    const live = obliging(rulesetsOf(m.postgres.flushed));
    return live.some((ruleset) => set.some((by) => enough(ruleset, leaderBy(by), inSet)));
  });
}
