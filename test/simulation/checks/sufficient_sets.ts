/** Determines which sets of machines must be able to elect a leader (a "core"), and which are too small to commit. */

import { buildInitialRuleset } from "../../../src/core/proposal/decide.js";
import { regionOf } from "../../../src/core/ruleset/regions.js";
import type { Ruleset } from "../../../src/core/ruleset/ruleset.js";
import type { Position } from "../../../src/core/wal/position.js";
import { hasCaughtUp } from "../schedule/faults.js";
import type { Machine } from "../world/machine.js";
import type { Tip } from "../world/wal.js";
import { holds, lsnOf, positionOf, rulesetsOf } from "../world/wal.js";
import type { World } from "../world/world.js";
import type { Leader } from "./oracle.js";
import { hasQuorum, isRevoked, rulesetsInEffect } from "./oracle.js";

/** Only injected damage costs a machine its vote: a lost state file, lost data, or a snapshot until it has caught up. */
export function canVote(machine: Machine): boolean {
  if (machine.stateTorn || machine.refused !== null || !hasCaughtUp(machine)) return false;
  if (machine.disk === null) return true;
  if (machine.formerHost !== null && machine.disk.nonVoter) return false;
  // Beside an outdated copy of the leader, the election may wait for an operator.
  const isCopy = machine.disk.conditionalVote === true || machine.disk.location === "former";
  if (isCopy && machine.world.machines.some(({ formerHost }) => formerHost?.hasOutlivedCopyAsPrimary)) return false;
  if (machine.damaged && machine.disk.lostWal !== undefined && machine.disk.nonVoter) return false;
  return (
    !machine.damaged ||
    isRewinding(machine) ||
    machine.disk.bootstrapping !== 0n ||
    machine.postgres.hasData ||
    !machine.disk.hadData
  );
}

/** Whether a rewind has begun and not succeeded. The machine then votes, but is neither candidate nor source. */
function isRewinding({ postgres, loop }: Machine): boolean {
  return postgres.rewind.isIncomplete || loop?.state.volatile.postgres.data === "rewind_incomplete";
}

/**
 * Whether these machines must be able to elect a leader once repaired and connected. Considers both their flushed WAL
 * and the WAL that they are about to flush.
 */
export function mustElectLeader(world: World, set: readonly Machine[], canFetch = canGetWal): boolean {
  const voters = set.filter(canVote);
  // The current leader continues its ruleset change, and a decided marker is final.
  const targetRulesets = voters.flatMap((m) => {
    const change = m.loop?.state.volatile.leading?.change;
    return change == null || change.stage === "waiting" || change.stage === "voided" ? [] : [change.target];
  });
  return (
    targetRulesets.every((ruleset) => voters.some((candidate) => suffices(ruleset, candidate, voters, true))) &&
    mustElectLeaderWith(world, voters, (m) => m.postgres.flushed, canFetch) &&
    mustElectLeaderWith(world, voters, (m) => m.postgres.pending, canFetch)
  );
}

type WalOf = (machine: Machine) => Tip | null;

/**
 * Whether one of the machines can lead, given the rulesets in its own WAL or in a WAL that it catches up with, and the
 * votes of machines that are not ahead of it.
 */
function mustElectLeaderWith(
  world: World,
  voters: readonly Machine[],
  walOf: WalOf,
  canFetch: typeof canCatchUp,
): boolean {
  const withRulesets = voters.filter((m) => !isRewinding(m) && rulesetsOf(walOf(m)).length > 0);
  if (withRulesets.length === 0) {
    // No WAL contains a ruleset. Bootstrap requires all initial members, none of which may have had a ruleset before.
    const initialMembers = voters.filter((m) => world.initial.nodes.some((n) => n.id === m.id));
    return (
      initialMembers.length === world.initial.nodes.length &&
      voters.every((m) => m.incarnations <= 1 && (m.disk?.hadData !== true || m.disk.adopting != null))
    );
  }
  return withRulesets.some((source) => {
    const own = positionOf(walOf(source));
    const notNewer = voters.filter(
      (m) => !isNewer(positionOf(walOf(m) ?? (isRewinding(m) ? m.postgres.rewind.overwritten : null)), own),
    );
    // An election never uses the WAL of an observer, which a wiped member is too.
    const isMember = rulesetsInEffect(rulesetsOf(walOf(source))).some(({ members }) =>
      members.some(({ id, incarnation }) => id === source.id && incarnation === incarnationOf(source)),
    );
    const candidates = notNewer.filter((m) => m === source || (isMember && canFetch(m, source, walOf)));
    if (needsConfirmation(rulesetsInEffect(rulesetsOf(walOf(source))), notNewer)) return false;
    return candidates.some((candidate) =>
      rulesetsInEffect(rulesetsOf(walOf(source))).every((ruleset, i, all) =>
        suffices(ruleset, candidate, notNewer, i === all.length - 1),
      ),
    );
  });
}

/** Whether all these voters have restarted and are in one region, and a data member is in another. */
function needsConfirmation(rulesets: readonly Ruleset[], voters: readonly Machine[]): boolean {
  const members = rulesets.flatMap(({ members }) => members);
  const present = members.filter((m) => voters.some((v) => v.id === m.id && incarnationOf(v) === m.incarnation));
  const regions = new Set(present.flatMap((m) => regionOf(m) ?? []));
  const isElsewhere = (region: string | null) => region !== null && !regions.has(region);
  return (
    regions.size === 1 &&
    members.some((m) => m.witness !== true && isElsewhere(regionOf(m))) &&
    voters.every(({ id, loop }) => !present.some((m) => m.id === id) || loop?.state.volatile.restarted !== false)
  );
}

/**
 * Whether the candidate's WAL is a prefix of the source's, the source retains the rest, and no restore lies between them.
 * A set that fails only for this reason must report it (`chooseStranded`).
 */
function canCatchUp(candidate: Machine, source: Machine, walOf: WalOf): boolean {
  const [log, newest] = [walOf(candidate), walOf(source)];
  if (log === null || isRewinding(candidate) || rulesetsOf(log).length === 0 || !holds(newest, log)) return false;
  const restoreTerm = candidate.disk?.restoreTerm ?? 0n;
  if (positionOf(log).timeline < restoreTerm && restoreTerm <= positionOf(newest).timeline) return false;
  const { replication, witnessWal } = source.postgres;
  return replication.slots.retainsWalFrom(candidate.id, lsnOf(log)) && witnessWal.covers(lsnOf(log));
}

/** Whether the candidate must rebuild itself from a backup: design/elections.md#stranded-wal */
function canRestore(candidate: Machine, source: Machine, walOf: WalOf): boolean {
  const { world } = candidate;
  if (!world.config.hasBackups || !source.witness || rulesetsOf(walOf(candidate)).length === 0) return false;
  if (world.machines.some(({ disk }) => disk?.restoreTerm !== undefined)) return false;
  const { timeline } = positionOf(walOf(candidate));
  const isProven = rulesetsOf(walOf(source)).some(({ number }) => number.term > timeline);
  return isProven || positionOf(walOf(source)).timeline === timeline;
}

function canGetWal(candidate: Machine, source: Machine, walOf: WalOf): boolean {
  return canCatchUp(candidate, source, walOf) || canRestore(candidate, source, walOf);
}

function suffices(ruleset: Ruleset, candidate: Machine, set: readonly Machine[], mustBeEligible: boolean): boolean {
  const own = ruleset.members.find((m) => m.id === candidate.id);
  const isMember = own !== undefined && own.incarnation === incarnationOf(candidate);
  // A member with a different incarnation does not count.
  if (own !== undefined && !isMember) return false;
  if (mustBeEligible && own?.eligible !== true) return false;
  const known = (id: string, incarnation: string) => set.some((m) => m.id === id && incarnationOf(m) === incarnation);
  const members = new Set(ruleset.members.filter((m) => known(m.id, m.incarnation)).map((m) => m.id));
  return isRevoked(ruleset, members) && hasQuorum(ruleset, asLeader(candidate), known);
}

export function incarnationOf(machine: Machine): string {
  return machine.disk?.incarnation ?? "";
}

function asLeader(machine: Machine): Leader {
  return { id: machine.id, incarnation: incarnationOf(machine) };
}

function isNewer(x: Position, y: Position): boolean {
  return x.timeline !== y.timeline ? x.timeline > y.timeline : x.lsn > y.lsn;
}

/** Picks a random, usually minimal, set of machines that must elect a leader once repaired. Null if no set suffices. */
export function chooseCore(world: World): Machine[] | null {
  if (!mustElectLeader(world, world.machines)) return null;
  const rng = world.rng("core");
  let core = [...world.machines];
  // A relocation may need every other member.
  if (core.some(({ formerHost }) => formerHost !== null)) return core;
  const sequence = [...core];
  for (let i = sequence.length - 1; i > 0; i--) {
    const j = rng.below(i + 1);
    [sequence[i], sequence[j]] = [sequence[j] as Machine, sequence[i] as Machine];
  }
  for (const machine of sequence) {
    if (rng.below(4) === 0) continue;
    const smaller = core.filter((m) => m !== machine);
    if (mustElectLeader(world, smaller)) core = smaller;
  }
  return core;
}

/** A set with enough votes for an election, in which no eligible machine can get the newest WAL. Null if there is none. */
export function chooseStranded(world: World): Machine[] | null {
  const { machines } = world;
  const sets = Array.from({ length: 2 ** machines.length }, (_, mask) => machines.filter((m) => (mask >> m.index) & 1));
  const stranded = sets.filter((set) => mustElectLeader(world, set, () => true) && !mustElectLeader(world, set));
  return stranded.length === 0 ? null : world.rng("stranded").pick(stranded);
}

/** Removes random machines until the rest cannot acknowledge a commit. Null if none remain. */
export function chooseTooFew(world: World): Machine[] | null {
  const rng = world.rng("too few");
  let few = [...world.machines];
  while (few.length > 0 && mayCommit(world, few)) {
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
function mayCommit(world: World, set: readonly Machine[]): boolean {
  const inSet = (id: string) => set.some((m) => m.id === id);
  const withRulesets = world.machines.filter((m) => rulesetsOf(m.postgres.flushed).length > 0);
  if (withRulesets.length === 0) {
    // All initial members may have responded already, in which case a quorum is enough to proceed.
    const rules = buildInitialRuleset(world.initial);
    return set.some((m) => hasQuorum(rules, { id: m.id, incarnation: "" }, inSet));
  }
  return withRulesets.some((m) => {
    const live = rulesetsInEffect(rulesetsOf(m.postgres.flushed));
    return live.some((ruleset) => set.some((by) => hasQuorum(ruleset, asLeader(by), inSet)));
  });
}

/** Whether these are all machines, and none has suffered permanent damage. */
export function isIntact({ machines }: World, set: readonly Machine[]): boolean {
  return machines.every((m) => set.includes(m) && !m.damaged);
}
