/**
 * The statistics views hide most columns from a role that has lost SUPERUSER, without an error, so that running processes
 * seem to be absent. With this condition, such a query fails with SQLSTATE 42501 instead.
 */
export const NOTHING_HIDDEN = "current_setting('data_directory') is not null";

/** The server has loaded the commit guard, and not that of 0.8.0. */
export const GUARD_IS_CURRENT =
  "current_setting('quorate_commit_guard.protects_subscriptions', true) is not distinct from 'on'";

export type ObserveLeaderRow = {
  wal_flush_lsn: string;
  names: string;
  /** This and the following columns are null if there is no walsender. */
  pid: number | null;
  application_name: string | null;
  address: string | null;
  state: string | null;
  slot_name: string | null;
  sent_lsn: string | null;
  write_lsn: string | null;
  flush_lsn: string | null;
  replay_lsn: string | null;
};

/**
 * A single statement, so that the primary's flush LSN is at least that of every follower. It avoids the system views,
 * which read `pg_authid` and `pg_database` and would wait for a VACUUM FULL of those.
 */
export const OBSERVE_LEADER = `
  select r.pid, a.application_name, host(a.client_addr) as address, r.state, s.slot_name,
         r.sent_lsn::text, r.write_lsn::text, r.flush_lsn::text, r.replay_lsn::text,
         pg_current_wal_flush_lsn()::text as wal_flush_lsn,
         current_setting('synchronous_standby_names') as names
    from (select 1) as always
    left join (pg_stat_get_wal_senders() r join pg_stat_get_activity(null) a on a.pid = r.pid) on true
    left join pg_get_replication_slots() s on s.active_pid = r.pid
   where ${NOTHING_HIDDEN}
   order by r.pid`;

export type ObserveStandbyRow = {
  receive_lsn: string | null;
  replay_lsn: string | null;
  replay_paused: boolean;
  /** Null before PostgreSQL 17. */
  synchronizes_slots: boolean | null;
  startup_wait: string | null;
  /** This and the following columns are null if there is no walreceiver. */
  receiver_busy: boolean | null;
  pid: number | null;
  status: string | null;
  slot_name: string | null;
  sender_host: string | null;
  sender_port: number | null;
  received_tli: number | null;
  flushed_lsn: string | null;
  latest_end_lsn: string | null;
  has_received: boolean | null;
};

/**
 * A walreceiver counts as busy unless it waits for WAL or for the primary, because some disk waits have no wait event.
 * It starts with equal times of sending and receipt, so different ones show that it has received a message.
 */
export const OBSERVE_STANDBY = `
  select pg_last_wal_receive_lsn()::text as receive_lsn,
         pg_last_wal_replay_lsn()::text as replay_lsn,
         pg_get_wal_replay_pause_state() <> 'not paused' as replay_paused,
         current_setting('sync_replication_slots', true) = 'on' as synchronizes_slots,
         a.startup_wait, a.receiver_busy,
         w.pid, w.status, w.slot_name, w.sender_host, w.sender_port, w.received_tli,
         w.flushed_lsn::text, w.latest_end_lsn::text,
         w.last_msg_send_time <> w.last_msg_receipt_time as has_received
    from (select max(wait_event) filter (where backend_type = 'startup') as startup_wait,
                 bool_or(coalesce(wait_event_type, '') not in ('Activity', 'Client', 'IPC'))
                   filter (where backend_type = 'walreceiver') as receiver_busy
            from pg_stat_get_activity(null)) a
    left join pg_stat_wal_receiver w on true
   where ${NOTHING_HIDDEN}`;

export type InRecoveryRow = { in_recovery: boolean };

export const IN_RECOVERY = "select pg_is_in_recovery() as in_recovery";

/** A condition on the startup process in pg_stat_activity. PostgreSQL 19 renamed BufferPin to BufferCleanup. */
export const IN_CONFLICT =
  "(wait_event like 'RecoveryConflict%' or wait_event_type = 'Lock' or wait_event in ('BufferPin', 'BufferCleanup'))";

export type RevocationStateRow = {
  loaded_at: string;
  receiver_pid: number | null;
  receive_lsn: string | null;
  replay_lsn: string | null;
  pause_state: string;
  startup_wait: string | null;
  /** Replay is blocked by a client's query or lock. */
  in_conflict: boolean;
};

/**
 * pg_stat_wal_receiver hides a walreceiver that is still connecting, so pg_stat_activity is checked too. The replay LSN
 * is read before the wait event, so a waiting process has replayed at least that far.
 */
export const REVOCATION_STATE = `
  select pg_conf_load_time()::text as loaded_at,
         coalesce((select pid from pg_stat_wal_receiver),
                  (select min(pid) from pg_stat_get_activity(null) where backend_type = 'walreceiver')) as receiver_pid,
         pg_last_wal_receive_lsn()::text as receive_lsn,
         pg_last_wal_replay_lsn()::text as replay_lsn,
         pg_get_wal_replay_pause_state() as pause_state,
         s.wait_event as startup_wait,
         coalesce(${IN_CONFLICT}, false) as in_conflict
    from (select 1) as always
    left join pg_stat_get_activity(null) s on s.backend_type = 'startup'
   where ${NOTHING_HIDDEN}`;

export type FlushLsnRow = { flush_lsn: string };

export const FLUSH_LSN = "select pg_current_wal_flush_lsn()::text as flush_lsn";

export type SyncNamesRow = { names: string };

/** The value as loaded by this session. */
export const SYNC_NAMES = "select current_setting('synchronous_standby_names') as names";

export type WalsenderCountedRow = {
  pid: number;
  application_name: string;
  /** The connection is a follower's, whose application name ends with the term. */
  follower: boolean;
  /** Under the value that this walsender has loaded, it is synchronous and releases commits. */
  counted: boolean;
  /** The walsender is waiting at the top of its loop, where it processes a reload first. */
  asleep: boolean;
};

/** Excludes base backups and connections that have not started streaming, which neither count nor release commits. */
export const WALSENDERS_COUNTED = `
  select r.pid, a.application_name, a.application_name ~ '@[0-9]+$' as follower, r.sync_priority > 0 as counted,
         coalesce(a.wait_event = 'WalSenderMain', false) as asleep
    from pg_stat_get_wal_senders() r join pg_stat_get_activity(null) a using (pid)
   where r.state not in ('backup', 'startup') and ${NOTHING_HIDDEN}`;

export const TERMINATE_BACKENDS = "select pg_terminate_backend(pid) from unnest($1::int[]) as pid";
