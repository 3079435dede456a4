/** $2 reserves WAL immediately. Otherwise the slot retains nothing until its consumer connects. */
export const SLOT_CREATE = "select pg_create_physical_replication_slot($1, $2)";

/** $3 makes the copy temporary. */
export const SLOT_COPY = "select pg_copy_physical_replication_slot($1, $2, $3)";

export const SLOT_DROP = "select pg_drop_replication_slot($1)";

/**
 * Advances each inactive slot ($1) to its consumer's LSN ($2), but never beyond the redo point, where a restart of this
 * server or a rewind from it begins. The replay LSN applies only in recovery, since a promoted server keeps reporting
 * its last one.
 */
export const SLOTS_ADVANCE = `
  with wanted as materialized (
    select w.slot_name,
           least(w.has, c.redo_lsn, case when pg_is_in_recovery() then pg_last_wal_replay_lsn() end) as target
      from unnest($1::text[], $2::pg_lsn[]) as w(slot_name, has)
     cross join pg_control_checkpoint() c
  )
  select pg_replication_slot_advance(s.slot_name, w.target)
    from wanted w join pg_replication_slots s on s.slot_name = w.slot_name
   where s.slot_type = 'physical' and not s.active
     and s.wal_status is distinct from 'lost' and s.restart_lsn < w.target`;

export type SlotRow = { slot_name: string; active_pid: number | null; lost: boolean; pins_rows: boolean };

/** Escapes `_`, a LIKE wildcard, so that a user's slot cannot match. */
export const SIDECAR_SLOTS = `
  select slot_name, active_pid, wal_status is not distinct from 'lost' as lost,
         xmin is not null or catalog_xmin is not null as pins_rows
    from pg_replication_slots
   where slot_type = 'physical' and slot_name like replace($1, '_', '\\_')
   order by slot_name`;

/** A user's replication slot or the archive slot, with LSNs as text. */
export type UserSlot = {
  slot_name: string;
  slot_type: "physical" | "logical";
  database: string | null;
  /** Null if the slot has never been used. */
  restart_lsn: string | null;
  active: boolean;
  /** `lost` or `unreserved` if its WAL has been or is about to be removed. */
  wal_status: string | null;
  /** How much more WAL can be written before the slot loses WAL. Null if unlimited or already lost. */
  safe_bytes: number | null;
  /** The WAL that the slot retains. Null on a standby, or if it retains none. */
  lag_bytes: number | null;
  /** `max_slot_wal_keep_size` in bytes. */
  keep_bytes: number;
  /** The logical slot is synchronized to standbys (PostgreSQL 17 and later). */
  failover: boolean;
  /** PostgreSQL synchronized this slot from the primary. */
  synced: boolean;
  pins_rows: boolean;
};

export type UserSlotsRow = { in_recovery: boolean; slots: readonly UserSlot[] };

/** PostgreSQL 19 creates it on a primary for `retain_dead_tuples`. SQL can neither create nor drop it. */
export const CONFLICT_SLOT = "pg_conflict_detection";

/** Reads the row as JSON, because PostgreSQL 15 has no `failover` and `synced` columns. $1 is the archive slot. */
export const USER_SLOTS = `
  select pg_is_in_recovery() as in_recovery,
         (select coalesce(json_agg(json_build_object(
                   'slot_name', s.slot_name, 'slot_type', s.slot_type, 'database', s.database,
                   'restart_lsn', s.restart_lsn, 'active', s.active, 'wal_status', s.wal_status,
                   'safe_bytes', s.safe_wal_size,
                   'lag_bytes', case when not pg_is_in_recovery() then pg_current_wal_lsn() - s.restart_lsn end,
                   'keep_bytes', pg_size_bytes(current_setting('max_slot_wal_keep_size')),
                   'failover', coalesce((to_json(s) ->> 'failover')::boolean, false),
                   'synced', coalesce((to_json(s) ->> 'synced')::boolean, false),
                   'pins_rows', s.xmin is not null or s.catalog_xmin is not null) order by s.slot_name), '[]'::json)
            from pg_replication_slots s
           where not s.temporary and s.slot_name <> '${CONFLICT_SLOT}'
             and (s.slot_name = $1 or not starts_with(s.slot_name, 'quorate_'))) as slots`;
