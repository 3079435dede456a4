/**
 * Polls this cluster's migration state for `quorate status` and for the poolers subscribed to this node. The poolers
 * route clients to the active cluster and pause them during a cutover. `quorate migrate` requests the pause through a
 * table row, since it has only SQL access to the source.
 */

import { setTimeout as delay } from "node:timers/promises";
import type { MigrationStatus, Problem, ReportProblems } from "../../core/messages/postgres_facts.js";
import { psqlCommand, sql } from "../../core/sql_hint.js";
import type { Duties, Duty } from "../../platform/duties.js";
import type { Instance } from "../server/instance.js";
import { oneRow } from "../session/runner.js";
import type { Session } from "../session/session.js";
import {
  MIGRATION_DATABASE,
  MIGRATION_OWNER,
  MIGRATION_STATE,
  MIGRATION_TRUST,
  MIGRATION_WAL_HEADROOM,
  type MigrationOwnerRow,
  type MigrationStateRow,
  type MigrationTrustRow,
  REPORT_CLIENT_STATE,
} from "../sql/migration_state.js";

interface MigrationMonitorOptions {
  readonly onMigration?: (status: MigrationStatus | null) => string | null;
  readonly reportProblems: ReportProblems;
  readonly duties: Duties;
  readonly shutdownSignal: AbortSignal;
}

/** Poll interval during a cutover, when clients are waiting. */
const CUTOVER_POLL_MS = 10;
const LEADER_POLL_MS = 250;
/** A follower needs the state only once it becomes leader. */
const FOLLOWER_POLL_MS = 2_000;
/** Refresh interval of the text in `quorate status`. */
const REPORT_INTERVAL_MS = 60_000;
const NOT_REPORTED = { key: "", atMs: Number.NEGATIVE_INFINITY };
const TRUSTED: MigrationTrustRow = { untrusted: null, ready: true };

export class MigrationMonitor {
  private role: "leader" | "follower" = "follower";
  private watching = false;
  private readonly duty: Duty;
  /** The state last reported for `quorate status`, and when. */
  private lastReport = NOT_REPORTED;

  constructor(private readonly options: MigrationMonitorOptions) {
    this.duty = options.duties.add("migration");
  }

  /** Starts polling in the background, for as long as this cluster takes part in a migration. */
  check(instance: Instance, role: "leader" | "follower"): void {
    const { onMigration, shutdownSignal } = this.options;
    this.role = role;
    if (this.watching || onMigration === undefined || shutdownSignal.aborted) return;
    this.watching = true;
    void this.duty
      .run(() => this.watch(instance, onMigration))
      .finally(() => {
        this.watching = false;
      });
  }

  private async watch(instance: Instance, publish: (status: MigrationStatus | null) => string | null): Promise<void> {
    const { shutdownSignal: signal } = this.options;
    const ignore = (reason: string | null) => {
      this.lastReport = NOT_REPORTED;
      this.options.reportProblems(
        "move",
        reason === null || this.role === "follower" ? [] : [untrustedDatabaseProblem(reason)],
        { isMigrating: false },
      );
      publish(null);
    };
    const [database] = await instance.background.query<MigrationOwnerRow>(MIGRATION_OWNER);
    if (database === undefined) return ignore(null);
    const { owner, superuser, replication } = database;
    // A role that cannot replicate cannot have started a migration.
    if (!superuser && !replication)
      return ignore(`its owner ${JSON.stringify(owner)} is neither a superuser nor a replication role`);
    // The owner can redefine the tables at any time, so the session must have no privileges that the owner lacks.
    const sessionOptions = { database: MIGRATION_DATABASE, synchronousCommit: "local" } as const;
    const session = await (superuser
      ? instance.connector.open(sessionOptions)
      : instance.connector.openUnprivileged(owner, sessionOptions));
    try {
      let near = false;
      while (!signal.aborted) {
        // Skip the check during a cutover, when clients are waiting.
        const trust: MigrationTrustRow = near ? TRUSTED : await oneRow<MigrationTrustRow>(session, MIGRATION_TRUST);
        if (trust.untrusted !== null) return ignore(trust.untrusted);
        near = trust.ready && (await this.read(session, publish));
        this.duty.succeeded();
        await delay(near ? CUTOVER_POLL_MS : this.role === "leader" ? LEADER_POLL_MS : FOLLOWER_POLL_MS, undefined, {
          signal,
        });
      }
    } finally {
      await session.close();
    }
  }

  /** @returns whether a cutover is imminent. */
  private async read(session: Session, publish: (status: MigrationStatus | null) => string | null): Promise<boolean> {
    const [row] = await session.query<MigrationStateRow>(MIGRATION_STATE);
    if (row === undefined) return false;
    const { state, turn, attempt, said, near } = row;
    const status = { state, turn, wish: attempt, near };
    const response = publish(status);
    if (response !== null && response !== said && this.role === "leader")
      await session.query(REPORT_CLIENT_STATE, [response, attempt]);
    if (!near) await this.reportStatus(session, status);
    return near;
  }

  private async reportStatus(session: Session, status: MigrationStatus): Promise<void> {
    const key = `${this.role} ${status.state} ${status.turn}`;
    const nowMs = performance.now();
    if (key === this.lastReport.key && nowMs - this.lastReport.atMs < REPORT_INTERVAL_MS) return;
    this.lastReport = { key, atMs: nowMs };
    if (this.role === "follower") return this.options.reportProblems("move", []);
    // A cluster that is replicating is reported through its subscriptions instead.
    const isMigrating = status.state !== "left" && status.state !== "follows";
    const [headroom] = await session.query<{ seconds: number | null }>(MIGRATION_WAL_HEADROOM);
    this.options.reportProblems("move", migrationProblems(status, headroom?.seconds ?? null), { isMigrating });
  }
}

/**
 * Migration notices for `quorate status`. A cluster that is replicating is reported through its subscriptions instead.
 * @param headroomS the subscriber outage in seconds that the retained WAL covers, or null if unlimited.
 */
export function migrationProblems({ state, turn }: MigrationStatus, headroomS: number | null): readonly Problem[] {
  if (state === "left")
    return [
      {
        code: "moved_away",
        text: "this cluster's databases were migrated to another cluster, and quorate migrate end has detached this one",
        next: "stop this cluster once no client needs its data",
      },
    ];
  if (state === "follows") return [];
  const headroomText =
    headroomS === null
      ? ""
      : `. At the average write rate, the retained WAL covers a subscriber outage of ${formatCoarseDuration(headroomS)}`;
  // Each cutover increments `turn` on both clusters, and the source is active first.
  const [text, next] =
    turn % 2 === 0
      ? [
          "databases are being migrated from this cluster to another one",
          "run quorate migrate status on the target cluster to see the progress",
        ]
      : [
          "databases have been migrated to this cluster, and a rollback to the source is still possible",
          "run quorate migrate back to roll back, or quorate migrate end to detach the source cluster",
        ];
  return [{ code: "move_under_way", text: `${text}${headroomText}`, next }];
}

function untrustedDatabaseProblem(reason: string): Problem {
  return {
    code: "move_database_untrusted",
    text: `ignoring database quorate_move: ${reason}`,
    next:
      "the name is reserved for quorate migrate; drop the database, or run: " +
      psqlCommand({}, sql`ALTER DATABASE quorate_move RENAME TO quorate_move_renamed`),
  };
}

const MINUTE_S = 60;
const HOUR_S = 60 * MINUTE_S;
const DAY_S = 24 * HOUR_S;

/** Rounds down coarsely so that the text rarely changes, since every change is sent to all nodes. */
function formatCoarseDuration(seconds: number): string {
  if (seconds >= 60 * DAY_S) return "months";
  if (seconds >= 2 * DAY_S) return `${Math.floor(seconds / DAY_S)} days`;
  if (seconds >= 2 * HOUR_S) return `${Math.floor(seconds / HOUR_S)} hours`;
  const minutes = Math.floor(seconds / (10 * MINUTE_S)) * 10;
  return minutes === 0 ? "less than 10 minutes" : `${minutes} minutes`;
}
