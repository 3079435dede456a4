import { followerName } from "../../src/core/quorum/sync_standby_names.js";
import type { Machine } from "./machine.js";
import type { ScriptedCluster } from "./scripted_cluster.js";

/** Streams from a relay, which forwards whatever WAL it has while the slot exists. Returns whether anything changed. */
export function streamFromRelay(world: ScriptedCluster, { id, postgres }: Machine, relay: Machine): boolean {
  for (const other of world.machines.values()) other.postgres.senders.delete(id);
  const [streamed, before] = [postgres.streaming, postgres.log];
  postgres.streaming =
    relay.postgres.running &&
    relay.postgres.relaySlots.includes(followerName(id, postgres.receiver?.term ?? 0n)) &&
    world.connected(relay.id, id) &&
    !world.holds.has(`wal ${relay.id}->${id}`);
  if (postgres.streaming && !world.holds.has(`lag ${relay.id}->${id}`)) postgres.streamFrom(relay.postgres);
  const { timeline } = postgres.position;
  if (before !== postgres.log && timeline > world.durableOf(world.machine(id)).promise.term)
    world.print(`VIOLATION: ${relay.id} relayed timeline ${timeline} to ${id}, which has not promised that term`);
  return streamed !== postgres.streaming || before !== postgres.log;
}
