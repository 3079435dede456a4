/**
 * Manages user slots on followers. Consumers such as `pg_receivewal`, Barman and CDC clients connect to the leader.
 * Each follower copies the leader's physical slots, and a former leader drops the slots that it had:
 * design/replication.md#user-slots
 */
import { parseLsn } from "../../core/wal/lsn.js";
import type { SqlRunner } from "../session/runner.js";
import type { UserSlot } from "../sql/slots.js";
import { SLOT_CREATE, SLOT_DROP, SLOTS_ADVANCE } from "../sql/slots.js";

export interface SlotPlan {
  readonly drop: readonly string[];
  /** `reserve` is false if the leader's slot has never been used and retains no WAL. */
  readonly create: readonly { readonly name: string; readonly reserve: boolean }[];
  readonly advance: readonly { readonly name: string; readonly has: string }[];
  /** Slots known to originate on a leader. Users may have created others on this follower. */
  readonly ofLeader: readonly string[];
  /** Logical slots that are dropped here and do not exist on the leader. */
  readonly gone: readonly UserSlot[];
}

/** Plans a follower's changes to user slots. Only inactive slots that a leader has or had (`ofLeader`) are dropped. */
export function planSlots(
  leader: readonly UserSlot[],
  local: readonly UserSlot[],
  ofLeader: ReadonlySet<string>,
): SlotPlan {
  const copies = new Map(leader.filter(({ slot_type }) => slot_type === "physical").map((s) => [s.slot_name, s]));
  const known = new Set([...ofLeader, ...leader.map(({ slot_name }) => slot_name)]);
  const idle = local.filter((slot) => known.has(slot.slot_name) && !slot.active && !slot.synced);
  const drop = idle.filter((slot) => isObsolete(slot, copies.get(slot.slot_name)));
  const dropped = new Set(drop.map(({ slot_name }) => slot_name));
  const kept = new Set(local.map(({ slot_name }) => slot_name).filter((name) => !dropped.has(name)));
  return {
    drop: [...dropped],
    create: [...copies.values()]
      .filter(({ slot_name, wal_status }) => !kept.has(slot_name) && wal_status !== "lost")
      .map(({ slot_name, restart_lsn }) => ({ name: slot_name, reserve: restart_lsn !== null })),
    advance: [...copies.values()].flatMap(({ slot_name, restart_lsn }) =>
      restart_lsn === null ? [] : [{ name: slot_name, has: restart_lsn }],
    ),
    // Stop tracking a slot only when it exists on neither node.
    ofLeader: [...known].filter((name) => kept.has(name) || leader.some(({ slot_name }) => slot_name === name)).sort(),
    gone: drop.filter((s) => s.slot_type === "logical" && !leader.some(({ slot_name }) => slot_name === s.slot_name)),
  };
}

/**
 * A former leader's logical slot only retains WAL and dead rows, and blocks synchronization of the leader's slot with
 * the same name. A physical slot is obsolete if the leader has none with that name, if it is lost, if it reserves no
 * WAL while the leader's does, or if it has an xmin.
 */
function isObsolete(slot: UserSlot, original: UserSlot | undefined): boolean {
  if (slot.slot_type === "logical" || original === undefined) return true;
  return slot.wal_status === "lost" || slot.pins_rows || (slot.restart_lsn === null && original.restart_lsn !== null);
}

export async function applySlotPlan(session: SqlRunner, { drop, create, advance }: SlotPlan): Promise<void> {
  for (const name of drop) await session.query(SLOT_DROP, [name]);
  for (const { name, reserve } of create) await session.query(SLOT_CREATE, [name, reserve]);
  await session.query(SLOTS_ADVANCE, [advance.map(({ name }) => name), advance.map(({ has }) => has)]);
}

/**
 * Returns the copied slots that start after the leader's restart_lsn. Their consumers would miss WAL after a failover,
 * unless `hasWalAt` shows that this node still has it.
 */
export function findSlotsMissingWal(
  leader: readonly UserSlot[],
  local: readonly UserSlot[],
  hasWalAt: (lsn: bigint) => boolean,
): readonly string[] {
  return leader.flatMap(({ slot_name, slot_type, restart_lsn, wal_status }) => {
    const copy = local.find((slot) => slot.slot_name === slot_name);
    if (slot_type !== "physical" || restart_lsn === null || wal_status === "lost" || !copy?.restart_lsn) return [];
    const neededLsn = parseLsn(restart_lsn);
    return parseLsn(copy.restart_lsn) > neededLsn && !hasWalAt(neededLsn) ? [slot_name] : [];
  });
}
