/**
 * Terminates the replication connections that use a member's application name without being that member. PostgreSQL
 * counts them toward the quorum, and an election does not: design/postgres.md#trap-17
 */
import { withHint } from "../../core/failure.js";
import type { ReportProblems } from "../../core/messages/postgres_facts.js";
import { findSelfAckName } from "../../core/quorum/enforcement.js";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import type { SqlRunner } from "../session/runner.js";
import { NOTHING_HIDDEN, TERMINATE_BACKENDS } from "../sql/replication.js";
import type { LeaderView } from "./observe.js";
import { usesOwnSlot } from "./slots.js";

/** A standby that has been terminated reconnects, and counts until the next check. */
const RECHECK_MS = 50;
/** Much longer than the default `wal_retrieve_retry_interval`, after which a standby reconnects. */
export const REPORT_FOR_MS = 60_000;

/** The states in which PostgreSQL can count a walsender. */
const COUNTED_STATES = ["catchup", "streaming", "stopping"];

type ConnectionRow = { pid: number; name: string; role: string | null; address: string | null; slot: string | null };

const CONNECTIONS = `
  select r.pid, r.application_name as name, r.usename::text as role, host(r.client_addr) as address, s.slot_name as slot
    from pg_stat_replication r
    left join pg_replication_slots s on s.active_pid = r.pid
   where lower(r.application_name) = any ($1::text[]) and r.state = any ($2::text[]) and ${NOTHING_HIDDEN}`;

export interface ForeignStandbysOptions {
  readonly replicationUser: string;
  readonly followers: () => readonly NodeIdentity[];
  /** The session for background work, or null if this node has no primary. */
  readonly session: () => SqlRunner | null;
  readonly reportProblems: ReportProblems;
  readonly warn: (text: string, cause: unknown) => void;
  readonly nowMs: () => number;
  readonly shutdownSignal: AbortSignal;
}

export class ForeignStandbys {
  private names: readonly string[] = [];
  /** The walsenders that are known to be members'. One that is exiting has already released its slot. */
  private verified = new Set<number>();
  private lastSeenMs: number | null = null;
  private lastError = "";
  private readonly checks: Periodic;

  constructor(private readonly options: ForeignStandbysOptions) {
    this.checks = new Periodic(() => this.check(), {
      pauseMs: () => (this.lastSeenMs === null ? null : RECHECK_MS),
      signal: options.shutdownSignal,
      onError: (error) => this.warnOnce(error),
    }).start();
  }

  /** Called with each observation of the primary. Sends a query only for a new connection, and never rejects. */
  observe({ names, walsenders }: Pick<LeaderView, "names" | "walsenders">): Promise<void> {
    this.names = memberNames(names, this.options.followers());
    const named = walsenders.filter(
      ({ applicationName, state }) =>
        this.names.includes(applicationName.toLowerCase()) && COUNTED_STATES.includes(state),
    );
    this.verified = new Set(named.map(({ backendPid }) => backendPid).filter((pid) => this.verified.has(pid)));
    return named.length > this.verified.size ? this.checks.wake() : Promise.resolve();
  }

  private async check(): Promise<void> {
    const { session: currentSession, nowMs, reportProblems } = this.options;
    const session = currentSession();
    if (this.lastSeenMs !== null && (session === null || nowMs() > this.lastSeenMs + REPORT_FOR_MS)) {
      this.lastSeenMs = null;
      reportProblems("foreign_standby", []);
    }
    if (session === null) return;
    const suspects = await this.findForeign(session);
    // The two views are not read atomically, so a member that is just connecting can appear without its slot.
    const confirmed = suspects.length === 0 ? [] : await this.findForeign(session);
    const foreign = confirmed.filter(({ pid }) => suspects.some((suspect) => suspect.pid === pid));
    if (foreign[0] !== undefined) {
      this.report(foreign[0]);
      await session.query(TERMINATE_BACKENDS, [foreign.map(({ pid }) => pid)]);
    }
    this.lastError = "";
  }

  private async findForeign(session: SqlRunner): Promise<readonly ConnectionRow[]> {
    const rows = await session.query<ConnectionRow>(CONNECTIONS, [this.names, COUNTED_STATES]);
    for (const { pid, name, role, slot } of rows)
      if (role === this.options.replicationUser && usesOwnSlot(name, slot)) this.verified.add(pid);
    return rows.filter(({ pid }) => !this.verified.has(pid));
  }

  private report({ name, role, address }: ConnectionRow): void {
    const { nowMs, reportProblems, warn } = this.options;
    const text =
      `a standby that is not a member uses the application_name "${name}", under which it can acknowledge commits ` +
      `that a failover would lose: role ${role ?? "unknown"}, from ${address ?? "a Unix socket"}. ` +
      "Its connections are terminated";
    const next =
      "stop that standby, or give it its own application_name and slot. The problem is cleared " +
      `${REPORT_FOR_MS / 1000} s after its last connection`;
    if (this.lastSeenMs === null) warn(withHint(text, next, "open"), null);
    this.lastSeenMs = nowMs();
    reportProblems("foreign_standby", [{ code: "foreign_standby", text, next }]);
  }

  private warnOnce(error: unknown): void {
    const message = errorMessage(error);
    if (message !== this.lastError)
      this.options.warn(`could not check which standbys use the names of members; retrying: ${message}`, error);
    this.lastError = message;
  }
}

/**
 * The names that count now, and those that the leader may list at any time in this term. In lower case, because
 * PostgreSQL ignores the case. A single member's own name is omitted: its commits need no other copy.
 */
function memberNames(syncStandbyNames: string, followers: readonly NodeIdentity[]): readonly string[] {
  const listed = [...syncStandbyNames.matchAll(/"([^"]+)(@\d+)"/g)];
  const term = listed[0]?.[2];
  if (term === undefined) return [];
  const names = [...listed.map(([, id]) => id), ...followers.map(({ id }) => id)].map((id) => `${id}${term}`);
  return names.filter((name) => name !== findSelfAckName(syncStandbyNames)).map((name) => name.toLowerCase());
}
