import { signalPid } from "../../platform/process/proc_table.js";
import type { SqlRunner } from "../session/runner.js";
import { IN_CONFLICT } from "../sql/replication.js";

/** Time for a canceled query to end. */
const PAUSE_MS = 10;
const CANCELLATIONS_MAX = 5;

/**
 * Cancels the queries that block replay, and returns their PIDs with that of the startup process. Sessions in $1 have
 * ignored earlier cancellations and are terminated. So are sessions that are idle in a transaction, which have no query
 * to cancel.
 *
 * PostgreSQL does not show which snapshots conflict, so only sessions with the oldest one are affected, and the caller
 * repeats the query.
 */
const REPLAY_CONFLICTS = `
  with blocked as materialized (
    select pid, wait_event_type, wait_event from pg_stat_activity
     where backend_type = 'startup' and ${IN_CONFLICT}
  ), clients as materialized (
    select a.pid, a.state, a.backend_xmin, age(a.backend_xmin) as age
      from pg_stat_activity a
     where a.backend_type = 'client backend' and a.pid <> pg_backend_pid()
       and not (a.usename = current_user and a.application_name = 'quorate')
  ), conflicting as materialized (
    select c.pid, c.state
      from clients c cross join blocked b
     where case
           when b.wait_event_type = 'Lock' then exists (
             select from pg_locks wanted join pg_locks held using (locktype, database, relation)
              where wanted.pid = b.pid and not wanted.granted and held.pid = c.pid and held.granted)
           when b.wait_event like 'Buffer%' then c.state <> 'idle'
           else c.age = (select max(age) from clients) end
  )
  select b.pid as startup_pid, c.pid,
         case when c.pid = any ($1::int[]) or c.state like 'idle%' then pg_terminate_backend(c.pid)
              else pg_cancel_backend(c.pid) end as signalled
    from blocked b left join conflicting c on true`;

/**
 * Resolves recovery conflicts immediately instead of after `max_standby_streaming_delay`. Used during a failover, when
 * all clients are waiting for replay.
 */
export class ReplayConflicts {
  private readonly cancelled = new Map<number, number>();
  private nextMs = 0;

  constructor(private readonly session: SqlRunner) {}

  /** Call repeatedly for as long as replay is blocked. */
  async resolve(): Promise<void> {
    const nowMs = performance.now();
    if (nowMs < this.nextMs) return;
    const unresponsivePids = [...this.cancelled].filter(([, times]) => times >= CANCELLATIONS_MAX).map(([pid]) => pid);
    const rows = await this.session.query<{ startup_pid: number; pid: number | null }>(REPLAY_CONFLICTS, [
      unresponsivePids,
    ]);
    for (const { pid } of rows) if (pid !== null) this.cancelled.set(pid, (this.cancelled.get(pid) ?? 0) + 1);
    const startup = rows[0]?.startup_pid;
    // The startup process sleeps for up to a second between conflict checks. Any signal interrupts the sleep.
    if (startup !== undefined) signalPid(startup, "SIGHUP");
    this.nextMs = performance.now() + PAUSE_MS;
  }
}
