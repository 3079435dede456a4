/**
 * A private server runs PostgreSQL on a directory that is not in service, such as a restored backup. It has no TCP port
 * and affects nothing outside that directory: design/backups.md#private-servers
 */

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { Failure } from "../../core/failure.js";
import { lookUp } from "../../core/lookup.js";
import { formatLsn, type Lsn, maxLsn, parseLsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage } from "../../platform/errors.js";
import { type Deadline, pollUntil, withTimeout } from "../../platform/polling.js";
import { HAS_PROC, listChildren, signal } from "../../platform/process/proc_table.js";
import { readTitle } from "../../platform/process/titles.js";
import { readControlData } from "../data_directory/control_data.js";
import { historyAt } from "../data_directory/history_file.js";
import { readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { parseSegmentName } from "../data_directory/segment_name.js";
import { findWalEnd } from "../data_directory/wal_end.js";
import { readLogPart } from "../server/collector_log.js";
import { readLogErrorsSince } from "../server/log_files.js";
import { serverDeadline } from "../server/server_progress.js";
import { LocalConnector, LockedOut } from "../session/local_connector.js";
import { isPermissionDenied, oneRow } from "../session/runner.js";
import type { Session, SessionOptions } from "../session/session.js";
import { removeSocketDir, socketDirFor } from "../session/socket_dir.js";
import { NOTHING_HIDDEN } from "../sql/replication.js";
import { endRun, type Launched, launch, prepareRuns, setSignalFile } from "./launch.js";
import { PRIVATE_PORT, type PrivateServerOptions, privatePaths, type StopPoint } from "./options.js";
import { provideTablespace, removeDroppedTablespaces } from "./tablespaces.js";
import { revertWalEdits } from "./wal_edits.js";

const POLL_MS = 50;
/** Finding the startup process reads the whole process table. */
const PROGRESS_MS = 500;
const STALL_MS = 600_000;
const LOG_TAIL_BYTES = 64 * 1024;
/** A repository may fail for a moment. The count restarts when replay advances. */
const FETCH_ATTEMPTS = 3;
const FETCH_RETRY_MS = 1_000;
const OUT_OF_WAL = /consistent recovery state reached.*waiting for WAL to become available/s;
/** The postmaster needs far less to enable hot standby, if it can. */
const HOT_STANDBY_MS = 5_000;
const SEGMENT_IN_TITLE = /\bstartup\s+recovering ([0-9A-F]{24})\b/;

/** The LSN is read last. Otherwise replay could advance to the end of the WAL in between, and seem to end earlier. */
const REPLAY_STATE = `
  SELECT EXISTS (SELECT FROM pg_stat_activity
      WHERE backend_type = 'startup' AND wait_event = 'RecoveryRetrieveRetryInterval') AS lacks_wal,
    pg_last_wal_replay_lsn()::text AS lsn, pg_is_in_recovery() AS in_recovery
  WHERE ${NOTHING_HIDDEN}`;

const LOGIN_ROLE = `
  SELECT coalesce((SELECT rolname FROM pg_roles WHERE rolname = $1 AND rolsuper AND rolcanlogin), session_user) AS name`;

/**
 * Starts a hot standby, and resolves when it accepts connections. After a failure no process is left. Without a
 * `restoreCommand`, it also resolves if the WAL ends before hot standby can begin: see `acceptsConnections`.
 */
export async function startPrivateServer(options: PrivateServerOptions): Promise<PrivateServer> {
  const server = await PrivateServer.launch(options, null);
  await server.waitUntilReady();
  return server;
}

/**
 * Replays up to a recovery target, and shuts down cleanly while still in recovery. pg_wal then contains later records.
 * @throws with the code `target_not_reached` if the WAL ends first.
 */
export async function replayToTarget(options: PrivateServerOptions, stop: StopPoint): Promise<void> {
  await (await PrivateServer.launch(options, stop)).waitForTarget();
}

/** Every wait that fails has killed the server. A wait may restart it, which ends the sessions that are open. */
export class PrivateServer {
  readonly port = PRIVATE_PORT;
  readonly socketDir: string;
  readonly logFile: string;
  /** No superuser of the sidecar could log in when replay was last polled. */
  private isLockedOut = false;
  private readonly connector: LocalConnector;
  private readonly localSegments: string[] = [];
  /** The last record that has ever been changed. Once replay is past it, all changes are reverted. */
  private lastEdit: Lsn = 0n;
  private session: Session | null = null;
  private reached: Lsn = -1n;
  private reachedInRun: Lsn = -1n;
  private trackedMs = 0;
  private outOfWalMs: number | null = null;
  private failedFetches = 0;
  private ending: Promise<void> | null = null;
  private readonly onAbort = () => this.run.postmaster !== null && signal(this.run.postmaster, "SIGQUIT");

  private constructor(
    private readonly options: PrivateServerOptions,
    private readonly target: StopPoint | null,
    private run: Launched,
  ) {
    const { runDir, logFile } = privatePaths(options);
    this.socketDir = socketDirFor(runDir);
    this.logFile = logFile;
    const { socketDir, port } = this;
    const { superuser, binaries } = options;
    this.connector = new LocalConnector({ socketDir, port, superuser, major: binaries.major, warn: () => undefined });
    options.signal.addEventListener("abort", this.onAbort, { once: true });
  }

  /** Resolves as soon as the postmaster exists. */
  static async launch(options: PrivateServerOptions, target: StopPoint | null): Promise<PrivateServer> {
    await prepareRuns(options);
    return new PrivateServer(options, target, await launch(options, { stop: target, localSegments: [] }));
  }

  get major(): number {
    return this.options.binaries.major;
  }

  get isRunning(): boolean {
    return this.run.child.exitStatus() === null;
  }

  /**
   * Hot standby does not begin while a transaction with more than 64 subtransactions, which was open at the last
   * checkpoint, is still open. If the WAL ends there, only `promote` makes the server accessible. If it ends during a
   * lockout, `restartPromoted` must also restore the sidecar's role.
   */
  async acceptsConnections(): Promise<boolean> {
    return !this.isLockedOut && this.isReady();
  }

  private async isReady(): Promise<boolean> {
    const file = await readPostmasterPid(this.options.dir);
    return this.isRunning && file?.pid === this.run.child.pid && file.status === "ready";
  }

  /** Requests the promotion as `pg_ctl promote` does, and waits until the server accepts connections. */
  async promote(): Promise<void> {
    const { dir, user } = this.options;
    await writeFileDurably({ path: join(dir, "promote"), content: "", user, sync: "none" });
    if (this.run.postmaster !== null) signal(this.run.postmaster, "SIGUSR1");
    await this.supervise(async () => (await this.isReady()) || undefined);
  }

  /** After `promote`, shuts the server down cleanly, and starts it again as a primary once `whileStopped` has run. */
  async restartPromoted(whileStopped: () => Promise<unknown>): Promise<void> {
    const isIn = async (state: string) => (await readControlData(this.options.dir)).state === state;
    await this.supervise(async () => (await isIn("in production")) || undefined);
    if (this.run.postmaster !== null) signal(this.run.postmaster, "SIGINT");
    await pollUntil(this.deadline(), POLL_MS, () => !this.isRunning);
    if (!(await isIn("shut down"))) throw await this.failure("private_server_failed", "did not shut down cleanly");
    await this.endRun();
    await whileStopped();
    this.run = await launch(this.options, { stop: null, localSegments: [] }, true);
    await this.supervise(async () => (await this.isReady()) || undefined);
  }

  /** Passes once the current run has made no progress for this long. */
  deadline(stallMs = STALL_MS): Deadline {
    return serverDeadline(this.run.child, stallMs);
  }

  /** Opens a superuser session, which the caller closes. */
  connect(overrides: Pick<SessionOptions, "database" | "lockTimeoutMs"> = {}): Promise<Session> {
    return this.connector.open(overrides);
  }

  /** The role for an administrator's session: the configured superuser, unless it is disabled in this data. */
  async loginRole(): Promise<string> {
    const session = await this.connect();
    const row = oneRow<{ name: string }>(session, LOGIN_ROLE, [this.options.superuser]);
    return (await row.finally(() => session.close())).name;
  }

  async waitUntilReady(): Promise<void> {
    await this.waitUntil(() => true);
  }

  /** Waits until replay has consumed all WAL that pg_wal and the archive have now, and returns the position. */
  async waitForEndOfWal(): Promise<Position> {
    const lsn = await this.waitUntil((_, lacksWal) => lacksWal);
    return { timeline: historyAt(this.options.history, lsn - 1n).timeline, lsn };
  }

  /**
   * Polls the end of the last replayed record, once the server accepts connections, and returns the value that
   * satisfied the condition. The condition may throw to end the wait.
   */
  waitUntil(condition: (replayed: Lsn, lacksWal: boolean) => boolean | Promise<boolean>): Promise<Lsn> {
    return this.supervise(async () => {
      const state = await this.replayState();
      // A promotion would copy the changed record to the new timeline.
      if (state !== null && this.lastEdit > 0n && state.lsn > this.lastEdit) await revertWalEdits(this.options.dir);
      return state !== null && (await condition(state.lsn, state.lacksWal)) ? state.lsn : undefined;
    });
  }

  async waitForTarget(): Promise<void> {
    await this.supervise(async () =>
      !this.isRunning && /LOG: +shutdown at recovery target/.test(await this.log()) ? true : undefined,
    );
    await this.stop();
  }

  /** Shuts down cleanly, so that all files are synced. @throws if that fails, after killing the server. */
  async stop(): Promise<void> {
    await this.closeSession();
    if (this.run.postmaster !== null) signal(this.run.postmaster, "SIGINT");
    await pollUntil(this.deadline(), POLL_MS, () => !this.isRunning);
    await this.kill();
    this.options.signal.throwIfAborted();
    const { state } = await readControlData(this.options.dir);
    if (state !== "shut down" && state !== "shut down in recovery")
      throw await this.failure("private_server_failed", "did not shut down cleanly");
    await removeDroppedTablespaces(this.options.dir);
  }

  /** An immediate shutdown, for a directory that is about to be removed. Does nothing after `stop`. */
  kill(): Promise<void> {
    this.ending ??= (async () => {
      this.options.signal.removeEventListener("abort", this.onAbort);
      await this.endRun();
      await revertWalEdits(this.options.dir);
      if (this.target !== null) await setSignalFile(this.options, "standby.signal");
      await removeSocketDir({ stateDir: privatePaths(this.options).runDir, port: this.port });
    })();
    return this.ending;
  }

  private async endRun(): Promise<void> {
    await endRun(this.options.dir, this.run.postmaster ?? undefined);
    await this.run.child.exited;
    await this.closeSession();
  }

  private async closeSession(): Promise<void> {
    const { session } = this;
    this.session = null;
    await session?.close();
  }

  private async supervise<T>(check: () => Promise<T | undefined>): Promise<T> {
    const { signal: aborted, stallMs = STALL_MS } = this.options;
    let deadline = this.deadline(stallMs);
    try {
      for (;;) {
        aborted.throwIfAborted();
        if (this.ending !== null) throw new Error(`the private server of ${this.options.dir} has been stopped`);
        const wasRunning = this.isRunning;
        const result = await check();
        if (result !== undefined) return result;
        aborted.throwIfAborted();
        if (!wasRunning || (await this.needsHigherParameters())) {
          await this.restart(wasRunning);
          deadline = this.deadline(stallMs);
        }
        await this.trackProgress();
        if (HAS_PROC && deadline.hasPassed())
          throw await this.failure("replay_stalled", `made no progress for ${Math.round(stallMs / 1000)} s`);
        await delay(POLL_MS);
      }
    } catch (error) {
      await this.kill();
      throw error;
    }
  }

  /** Returns null while the server is starting. */
  private async replayState(): Promise<{ lsn: Lsn; lacksWal: boolean } | null> {
    if (!(await this.isReady())) return this.stateWithoutHotStandby();
    // The rest of the WAL may repair the role, so the login is repeated at its end.
    if (this.isLockedOut && (await this.stateWithoutHotStandby()) === null) return null;
    let row: { lsn: string | null; in_recovery: boolean; lacks_wal: boolean };
    try {
      this.session ??= await this.connect();
      row = await oneRow<typeof row>(this.session, REPLAY_STATE);
      this.isLockedOut = false;
    } catch (error) {
      // Replay has revoked SUPERUSER from the session's role.
      if (isPermissionDenied(error)) return this.closeSession().then(() => null);
      this.isLockedOut = error instanceof LockedOut && this.options.restoreCommand === undefined;
      if (this.isLockedOut) return this.stateWithoutHotStandby();
      // A fatal error in replay ends all sessions. Its message is the one to report.
      const exit = await withTimeout(this.run.child.exited, 10_000, () => null);
      if (exit !== null) return null;
      throw new Failure("private_server_failed", errorMessage(error), { cause: error });
    }
    if (!row.in_recovery || row.lsn === null)
      throw new Failure("private_server_promoted", `PostgreSQL on ${this.options.dir} is no longer in recovery`);
    return { lsn: parseLsn(row.lsn), lacksWal: row.lacks_wal };
  }

  private async stateWithoutHotStandby(): Promise<{ lsn: Lsn; lacksWal: boolean } | null> {
    const { dir, restoreCommand } = this.options;
    if (restoreCommand !== undefined || !this.isRunning || !OUT_OF_WAL.test(await this.log())) return null;
    this.outOfWalMs ??= performance.now();
    if (performance.now() - this.outOfWalMs < HOT_STANDBY_MS) return null;
    const { checkpointTimeline, checkpointLsn } = await readControlData(dir);
    const end = await findWalEnd(dir, { timeline: checkpointTimeline, lsn: checkpointLsn });
    return end && { lsn: end.lsn, lacksWal: true };
  }

  /** A hot standby pauses or exits at a record that raises one of them, after writing it to pg_control. */
  private async needsHigherParameters(): Promise<boolean> {
    const { primarySettings } = await readControlData(this.options.dir);
    return Object.entries(this.run.minimums).some(([name, value]) => value < (lookUp(primarySettings, name) ?? 0));
  }

  private async restart(wasRunning: boolean): Promise<void> {
    await this.endRun();
    if (!wasRunning && !(await this.needsHigherParameters())) await this.repair();
    this.run = await launch(this.options, { stop: this.target, localSegments: this.localSegments });
    this.reachedInRun = -1n;
  }

  /** Removes the cause of an exit. @throws if that is not possible. */
  private async repair(): Promise<void> {
    const log = await this.log();
    const { startedAtMs, control } = this.run;
    const changed = await provideTablespace(this.options, { log, startedAtMs, segmentBytes: control.walSegmentBytes });
    if (changed !== null) {
      this.localSegments.push(...changed.segments);
      this.lastEdit = maxLsn(this.lastEdit, changed.lsn);
      return;
    }
    if (/FATAL: +could not restore file/.test(log)) {
      if (++this.failedFetches < FETCH_ATTEMPTS) return delay(FETCH_RETRY_MS);
      throw await this.failure("wal_fetch_failed", "could not read the WAL archive");
    }
    const near = this.reached < 0n ? "" : ` near ${formatLsn(this.reached)}`;
    if (/FATAL: +(recovery ended before configured recovery target|WAL ends before)/.test(log))
      throw await this.failure("target_not_reached", `reached the end of the WAL${near}, before the recovery target`);
    throw await this.failure("private_server_failed", "exited");
  }

  private async trackProgress(): Promise<void> {
    if (performance.now() - this.trackedMs < PROGRESS_MS) return;
    this.trackedMs = performance.now();
    const size = BigInt(this.run.control.walSegmentBytes);
    for (const { pid } of listChildren(this.run.child.pid)) {
      const segment = parseSegmentName(SEGMENT_IN_TITLE.exec((await readTitle(pid)) ?? "")?.[1] ?? "", size);
      if (segment === null || segment.number * size <= this.reachedInRun) continue;
      this.reachedInRun = segment.number * size;
      if (this.reachedInRun > this.reached) [this.reached, this.failedFetches] = [this.reachedInRun, 0];
      this.options.onProgress?.(this.reachedInRun);
    }
  }

  private async log(): Promise<string> {
    const from = (size: number) => Math.max(this.run.logFrom, size - LOG_TAIL_BYTES);
    return (await readLogPart(this.logFile, LOG_TAIL_BYTES, from)).toString("utf8");
  }

  private async failure(code: string, what: string): Promise<Failure> {
    const errors = await readLogErrorsSince(this.logFile, this.run.logFrom);
    return new Failure(code, `PostgreSQL on ${this.options.dir} ${what}: ${errors}`);
  }
}
