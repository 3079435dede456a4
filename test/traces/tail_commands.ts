import type { Machine } from "./machine.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

/**
 *   on · off          before `start`: set `rejoin.truncate`
 *   long              crash recovery would take long
 *   recycled          the WAL before the current position is gone
 *   written WRITE     the page of this write has reached the disk
 *   loses WRITE       while down: the WAL from this write on is gone, which no policy tolerates
 *   committed LSN     while down: the positions file is outdated
 *   unstarted         while down: pg_control still shows a primary
 *   recovered         PostgreSQL accepts SQL
 */
export function tailCommand(world: ScriptedCluster, machine: Machine, [word, argument = ""]: readonly string[]): void {
  const { postgres, known, loop } = machine;
  const index = postgres.log.findIndex(({ write }) => write === argument);
  if (word === "on" || word === "off") postgres.tail.isEnabled = word === "on";
  else if (word === "long") postgres.tail.isRecoveryLong = true;
  else if (word === "recycled") postgres.tail.oldestLsn = postgres.position.lsn;
  else if (word === "unstarted") postgres.tail.isInProduction = true;
  else if (word === "written") postgres.tail.written = postgres.log[index];
  else if (word === "loses") {
    postgres.log = postgres.log.slice(0, index);
    if (world.acknowledged.delete(argument)) world.forfeited.add(argument);
  } else if (word === "committed") {
    const committed = { ...postgres.position, lsn: BigInt(argument) };
    machine.known = { flushed: known?.flushed ?? null, committed };
  } else if (word === "recovered") {
    loop?.deliver({ kind: "postgres", report: { kind: "sql_accepted" } });
    machine.lastObservation = "";
    world.settle();
  } else throw new Error(`unknown command tail ${word}`);
}
