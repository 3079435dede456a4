/** Timestamps that are queried on demand for monitoring. No decision depends on them. */

import type { Instance } from "../server/instance.js";
import { oneRow } from "../session/runner.js";

export interface ServerTimes {
  readonly startedUnixSeconds: number;
  /** Commit time of the last replayed transaction. Null on a primary and before the first one. */
  readonly replayedUnixSeconds: number | null;
  readonly replayPaused: boolean;
}

type TimesRow = { started: number; replayed: number | null; paused: boolean };

/** A promoted server keeps reporting its last replay timestamp, hence the recovery check. */
const TIMES = `
  select extract(epoch from pg_postmaster_start_time())::float8 as started,
         case when pg_is_in_recovery() then extract(epoch from pg_last_xact_replay_timestamp())::float8 end as replayed,
         case when pg_is_in_recovery() then pg_is_wal_replay_paused() else false end as paused`;

export class ServerTimesReader {
  private readonly instance: () => Instance | null;
  private pending: Promise<ServerTimes> | null = null;
  private started: { readonly instance: Instance; readonly unixSeconds: number } | null = null;

  constructor(instance: () => Instance | null) {
    this.instance = instance;
  }

  /** Start time of the running server. Returns null and queries it in the background if it is not cached yet. */
  startedUnixSeconds(): number | null {
    const instance = this.instance();
    if (instance === null) return null;
    if (this.started?.instance === instance) return this.started.unixSeconds;
    this.fetch().catch(() => undefined);
    return null;
  }

  /** Concurrent callers share one query. @throws if PostgreSQL is not running or the query fails. */
  fetch(): Promise<ServerTimes> {
    this.pending ??= this.query().finally(() => {
      this.pending = null;
    });
    return this.pending;
  }

  private async query(): Promise<ServerTimes> {
    const instance = this.instance();
    if (instance === null) throw new Error("PostgreSQL is not running");
    const { started, replayed, paused } = await oneRow<TimesRow>(instance.background, TIMES);
    this.started = { instance, unixSeconds: started };
    return { startedUnixSeconds: started, replayedUnixSeconds: replayed, replayPaused: paused };
  }
}
