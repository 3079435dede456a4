/**
 * Analyzes the tables of one database as autovacuum would: throttled, and yielding to any session that needs a lock.
 * PostgreSQL evaluates index and statistics expressions as the table's owner, in a security-restricted operation.
 */
import { setTimeout as delay } from "node:timers/promises";
import { DatabaseError } from "pg";
import { errorMessage } from "../../platform/errors.js";
import { MB } from "../../platform/format.js";
import { withTimeout } from "../../platform/polling.js";
import { identify, signal } from "../../platform/process/proc_table.js";
import type { Instance } from "../server/instance.js";
import { OPTIONAL_WORK } from "../session/local_connector.js";
import { isLockTimeout, oneRow } from "../session/runner.js";
import type { Session } from "../session/session.js";

const WATCH_INTERVAL_MS = 200;
/** If the locks cannot be read in this time, the session is assumed to block someone. */
const WATCH_TIMEOUT_MS = 2_000;
/** An index expression may never return. The largest sample, of 3 million pages, takes over an hour. */
const TABLE_TIMEOUT_MS = 2 * 3_600_000;

/** SKIP_LOCKED does not cover indexes and child tables. The connection check ends the statement if the sidecar exits. */
const SETTINGS = `
  set lock_timeout = '1ms'; set statement_timeout = 0; set vacuum_cost_delay = '2ms'; set vacuum_cost_limit = 200;
  set client_connection_check_interval = '200ms'`;

/**
 * The first attempt makes 1,000 reads per second, a third of a default cloud volume: the sampled pages are mostly cold,
 * and clients need the disk most after a promotion. A frequently locked table would never finish at that rate, so each
 * interruption doubles it, up to autovacuum's default.
 */
const pageMissCost = (interruptions: number) => Math.max(2, Math.floor(100 / 2 ** interruptions));

const IS_STALE = `
  coalesce(greatest(pg_stat_get_last_analyze_time(oid), pg_stat_get_last_autoanalyze_time(oid)) < $1, true)`;

/** The first attempt at a larger table may take over a second. */
const SMALL_TABLE_BYTES = 8 * MB;
export const TABLE_SIZES = ["small", "large"] as const;
type TableSize = (typeof TABLE_SIZES)[number];

/**
 * The tables that autovacuum could analyze, smallest first. A failover empties unlogged ones. `relpages` is zero until
 * a table is first vacuumed or analyzed, and `pg_relation_size` would wait for a lock. The first segment suffices,
 * because the sample of a larger table is no larger.
 */
const TABLES = `
  select oid::text, coalesce((pg_stat_file(pg_relation_filepath(oid), true)).size, 0)::float8 as bytes from pg_class
   where relkind in ('r', 'm') and relpersistence = 'p' and ${IS_STALE}
     and oid not in ('pg_statistic'::regclass, 'pg_statistic_ext_data'::regclass)
     and oid is distinct from to_regclass('quorate.ruleset_history')
     and current_setting('autovacuum')::boolean and current_setting('track_counts')::boolean
     and coalesce((select option_value::boolean from pg_options_to_table(reloptions)
                    where option_name = 'autovacuum_enabled'), true)
   order by bytes`;

/** Small tables waste little space, and the planner assumes ten pages for one that was never analyzed. */
const NAME_IF_DUE = `
  select oid::regclass::text as name from pg_class
   where oid = $2 and ${IS_STALE}
     and pg_relation_size($2::oid) >= pg_size_bytes(case when oid < 16384 then '8MB' else '80kB' end)`;

/**
 * Whether backend $1 holds a lock that another one requests, or a command such as DROP DATABASE is waiting for the
 * sessions of database $2 to end.
 */
const BLOCKS_OTHERS = `
  with locks as materialized (
    select *, (locktype, database, relation, virtualxid, transactionid, classid, objid)::text as target from pg_locks
  )
  select exists (select from locks where not granted and target in (select target from locks where pid = $1 and granted))
      or exists (select from locks where classid = 'pg_database'::regclass and objid = $2
                                     and mode in ('ShareLock', 'AccessExclusiveLock')) as blocks`;

export interface DatabaseAnalyzerOptions {
  readonly instance: Instance;
  readonly oid: string;
  readonly promotedAt: Date;
  readonly mayRun: () => boolean;
  readonly warn: (text: string, cause: unknown) => void;
}

export class DatabaseAnalyzer {
  analyzed = 0;
  failed = 0;
  /** The tables that are left, by OID and in order. Null until they have been listed. */
  private remaining: Map<string, TableSize> | null = null;
  /** How often the analysis of a table was interrupted, by OID. */
  private readonly interruptions = new Map<string, number>();
  private tableStartedMs = 0;
  private interruption: "yielded" | "timed_out" | null = null;

  constructor(private readonly options: DatabaseAnalyzerOptions) {}

  get isComplete(): boolean {
    return this.remaining?.size === 0;
  }

  /** Tries each remaining table of this size once, or until the session has to yield. The small ones come first. */
  async run(database: string, size: TableSize): Promise<void> {
    if (this.remaining === null ? size !== "small" : this.remainingOf(size).length === 0) return;
    const work = async (session: Session) => {
      this.interruption = null;
      this.tableStartedMs = performance.now();
      void this.watch(session);
      await this.analyzeTables(session, size).catch((error: unknown) => {
        if (this.interruption === null) throw error;
      });
    };
    await this.options.instance.withSession(work, { ...OPTIONAL_WORK, database, synchronousCommit: "local" });
  }

  private remainingOf(size: TableSize): readonly string[] {
    return [...(this.remaining ?? [])].flatMap(([oid, each]) => (each === size ? oid : []));
  }

  private async analyzeTables(session: Session, size: TableSize): Promise<void> {
    const { promotedAt, mayRun } = this.options;
    await session.query(SETTINGS);
    this.remaining ??= new Map(
      (await session.query<{ oid: string; bytes: number }>(TABLES, [promotedAt])).map(({ oid, bytes }) => [
        oid,
        bytes <= SMALL_TABLE_BYTES ? "small" : "large",
      ]),
    );
    for (const oid of this.remainingOf(size)) {
      if (!mayRun() || this.interruption !== null) return;
      // A table that keeps being interrupted must not hold up the others.
      this.remaining.delete(oid);
      this.remaining.set(oid, size);
      this.tableStartedMs = performance.now();
      if (await this.analyzeTable(session, oid)) this.remaining.delete(oid);
    }
  }

  /** @returns false if the table must be retried. */
  private async analyzeTable(session: Session, oid: string): Promise<boolean> {
    const { promotedAt, warn } = this.options;
    const nameIfDue = async () => (await session.query<{ name: string }>(NAME_IF_DUE, [promotedAt, oid]))[0]?.name;
    const interruptions = this.interruptions.get(oid) ?? 0;
    let name: string | undefined;
    try {
      name = await nameIfDue();
      if (name === undefined) return true;
      await session.query(`set vacuum_cost_page_miss = ${pageMissCost(interruptions)}`);
      await session.query(`analyze (skip_locked) ${name}`);
      if ((await nameIfDue()) !== undefined) return false;
      this.analyzed++;
    } catch (error) {
      if (isLockTimeout(error)) return false;
      if (this.interruption === "yielded") this.interruptions.set(oid, interruptions + 1);
      const isTimeout = this.interruption === "timed_out";
      if (!isTimeout && !(error instanceof DatabaseError && error.severity === "ERROR")) throw error;
      const reason = isTimeout ? `not finished after ${TABLE_TIMEOUT_MS / 1000} s` : errorMessage(error);
      warn(`could not analyze table ${name ?? oid} in database ${JSON.stringify(session.database)}: ${reason}`, error);
      this.failed++;
    }
    return true;
  }

  /** Terminates the session when it must stop, since a user's function could catch a cancellation. */
  private async watch(session: Session): Promise<void> {
    const { instance, oid, mayRun } = this.options;
    const backend = identify(session.backendPid);
    const blocksOthers = () =>
      oneRow<{ blocks: boolean }>(instance.background, BLOCKS_OTHERS, [session.backendPid, oid]).then(
        ({ blocks }) => blocks,
        () => true,
      );
    while (backend !== null) {
      await delay(WATCH_INTERVAL_MS, undefined, { ref: false });
      const mustYield =
        !session.alive || !mayRun() || (await withTimeout(blocksOthers(), WATCH_TIMEOUT_MS, () => true));
      if (!session.alive) return;
      if (!mustYield && performance.now() - this.tableStartedMs < TABLE_TIMEOUT_MS) continue;
      this.interruption = mustYield ? "yielded" : "timed_out";
      return void signal(backend, "SIGTERM");
    }
  }
}
