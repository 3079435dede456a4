import { findSelfAckName } from "../../src/core/quorum/enforcement.js";
import type { Lsn } from "../../src/core/wal/lsn.js";
import type { Machine } from "./machine.js";
import type { PostgresModel } from "./postgres_model.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

/** Commits a client write on this node. The commit waits for the acks that `synchronous_standby_names` requires. */
export function writeAt(world: ScriptedCluster, { id, postgres }: Machine, write: string, bytes?: string): void {
  if (postgres.primary === null || postgres.clientAccess === "closed") return world.print(`${id} refuses ${write}`);
  if (postgres.isSuspended) return world.print(`${id} does not respond to ${write}`);
  const lsn = postgres.append(postgres.primary, { write, ...(bytes === undefined ? {} : { bytes: BigInt(bytes) }) });
  world.unacknowledged.set(write, { leader: id, term: postgres.primary, lsn });
  world.print(`${id} writes ${write} at ${postgres.primary}:${lsn}`);
  if (findSelfAckName(postgres.names) !== null) releaseCommits(world, postgres);
}

/** Releases commits as PostgreSQL does, once enough standbys in `synchronous_standby_names` have flushed them. */
export function releaseCommits(world: ScriptedCluster, leader: PostgresModel): void {
  const listed = [...leader.names.matchAll(/"([^"]+)"/g)].map((m) => m[1]);
  const { senders } = leader.observation();
  for (const [write, waits] of world.unacknowledged) {
    // The sessions of an earlier term were terminated with it.
    if (waits.leader !== leader.id || waits.term !== leader.primary) continue;
    const holding = listed.flatMap((name) =>
      senders.filter((s) => s.name === name && s.streaming && s.flushLsn >= waits.lsn),
    );
    if (holding.length < Number(/^ANY (\d+)/.exec(leader.names)?.[1])) continue;
    world.unacknowledged.delete(write);
    world.acknowledged.set(write, waits.term);
    world.print(
      `${leader.id} acknowledges ${write} to its client (${holding.map((s) => s.name.split("@")[0]).join(", ")})`,
    );
  }
}

/** Delivers an ack that a follower sent before it stopped (design/invariants.md#h10). */
export function deliverAck(world: ScriptedCluster, link: string): void {
  const [from = "", to = ""] = link.split("->");
  const lsn: Lsn | undefined = world.acksInFlight.get(link);
  if (lsn === undefined) throw new Error(`no ack is in flight on ${link}`);
  world.acksInFlight.delete(link);
  const leader = world.machine(to).postgres;
  if (leader.primary === null) return world.print(`${to} is no longer a primary and ignores the ack of ${from}`);
  world.print(`${to} receives the ack of ${from} up to ${lsn}`);
  leader.senders.set(from, lsn);
  releaseCommits(world, leader);
}
