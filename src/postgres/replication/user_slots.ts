/**
 * The slots of users belong on the leader: `pg_receivewal`, Barman, change data capture connect to the leader. Each
 * follower keeps a copy of the leader's physical slots, and what a former leader had ends with its role:
 * docs/development/postgres.md#user-slots
 */
import { parseLsn } from "../../core/log/lsn.js";
import type { SqlRunner } from "../session/runner.js";
import type { UserSlot } from "../sql/slots.js";
import { SLOT_CREATE, SLOT_DROP, SLOTS_ADVANCE } from "../sql/slots.js";

export interface SlotPlan {
  readonly drop: readonly string[];
  /** Without a reservation nothing has streamed through the leader's slot yet, and this one holds no WAL. */
  readonly create: readonly { readonly name: string; readonly reserve: boolean }[];
  readonly advance: readonly { readonly name: string; readonly has: string }[];
  /** The slots that are known to belong to the leader's role. Users may have others here, for their own purposes. */
  readonly ofLeader: readonly string[];
  /** Logical slots that end here, and that the leader does not have. */
  readonly gone: readonly UserSlot[];
}

/**
 * What a follower does about the slots of users. It touches only slots that a leader has or had: `ofLeader` says which
 * those are. A slot that somebody uses here stays.
 */
export function planSlots(
  leader: readonly UserSlot[],
  here: readonly UserSlot[],
  ofLeader: ReadonlySet<string>,
): SlotPlan {
  const copies = new Map(leader.filter(({ slot_type }) => slot_type === "physical").map((s) => [s.slot_name, s]));
  const known = new Set([...ofLeader, ...leader.map(({ slot_name }) => slot_name)]);
  const idle = here.filter((slot) => known.has(slot.slot_name) && !slot.active && !slot.synced);
  const drop = idle.filter((slot) => isUseless(slot, copies.get(slot.slot_name)));
  const dropped = new Set(drop.map(({ slot_name }) => slot_name));
  const kept = new Set(here.map(({ slot_name }) => slot_name).filter((name) => !dropped.has(name)));
  return {
    drop: [...dropped],
    create: [...copies.values()]
      .filter(({ slot_name, wal_status }) => !kept.has(slot_name) && wal_status !== "lost")
      .map(({ slot_name, restart_lsn }) => ({ name: slot_name, reserve: restart_lsn !== null })),
    advance: [...copies.values()].flatMap(({ slot_name, restart_lsn }) =>
      restart_lsn === null ? [] : [{ name: slot_name, has: restart_lsn }],
    ),
    // Forget a slot only once it is gone on both sides.
    ofLeader: [...known].filter((name) => kept.has(name) || leader.some(({ slot_name }) => slot_name === name)).sort(),
    gone: drop.filter((s) => s.slot_type === "logical" && !leader.some(({ slot_name }) => slot_name === s.slot_name)),
  };
}

/**
 * A logical slot of a former leader serves nobody: here it can only hold back WAL and old rows, and it keeps Postgres
 * from copying the leader's slot of the same name. A physical one is useless if the leader has none of this name, if its
 * WAL is gone, if it reserves nothing yet while the leader's does, or if it holds old rows back.
 */
function isUseless(slot: UserSlot, copied: UserSlot | undefined): boolean {
  if (slot.slot_type === "logical" || copied === undefined) return true;
  return slot.wal_status === "lost" || slot.pins_rows || (slot.restart_lsn === null && copied.restart_lsn !== null);
}

export async function carryOut(session: SqlRunner, { drop, create, advance }: SlotPlan): Promise<void> {
  for (const name of drop) await session.query(SLOT_DROP, [name]);
  for (const { name, reserve } of create) await session.query(SLOT_CREATE, [name, reserve]);
  await session.query(SLOTS_ADVANCE, [advance.map(({ name }) => name), advance.map(({ has }) => has)]);
}

/**
 * Copies that begin later than their consumers stand. After a failover these would miss WAL, unless this node still has
 * it: `hasWalAt` says so.
 */
export function beginTooLate(
  leader: readonly UserSlot[],
  here: readonly UserSlot[],
  hasWalAt: (lsn: bigint) => boolean,
): readonly string[] {
  return leader.flatMap(({ slot_name, slot_type, restart_lsn, wal_status }) => {
    const copy = here.find((slot) => slot.slot_name === slot_name);
    if (slot_type !== "physical" || restart_lsn === null || wal_status === "lost" || !copy?.restart_lsn) return [];
    const needs = parseLsn(restart_lsn);
    return parseLsn(copy.restart_lsn) > needs && !hasWalAt(needs) ? [slot_name] : [];
  });
}
