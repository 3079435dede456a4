/** Checks whether a primary has WAL to flush, and whether a standby's disks accept writes. */
import { randomUUID } from "node:crypto";
import { open, unlink } from "node:fs/promises";
import { join } from "node:path";
import { type Lsn, parseLsn } from "../../core/wal/lsn.js";
import { oneRow, type SqlRunner } from "../session/runner.js";

export type WalDemandRow = {
  flush_lsn: string;
  insert_lsn: string;
  wal_block_size: number;
  /** A writing transaction is waiting for I/O. One that is extending a table has not inserted its WAL record yet. */
  writer_waits: boolean;
  log_connections: string;
};

/** Runs in a new session every second, so it calls functions, which need fewer catalog lookups than views. */
const WAL_DEMAND = `
  select pg_current_wal_flush_lsn()::text as flush_lsn,
         pg_current_wal_insert_lsn()::text as insert_lsn,
         current_setting('wal_block_size')::int as wal_block_size,
         exists (select from pg_stat_get_activity(null)
                  where backend_xid is not null and wait_event_type = 'IO') as writer_waits,
         current_setting('log_connections') as log_connections`;

export interface WalDemand {
  readonly flushLsn: Lsn;
  /** WAL has been inserted but not flushed, or is about to be inserted. */
  readonly pending: boolean;
  readonly logsConnections: boolean;
}

/** Header size of a segment's first page. Other pages have a shorter header. */
const PAGE_HEADER_MAX = 40n;

export async function readWalDemand(session: SqlRunner): Promise<WalDemand> {
  const row = await oneRow<WalDemandRow>(session, WAL_DEMAND);
  const flushLsn = parseLsn(row.flush_lsn);
  // At a page boundary, as after pg_switch_wal(), the insert LSN is ahead by the next page's header although no record
  // follows.
  const header = flushLsn % BigInt(row.wal_block_size) === 0n ? PAGE_HEADER_MAX : 0n;
  return {
    flushLsn,
    pending: row.writer_waits || parseLsn(row.insert_lsn) > flushLsn + header,
    // A boolean up to PostgreSQL 17, a list since 18.
    logsConnections: !/^(|off|false|no|0)$/i.test(row.log_connections),
  };
}

const CHECKPOINT_AWAITED = `
  select exists (select from pg_stat_get_activity(null)
                  where wait_event in ('CheckpointStart', 'CheckpointDone')) as awaited`;

/** Whether a session waits for a checkpoint, as a clone or a backup does. No session waits for a scheduled one. */
export async function isCheckpointAwaited(session: SqlRunner): Promise<boolean> {
  return (await oneRow<{ awaited: boolean }>(session, CHECKPOINT_AWAITED)).awaited;
}

/** Writes and syncs a temporary file in this directory. Base backups and pg_rewind skip files with this prefix. */
export async function syncProbeFile(directory: string): Promise<void> {
  const path = join(directory, `pgsql_tmp_quorate_probe_${randomUUID()}`);
  const file = await open(path, "wx", 0o600);
  try {
    await unlink(path);
    await file.write("probe");
    await file.datasync();
  } finally {
    await file.close();
  }
}
