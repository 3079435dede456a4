/**
 * Finds out whether a clone was ended because its slot retained too much WAL. The source sends no error to a client
 * that is not reading fast enough, so the connection only closes.
 */

import type { Client } from "pg";
import { Failure } from "../../core/failure.js";
import { type Lsn, parseLsn } from "../../core/wal/lsn.js";
import { formatMegabytes, MB, parameterBytes } from "../../platform/format.js";
import { requireResponse } from "../session/deadline.js";

export const SLOT_LIMIT_EXCEEDED = "keep_wal_exceeded";

async function firstRow<Row extends object>(client: Client, command: string): Promise<Partial<Row>> {
  return (await requireResponse(client, client.query<Row>(command))).rows[0] ?? {};
}

/** The LSN from which this slot retains WAL. */
export async function readSlotStart(client: Client, slot: string): Promise<Lsn> {
  const { restart_lsn } = await firstRow<{ restart_lsn: string }>(client, `READ_REPLICATION_SLOT ${slot}`);
  return parseLsn(restart_lsn ?? "");
}

/** @param client a new replication connection to the source. @returns null if the slot was within the limit. */
export async function checkSlotLimit(client: Client, slotStart: Lsn): Promise<Failure | null> {
  const { xlogpos } = await firstRow<{ xlogpos: string }>(client, "IDENTIFY_SYSTEM");
  const { max_slot_wal_keep_size: limit = "" } = await firstRow<{ max_slot_wal_keep_size: string }>(
    client,
    "SHOW max_slot_wal_keep_size",
  );
  const limitBytes = parameterBytes(limit, MB);
  const retained = Number(parseLsn(xlogpos ?? "") - slotStart);
  // -1 means no limit.
  if (!(limitBytes >= 0 && retained > limitBytes)) return null;
  return new Failure(
    SLOT_LIMIT_EXCEEDED,
    `the source has written ${formatMegabytes(retained)} of WAL during the clone, and retains at most ${limit} for it`,
  );
}
