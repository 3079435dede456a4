/**
 * $2: whether to reserve WAL at once. Postgres must not recycle what a consumer needs before it connects, and a slot
 * without a reservation holds nothing.
 */
export const SLOT_CREATE = "select pg_create_physical_replication_slot($1, $2)";

export const SLOT_DROP = "select pg_drop_replication_slot($1)";

/**
 * Moves slots through which nobody streams here. Each slot ($1) moves as far as its consumer has the WAL ($2), and never
 * beyond the redo point: a restart of this Postgres, or a rewind from it, begins there. A leader that was a standby goes
 * on showing where its own replay ended.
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

/** `_` is a wildcard of LIKE, so it is escaped: a user's slot must not pass for one of the sidecar. */
export const SLOTS_OURS = `
  select slot_name, active_pid, wal_status is not distinct from 'lost' as lost,
         xmin is not null or catalog_xmin is not null as pins_rows
    from pg_replication_slots
   where slot_type = 'physical' and slot_name like replace($1, '_', '\\_')
   order by slot_name`;

/** A replication slot of a user, or the slot of the archive. LSNs as text. */
export type UserSlot = {
  slot_name: string;
  slot_type: "physical" | "logical";
  database: string | null;
  /** Null: nothing streamed through it yet. */
  restart_lsn: string | null;
  active: boolean;
  /** `lost` or `unreserved`: Postgres has removed its WAL, or is about to. */
  wal_status: string | null;
  /** How much WAL may still be written until Postgres removes what this slot needs; null: there is no limit, or it is lost. */
  safe_bytes: number | null;
  /** What `max_slot_wal_keep_size` allows a slot to hold back. */
  keep_bytes: number;
  /** Postgres keeps a logical slot on followers if it is marked so, from version 17 on. */
  failover: boolean;
  /** Postgres itself made this copy of the leader's slot. */
  synced: boolean;
  pins_rows: boolean;
};

export type UserSlotsRow = { in_recovery: boolean; slots: readonly UserSlot[] };

/** Postgres 15 has neither `failover` nor `synced`, so the row is read as JSON. $1: the slot of the archive. */
export const USER_SLOTS = `
  select pg_is_in_recovery() as in_recovery,
         (select coalesce(json_agg(json_build_object(
                   'slot_name', s.slot_name, 'slot_type', s.slot_type, 'database', s.database,
                   'restart_lsn', s.restart_lsn, 'active', s.active, 'wal_status', s.wal_status,
                   'safe_bytes', s.safe_wal_size,
                   'keep_bytes', pg_size_bytes(current_setting('max_slot_wal_keep_size')),
                   'failover', coalesce((to_json(s) ->> 'failover')::boolean, false),
                   'synced', coalesce((to_json(s) ->> 'synced')::boolean, false),
                   'pins_rows', s.xmin is not null or s.catalog_xmin is not null) order by s.slot_name), '[]'::json)
            from pg_replication_slots s
           where not s.temporary and (s.slot_name = $1 or not starts_with(s.slot_name, 'quorate_'))) as slots`;
