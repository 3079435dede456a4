import type { Postgres } from "./postgres.js";
import { isRelayed } from "./relay_slots.js";
import type { Slots } from "./slots.js";
import { holds, lsnOf } from "./wal.js";

/** Suffix of a candidate's application_name during catch-up, which keeps it from counting as a follower. */
export const CATCH_UP_SUFFIX = "c";

/** Whether a server accepts a replication connection under this name, ignoring divergence. */
export function acceptsConnection(self: Postgres, slots: Slots, down: Postgres, name: string): boolean {
  const { machine } = self;
  const { world } = machine;
  if (!self.running || !self.listens || self.suspension.isActive || self.flushed === null) return false;
  if (!world.network.bothWays(machine.index, down.machine.index, "wal")) return false;
  const { acceptsSql, servesWal } = self.hotStandby;
  if (!acceptsSql && !(servesWal && name.endsWith(CATCH_UP_SUFFIX))) return false;
  const mayCascade = name.endsWith(CATCH_UP_SUFFIX) || isRelayed(name) || machine.rng.chance(world.config.cascades);
  if (self.primary === null && !mayCascade) return false;
  if (self.system !== down.system) return false;
  const { id } = down.machine;
  const hasSlot = slots.has(id, down.replication.slot);
  if (self.primary !== null && !hasSlot && !world.config.slotless) {
    world.mark("slot_missing");
    return false;
  }
  const from = lsnOf(down.flushed ?? self.flushed);
  return slots.retainsWalFrom(id, from) && self.witnessWal.covers(from);
}

/** Whether the source has removed WAL that this follower needs. A walsender reports this on connection. */
export function hasRemovedWal(
  { machine, running, replication, witnessWal }: Postgres,
  { machine: down, flushed }: Postgres,
): boolean {
  if (!running || !machine.world.network.bothWays(machine.index, down.index, "wal")) return false;
  if (flushed === null) return false;
  const from = lsnOf(flushed);
  return !replication.slots.retainsWalFrom(down.id, from) || !witnessWal.covers(from);
}

/** Whether PostgreSQL accepts a diverged follower, as it sometimes does (design/postgres.md#trap-1). */
export function admitsDiverged({ machine, flushed }: Postgres, down: Postgres): boolean {
  const { world } = machine;
  if (holds(down.flushed, flushed)) return false;
  world.mark("diverged_dial_refused");
  if (!machine.rng.chance(world.config.falseAcks)) return false;
  world.mark("diverged_let_in");
  return true;
}

export function markObserver({ machine }: Postgres, id: string, incarnation: string): void {
  const ruleset = machine.loop?.state.volatile.leading?.ruleset;
  if (ruleset === undefined || ruleset.members.some((m) => m.id === id && m.incarnation === incarnation)) return;
  machine.world.mark("observer_streams");
}
