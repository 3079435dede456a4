/**
 * The slots through which a relay forwards WAL (design/regions.md#relays). A cascading standby follows its
 * upstream's timeline switch unasked. A relay slot therefore belongs to one term, and without it PostgreSQL refuses to
 * stream.
 */

import { readdir, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../core/failure.js";
import { followerName } from "../../core/quorum/sync_standby_names.js";
import { nameInPostgres } from "../../core/ruleset/node_names.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import type { SlotOwner } from "../../core/ruleset/slot_owner.js";
import type { KeptSlot } from "../../core/status/kept_slots.js";
import { formatLsn, parseLsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { deadlineAfter, poll } from "../../platform/polling.js";
import type { SqlRunner } from "../session/runner.js";
import { TERMINATE_BACKENDS } from "../sql/replication.js";
import { CONFLICT_SLOT, SLOT_CREATE } from "../sql/slots.js";
import { retryOnRecoveryConflict } from "./revoke.js";
import { isRelaySlot, listMemberSlots, slotName, tryDropSlot } from "./slots.js";

const DEADLINE_MS = 5_000;
const POLL_MS = 5;

/** Such as `quorate_n5_via7`. */
export function relaySlotName(id: NodeId, term: Term): string {
  return `quorate_${nameInPostgres(id)}_via${term}`;
}

/** A standby's `primary_slot_name`. Without a slot it could be counted twice (design/invariants.md#h11). */
export function upstreamSlotName(self: SlotOwner, term: Term, isRelayed: boolean): string {
  return isRelayed ? relaySlotName(self.id, term) : slotName(self);
}

/** The application name of a relayed connection, which no `synchronous_standby_names` lists. */
export function relayedName(id: NodeId, term: Term): string {
  return `${followerName(id, term)}/relayed`;
}

/**
 * Keeps exactly these relay slots. The others are dropped, which is possible only after their walsenders have exited.
 * @throws if a walsender outlasts the deadline.
 */
export async function restrictRelaySlots(session: SqlRunner, expected: readonly string[]): Promise<void> {
  const round = async () => {
    const slots = (await listMemberSlots(session)).filter(({ slot_name }) => isRelaySlot(slot_name));
    const kept = slots.filter(({ slot_name, lost }) => expected.includes(slot_name) && !lost);
    let isDone = true;
    for (const { slot_name, active_pid } of slots.filter((slot) => !kept.includes(slot))) {
      if (active_pid !== null) await session.query(TERMINATE_BACKENDS, [[active_pid]]);
      if (active_pid !== null || !(await tryDropSlot(session, slot_name))) isDone = false;
    }
    if (!isDone) return undefined;
    for (const name of expected)
      if (!kept.some(({ slot_name }) => slot_name === name)) await session.query(SLOT_CREATE, [name, true]);
    return true;
  };
  if ((await poll(deadlineAfter(DEADLINE_MS), POLL_MS, () => retryOnRecoveryConflict(round))) === undefined)
    throw new Failure("DISCONNECT_FAILED", `could not disconnect a relayed standby within ${DEADLINE_MS} ms`, {
      hint: "find its walsender in pg_stat_replication and kill that process",
    });
}

const REDO_LSN = "select redo_lsn::text from pg_control_checkpoint()";

/** Unlike on a standby, the slot may pass the redo point, as it would if its node were connected. */
const ADVANCE = `
  select pg_replication_slot_advance(slot_name, $2::pg_lsn)
    from pg_replication_slots
   where slot_name = $1 and not active and wal_status is distinct from 'lost' and restart_lsn < $2::pg_lsn`;

/** On the leader, advances the idle slots of relayed nodes, which retain the WAL for their return to the leader. */
export async function advanceRelayedSlots(session: SqlRunner, relayed: readonly KeptSlot[]): Promise<void> {
  if (relayed.length === 0) return;
  const slots = await listMemberSlots(session);
  for (const { node, has } of relayed) {
    const name = slotName(node);
    const slot = slots.find(({ slot_name }) => slot_name === name);
    if (has === null || slot === undefined || slot.active_pid !== null) continue;
    // The xmin of the last direct connection would hold back vacuum. Only dropping the slot removes it, and a new slot
    // begins at the redo point.
    if (slot.pins_rows) {
      const [checkpoint] = await session.query<{ redo_lsn: string }>(REDO_LSN);
      if (checkpoint !== undefined && has >= parseLsn(checkpoint.redo_lsn) && (await tryDropSlot(session, name)))
        await session.query(SLOT_CREATE, [name, true]);
    }
    await session.query(ADVANCE, [name, formatLsn(has)]);
  }
}

/**
 * Drops the relay slots of a stopped server, which may receive another term's WAL before it accepts SQL. Also drops
 * the conflict slot, whose xmin would never advance on a standby, and would hold back the primary's vacuum. As in
 * PostgreSQL, the rename is what removes a slot.
 */
export async function removeStaleSlots(dataDir: string): Promise<void> {
  const directory = join(dataDir, "pg_replslot");
  // PostgreSQL reports an unreadable directory when it starts.
  for (const name of await readdir(directory).catch(() => [])) {
    if (name !== CONFLICT_SLOT && !(name.startsWith("quorate_") && isRelaySlot(name))) continue;
    const path = join(directory, name);
    await rename(path, `${path}.tmp`);
    await rm(`${path}.tmp`, { recursive: true });
  }
}
