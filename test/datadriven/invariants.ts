import type { RulesetRecord } from "../../src/core/ruleset/ruleset.js";
import type { Machine } from "./machine.js";
import type { World } from "./world.js";

/** Checks I1. Returns one line for each acknowledged write that is missing on the newest established leader. */
export function checkLostWrites(world: World): string[] {
  const newest = establishedLeaders(world)[0];
  if (newest === undefined) return [];
  const machines = [...world.machines.values()];
  // After a restore, a write must remain in the previous data of some node, or in data that is not replaced yet (I14).
  const isRestored = machines.some(({ postgres }) => postgres.directories.some(({ name }) => name !== "copy"));
  const dataNodes = machines.filter(({ loop }) => loop?.state.config.witness !== true).map(({ postgres }) => postgres);
  const directories = isRestored
    ? dataNodes.flatMap((postgres) => [postgres, ...postgres.directories])
    : [newest.postgres];
  const held = new Set(directories.flatMap(({ log }) => log.map((e) => e.write)));
  return [...world.acknowledged.keys()]
    .filter((write) => !held.has(write))
    .map((write) => `LOST: ${write} was acknowledged and ${newest.id}, leader of term ${termOf(newest)}, lacks it`);
}

/** Checks I20. Returns one line for each acknowledged write that a node has truncated. */
export function checkTruncatedWrites({ machines, acknowledged, forfeited }: World): string[] {
  return [...machines.values()].flatMap(({ id, postgres }) =>
    postgres.tail.truncated
      .filter(({ write }) => write !== null && (acknowledged.has(write) || forfeited.has(write)))
      .map(({ write }) => `LOST: ${write} was acknowledged, and ${id} truncated it`),
  );
}

/** The newest established leader, to which a client would connect. */
export function newestLeader(world: World): Machine {
  const newest = establishedLeaders(world)[0];
  if (newest === undefined) throw new Error("no leader is established");
  return newest;
}

export function establishedLeaders(world: World): Machine[] {
  const leaders = [...world.machines.values()].filter((m) => m.loop?.state.volatile.leading?.stage === "established");
  return leaders.sort((a, b) => Number(termOf(b) - termOf(a)));
}

/** Exempts from I1 the commits that existed only on the force-removed nodes, or on witnesses named in the request. */
export function exemptForceRemovedWrites(world: World, { forceRemoved, writtenBy }: RulesetRecord): void {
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

/** Checks I3. Returns one line for each term with two leaders. */
export function checkOneLeaderPerTerm(world: World): string[] {
  const terms = [...world.machines.values()].map(termOf).filter((t) => t > 0n);
  return terms.filter((t, i) => terms.indexOf(t) !== i).map((t) => `ROGUE: two leaders of term ${t}`);
}

/**
 * Checks I8: with leases, no leader serves reads after a later one is established. Frozen processes are exempt because
 * they serve nothing. So is a server without its sidecar: the fencing watchdog would stop it, but scripts have no
 * watchdog.
 */
export function checkStaleReads(world: World): string[] {
  const newest = establishedLeaders(world)[0];
  if (newest?.leases !== true) return [];
  return [...world.machines.values()]
    .filter(
      ({ postgres, loop, frozen }) => loop !== null && !frozen && postgres.running && postgres.clientAccess === "open",
    )
    .filter(({ postgres }) => postgres.primary !== null && postgres.primary < termOf(newest))
    .map((m) => `STALE: ${m.id} serves reads of term ${m.postgres.primary}; ${newest.id} leads term ${termOf(newest)}`);
}

function termOf(machine: Machine): bigint {
  return machine.loop?.state.volatile.leading?.term ?? 0n;
}
