export type WalDemandRow = {
  flush_lsn: string;
  insert_lsn: string;
  wal_block_size: number;
  /** A transaction that writes is waiting for I/O. One that extends a table has not inserted its WAL record yet. */
  writer_waits: boolean;
  log_connections: string;
};

/** Runs in a new session each second, so it reads no view: a function needs fewer catalog entries. */
export const WAL_DEMAND = `
  select pg_current_wal_flush_lsn()::text as flush_lsn,
         pg_current_wal_insert_lsn()::text as insert_lsn,
         current_setting('wal_block_size')::int as wal_block_size,
         exists (select from pg_stat_get_activity(null)
                  where backend_xid is not null and wait_event_type = 'IO') as writer_waits,
         current_setting('log_connections') as log_connections`;
