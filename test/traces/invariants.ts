import type { NodeId, RulesetRecord } from "../../src/core/ruleset/ruleset.js";
import type { Term } from "../../src/core/wal/position.js";
import type { Machine } from "./machine.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

/** Matches trace lines that report an invariant violation or a failed step. No script may expect one. */
export const BROKEN = /FATAL|VIOLATION/;

/**
 * The cluster-wide checks that run after every step. Returns one line per violation. I3 and I8 do not hold between
 * force-removed nodes and the others (design/regions.md#forks).
 */
export function checkCluster(world: ScriptedCluster): string[] {
  const machines = [...world.machines.values()];
  const { forceRemoved } = world;
  for (const { loop } of machines)
    for (const { id } of loop?.state.volatile.leading?.request.forceRemoved ?? []) forceRemoved.add(id);
  const sideOf = (id: NodeId) => forceRemoved.has(id);
  const lines = [...checkOneLeaderPerTerm(machines, world.leaders, sideOf), ...checkTruncatedWrites(world)];
  const newest = establishedLeaders(world)[0];
  if (newest === undefined) return lines;
  const side = machines.filter(({ id }) => sideOf(id) === sideOf(newest.id));
  return [...lines, ...checkLostWrites(world, newest), ...checkStaleReads(side, newest)];
}

/** At the end of a block, the current leaders must satisfy I3 and I8 even after a forced removal. */
export function checkEndOfBlock(world: ScriptedCluster): string[] {
  const machines = [...world.machines.values()];
  const newest = establishedLeaders(world)[0];
  return [
    ...checkCluster(world),
    ...checkOneLeaderPerTerm(machines, new Map(), () => true),
    ...(newest === undefined ? [] : [...checkStaleReads(machines, newest), ...checkReplacedLeader(world, newest)]),
  ];
}

/** Checks I1: the newest established leader has every write that was acknowledged in its term or an earlier one. */
function checkLostWrites(world: ScriptedCluster, newest: Machine): string[] {
  return missingWrites(world, newest)
    .filter(([, term]) => term <= termOf(newest))
    .map(
      ([write]) =>
        `VIOLATION I1: ${write} was acknowledged and ${newest.id}, leader of term ${termOf(newest)}, lacks it`,
    );
}

/**
 * Without leases, a replaced leader may outlive its successor. That loses no write, but a block must not end there,
 * because I1 would remain unchecked for the successor's writes.
 */
function checkReplacedLeader(world: ScriptedCluster, newest: Machine): string[] {
  return missingWrites(world, newest)
    .filter(([, term]) => term > termOf(newest))
    .map(
      ([write, term]) => `VIOLATION: ${newest.id} is the newest leader, and lacks ${write} of the later term ${term}`,
    );
}

function missingWrites(world: ScriptedCluster, newest: Machine): (readonly [string, Term])[] {
  if (world.acknowledged.size === 0) return [];
  const machines = [...world.machines.values()];
  // After a restore, a write must remain in the previous data of some node, or in data that is not replaced yet (I14).
  const isRestored = machines.some(({ postgres }) => postgres.directories.some(({ name }) => name !== "copy"));
  const dataNodes = machines.filter(({ loop }) => loop?.state.config.witness !== true).map(({ postgres }) => postgres);
  const directories = isRestored
    ? dataNodes.flatMap((postgres) => [postgres, ...postgres.directories])
    : [newest.postgres];
  const held = new Set(directories.flatMap(({ log }) => log.map((e) => e.write)));
  return [...world.acknowledged].filter(([write]) => !held.has(write));
}

/** Checks I20. Returns one line for each acknowledged write that a node has truncated. */
function checkTruncatedWrites({ machines, acknowledged, forfeited }: ScriptedCluster): string[] {
  return [...machines.values()].flatMap(({ id, postgres }) =>
    postgres.tail.truncated
      .filter(({ write }) => write !== null && (acknowledged.has(write) || forfeited.has(write)))
      .map(({ write }) => `VIOLATION I20: ${write} was acknowledged, and ${id} truncated it`),
  );
}

/** The newest established leader, to which a client would connect. */
export function newestLeader(world: ScriptedCluster): Machine {
  const newest = establishedLeaders(world)[0];
  if (newest === undefined) throw new Error("no leader is established");
  return newest;
}

export function establishedLeaders(world: ScriptedCluster): Machine[] {
  const leaders = [...world.machines.values()].filter((m) => m.loop?.state.volatile.leading?.stage === "established");
  return leaders.sort((a, b) => Number(termOf(b) - termOf(a)));
}

/** Exempts from I1 the commits that existed only on the force-removed nodes, or on witnesses named in the request. */
export function exemptForceRemovedWrites(world: ScriptedCluster, { forceRemoved, writtenBy }: RulesetRecord): void {
  if (forceRemoved === undefined) return;
  const isLeft = (machine: Machine) =>
    !forceRemoved.some((n) => n.incarnation === world.durableOf(machine).incarnation);
  // An observer may be on the side of the removed nodes.
  const isReachable = ({ id }: Machine) => !world.cuts.has(`${writtenBy}->${id}`);
  const stranded = world.machines.get(writtenBy)?.loop?.state.volatile.leaderTransfer?.forceRemoval?.stranded ?? [];
  const left = [...world.machines.values()]
    .filter((machine) => isLeft(machine) && isReachable(machine) && !stranded.includes(machine.id))
    .flatMap(({ postgres }) => postgres.log.map((e) => e.write));
  for (const write of world.acknowledged.keys()) {
    if (left.includes(write)) continue;
    world.acknowledged.delete(write);
    world.forfeited.add(write);
    world.print(`${write} was acknowledged, but only force-removed nodes had it`);
  }
}

/** Checks I3: a term has one leader, even after that leader has stepped down or crashed. */
function checkOneLeaderPerTerm(
  machines: readonly Machine[],
  leaders: ScriptedCluster["leaders"],
  sideOf: (id: NodeId) => boolean,
): string[] {
  return machines.flatMap((machine) => {
    const [term, id] = [termOf(machine), machine.id];
    const earlier = leaders.get(term) ?? [];
    if (term === 0n || earlier.includes(id)) return [];
    leaders.set(term, [...earlier, id]);
    return earlier
      .filter((other) => sideOf(other) === sideOf(id))
      .map((other) => `VIOLATION I3: ${other} and ${id} both became leader of term ${term}`);
  });
}

/**
 * Checks I8: with leases, no leader serves reads after a later one is established. Frozen and suspended processes are
 * exempt because they serve nothing. So is a server without its sidecar: the fencing watchdog would stop it, but in
 * scripts it has no timer.
 */
function checkStaleReads(machines: readonly Machine[], newest: Machine): string[] {
  if (!newest.leases) return [];
  return machines
    .filter(
      ({ postgres, loop, frozen }) => loop !== null && !frozen && postgres.running && postgres.clientAccess === "open",
    )
    .filter(({ postgres }) => !postgres.isSuspended && postgres.primary !== null && postgres.primary < termOf(newest))
    .map(
      (m) =>
        `VIOLATION I8: ${m.id} serves reads of term ${m.postgres.primary}; ${newest.id} leads term ${termOf(newest)}`,
    );
}

function termOf(machine: Machine): bigint {
  return machine.loop?.state.volatile.leading?.term ?? 0n;
}
