/**
 * The fencing watchdog: a child process that suspends or stops PostgreSQL when neither this sidecar nor the failsafe
 * process renews its deadline. It also writes the restart record when the sidecar dies. It outlives the sidecar, and the next
 * sidecar replaces it. See design/leases.md#fencing-watchdog for when it fires, and
 * design/server.md#fencing-watchdog for the implementation.
 *
 * Either process suspends a primary whose lease has expired, but only the watchdog resumes it. A sidecar that stalled
 * between its decision and SIGCONT would otherwise resume a server that has been replaced.
 */

import type { ChildProcess, SpawnOptions } from "node:child_process";
import { closeSync, fchownSync, openSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { FailsafeProof } from "../../core/messages/failsafe.js";
import type { RecordedPrimary } from "../../core/messages/postgres_facts.js";
import type { WatchdogUpdate } from "../../core/sidecar_restart/restart_record.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import { childEnvironment } from "../../platform/process/child_environment.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { HAS_PROC, identify, isRunning, type ProcessId, signal } from "../../platform/process/proc_table.js";
import { type StartedChild, startChild } from "../../platform/process/start_child.js";
import { bootId, knownPostmaster } from "../../postgres/server/postmaster_record.js";
import { pidFilePath, proofFileOf, readWatchdogPids } from "../../postgres/watchdog_files/pid_file.js";
import { ProofFile } from "../../postgres/watchdog_files/proof_file.js";
import { formatPrimary, formatRestartRecord, restartRecordPath } from "../../postgres/watchdog_files/restart_record.js";
import { resumeServer, suspendServer } from "./suspend.js";
import { WATCHDOG } from "./watchdog_script.js";

export interface FencingWatchdogOptions {
  readonly dataDir: string;
  readonly stateDir: string;
  readonly user: OsUser;
  /** Milliseconds since boot. */
  readonly nowMs: () => number;
  /** `Timings.suspendLimitMs`. */
  readonly suspendLimitMs: number;
  /** Called if the lease has expired and the server could not be suspended. */
  readonly fence: () => void;
  /** A shell script that runs once PostgreSQL is fenced, with the node's last role in `$role`. */
  readonly afterFencing?: string;
  readonly warn: (text: string, cause: unknown) => void;
}

/** A deadline is sent only if it has advanced by at least this much, because each line wakes the watchdog. */
const RENEW_INTERVAL_MS = 500;
/**
 * A leader renews more often, because the next sidecar can use only the part of the lease that the watchdog has
 * received.
 */
const LEADER_RENEW_INTERVAL_MS = 50;
/**
 * The delay before a restart if the watchdog fails to start or exits without firing, for example for lack of memory.
 */
const RESTART_DELAY_MS = 5_000;

const EXIT_TIMEOUT_MS = 100;
const EXPIRED_REASON = "it expired because the sidecar did not renew it in time";
const UNSUPPORTED =
  "could not start the fencing watchdog: it requires Linux with /proc. If this sidecar dies or hangs, nothing fences " +
  "PostgreSQL, and a replaced primary can serve stale reads.";

const PID_NOT_RECORDED = "could not record the PID of the fencing watchdog; the next sidecar will not find it";

/** The values last sent to the watchdog. */
interface SentState extends Omit<WatchdogUpdate, "allowanceMs"> {
  /** Milliseconds since boot. 0 once the lease has expired, because the watchdog's clock is less precise. */
  readonly untilMs: number;
}

function sentState({ allowanceMs, ...rest }: WatchdogUpdate, nowMs: number, previousMs: number): SentState {
  return { ...rest, untilMs: allowanceMs === null ? previousMs : allowanceMs === 0 ? 0 : nowMs + allowanceMs };
}

export class FencingWatchdog {
  private readonly options: FencingWatchdogOptions;
  private readonly boot: string;
  private child: ChildProcess | null = null;
  private lastSent: SentState = { untilMs: 0, graceMs: 0, onExpiry: "fence", left: null, plan: null };
  private restartAtMs = Number.NEGATIVE_INFINITY;
  private stopped = false;
  /** The postmaster that was last sent to the watchdog, as `PID:START_TICKS`. */
  private postmaster = "-";
  private role = "replica";
  /** Whether this process has suspended the server, and the lease has not been renewed since. */
  private hasSuspended = false;
  /** The server may be suspended, and no running watchdog has been notified. */
  private mustResume = true;

  /** The watchdogs of earlier sidecars that may still be running. */
  private earlier: readonly ProcessId[];
  /** Null if it could not be created, and once this sidecar has stopped. */
  proofs: ProofFile | null = null;
  /** The current watchdog process. */
  process: ProcessId | null = null;
  isArmed = false;

  private constructor(options: FencingWatchdogOptions, boot: string, earlier: readonly ProcessId[]) {
    this.options = options;
    this.boot = boot;
    this.earlier = earlier;
  }

  /** Starts no process. Until `arm`, the watchdog and the failsafe process of an earlier sidecar guard the server. */
  static async prepare(options: FencingWatchdogOptions): Promise<FencingWatchdog> {
    if (!HAS_PROC) return new FencingWatchdog(options, "", []);
    const watchdog = new FencingWatchdog(options, await bootId(), await readWatchdogPids(options.stateDir));
    try {
      watchdog.proofs = proofFileOf(watchdog.earlier) ?? ProofFile.create(options.user);
    } catch (error) {
      options.warn(
        "could not create a file in /dev/shm, so PostgreSQL is stopped if this sidecar dies or hangs",
        error,
      );
    }
    return watchdog;
  }

  /**
   * Starts a watchdog, and only then kills that of an earlier sidecar. Both happen before the call returns, so that no
   * effect of this sidecar runs under the earlier restart record. If none can be started, PostgreSQL runs without one.
   * @param renewal the initial deadline and restart record.
   */
  async arm(renewal: WatchdogUpdate): Promise<void> {
    const { earlier, options } = this;
    this.isArmed = true;
    this.lastSent = sentState(renewal, options.nowMs(), 0);
    if (!HAS_PROC) return options.warn(UNSUPPORTED, undefined);
    this.spawnProcess();
    this.replaceFilesNow();
    for (const each of earlier) signal(each, "SIGKILL");
    // Until it has exited, it could suspend the server again unnoticed.
    await pollUntil(deadlineAfter(EXIT_TIMEOUT_MS), 2, () => !earlier.some(isRunning));
    this.earlier = [];
    if (!this.stopped) this.resumeWithLease(this.lastSent.untilMs);
  }

  private replaceFilesNow(): void {
    const { stateDir, user, warn } = this.options;
    const path = pidFilePath(stateDir);
    try {
      rmSync(restartRecordPath(stateDir), { force: true });
      rmSync(`${path}.new`, { force: true });
      const fd = openSync(`${path}.new`, "wx", 0o600);
      try {
        // Also list earlier watchdogs that are not yet killed. If this sidecar dies first, the next one kills them all.
        writeFileSync(fd, `${JSON.stringify([this.process, ...this.earlier])}\n`);
        if (user.drop) fchownSync(fd, user.uid, user.gid);
      } finally {
        closeSync(fd);
      }
      renameSync(`${path}.new`, path);
    } catch (error) {
      warn(PID_NOT_RECORDED, error);
    }
  }

  /** The deadline that the watchdog has received, in milliseconds since boot. */
  get untilMs(): number {
    return this.lastSent.untilMs;
  }

  newestProof(): FailsafeProof | null {
    return this.proofs?.newest() ?? null;
  }

  /** Whether the watchdog is running. Without it, nothing stops PostgreSQL after the sidecar has exited. */
  get running(): boolean {
    return this.child !== null && this.child.exitCode === null;
  }

  /** Renews the deadline as of `nowMs`. An earlier deadline or a changed restart record is sent immediately. */
  renew(update: WatchdogUpdate, nowMs: number): void {
    if (this.stopped || !this.isArmed) return;
    const next = sentState(update, nowMs, this.lastSent.untilMs);
    const isExpired = next.untilMs === 0 && (next.onExpiry === "suspend" || next.onExpiry === "hold");
    if (HAS_PROC && this.child === null && update.allowanceMs !== null) this.restart(next, nowMs);
    else this.sendIfChanged(next);
    if (isExpired && !this.hasSuspended) this.suspend();
    this.hasSuspended = isExpired;
    if (this.mustResume && this.earlier.length === 0) this.resumeWithLease(next.untilMs);
  }

  private sendIfChanged(next: SentState): void {
    const { lastSent } = this;
    if (this.updatePostmaster()) this.send(`postmaster ${this.postmaster}`);
    const extensionMs = next.untilMs - lastSent.untilMs;
    const minExtensionMs = next.left === null ? RENEW_INTERVAL_MS : LEADER_RENEW_INTERVAL_MS;
    const hasSameFacts = samePrimary(next.left?.primary, lastSent.left?.primary);
    const hasSamePlan = next.plan?.key === lastSent.plan?.key;
    // Ignore a deadline that is earlier by less than a millisecond, since fencing takes far longer.
    if (
      extensionMs > -1 &&
      extensionMs < minExtensionMs &&
      next.graceMs === lastSent.graceMs &&
      next.onExpiry === lastSent.onExpiry &&
      sameTerm(next.left, lastSent.left) &&
      hasSameFacts &&
      hasSamePlan
    )
      return;
    this.lastSent = next;
    if (!hasSamePlan) this.sendPlan();
    if (!hasSameFacts) this.sendFacts();
    this.send(this.fields().join(" "));
  }

  private sendPlan(): void {
    this.send(`plan ${this.lastSent.plan?.key ?? "-"}`);
  }

  private sendFacts(): void {
    const primary = this.lastSent.left?.primary;
    if (primary !== undefined) this.send(`facts ${formatPrimary(primary)}`);
  }

  private suspend(): void {
    const { dataDir, warn, fence } = this.options;
    this.mustResume = true;
    try {
      suspendServer(knownPostmaster(dataDir));
    } catch (error) {
      warn("could not suspend PostgreSQL, so it is fenced", error);
      fence();
    }
  }

  /** Leaves this to the watchdog. Without one, nothing guards against a stall of this process anyway. */
  private resumeWithLease(untilMs: number): void {
    if (this.role === "primary") {
      if (this.running) this.send("suspended");
      else if (this.options.nowMs() < untilMs) resumeServer(knownPostmaster(this.options.dataDir));
      else return;
    }
    this.mustResume = false;
  }

  setRole(role: "primary" | "replica"): void {
    if (this.stopped || role === this.role) return;
    this.role = role;
    this.send(`role ${role}`);
  }

  /** Returns whether a different postmaster has been started or reattached. */
  private updatePostmaster(): boolean {
    const before = this.postmaster;
    const known = knownPostmaster(this.options.dataDir);
    if (known !== undefined) this.postmaster = `${known.pid}:${known.startTicks}`;
    return this.postmaster !== before;
  }

  /** A watchdog exits after firing, but PostgreSQL is then restarted and the node may soon become leader. */
  private restart(next: SentState, nowMs: number): void {
    if (nowMs < this.restartAtMs) return;
    this.lastSent = next;
    this.spawnProcess();
    const { stateDir, user, warn } = this.options;
    const content = `${JSON.stringify([this.process])}\n`;
    writeFileDurably({ path: pidFilePath(stateDir), content, user, sync: "none" }).catch((error: unknown) =>
      warn(PID_NOT_RECORDED, error),
    );
  }

  /**
   * Announces that the sidecar is exiting.
   * @param untilMs when the watchdog stops PostgreSQL, in milliseconds since boot, including time spent suspended.
   */
  detach(untilMs: number): void {
    this.send(`until ${Math.max(0, Math.floor(untilMs))}`);
    this.close();
  }

  /** Stops the watchdog, after the sidecar has stopped PostgreSQL itself. */
  stop(): void {
    this.send("off");
    this.close();
  }

  /** Leaves the watchdog process as it is. */
  close(): void {
    this.stopped = true;
    this.proofs?.close();
    this.proofs = null;
  }

  private fields(): readonly string[] {
    const { untilMs, graceMs, onExpiry, left } = this.lastSent;
    const ms = (value: number) => `${Math.max(0, Math.floor(value))}`;
    return [ms(untilMs), ms(graceMs), onExpiry, left === null ? "-" : formatRestartRecord(left, this.boot)];
  }

  private send(line: string): void {
    const { child } = this;
    child?.stdin?.write(`${line}\r\n`);
    // The pipe is full, so the watchdog is about 250 lines behind. It would act on a stale deadline, so replace it.
    if ((child?.stdin?.writableLength ?? 0) > 0) child?.kill("SIGKILL");
  }

  private spawnProcess(): void {
    const { dataDir, stateDir, user, afterFencing } = this.options;
    this.updatePostmaster();
    const args = [...WATCHDOG.args, dataDir, restartRecordPath(stateDir), ...this.fields(), this.postmaster];
    const options: SpawnOptions = {
      argv0: WATCHDOG.name,
      detached: true,
      // As the PostgreSQL user, the watchdog needs no capability to inspect and kill the server or to write the restart
      // record.
      ...(user.drop ? { uid: user.uid, gid: user.gid } : {}),
      cwd: "/",
      // Other users can read a command line, and the callbacks may contain a secret.
      env: { ...childEnvironment(process.env), ...WATCHDOG.env, QUORATE_AFTER_FENCING: afterFencing ?? "" },
      stdio: ["pipe", "ignore", "inherit", "ignore", this.proofs?.fd ?? "ignore"],
    };
    const child: StartedChild | null = startChild(
      "bash",
      [...args, this.role, `${this.options.suspendLimitMs}`],
      options,
      (error) => this.handleExit(child, error.message),
    );
    this.child = child;
    this.process = child === null ? null : identify(child.pid);
    if (child === null) {
      this.restartAtMs = this.options.nowMs() + RESTART_DELAY_MS;
      return;
    }
    // The exit event reports a watchdog that has terminated.
    child.stdin?.on("error", () => undefined);
    child.once("exit", (code, name) =>
      this.handleExit(
        child,
        code === 0 ? EXPIRED_REASON : `it exited unexpectedly (${name ?? `exit code ${code}`})`,
        code === 0,
      ),
    );
    this.sendFacts();
    this.sendPlan();
    child.unref();
    // Node.js treats the pipe as a socket, and would not exit while it is open.
    if (child.stdin !== null && "unref" in child.stdin && typeof child.stdin.unref === "function") child.stdin.unref();
  }

  private handleExit(child: ChildProcess | null, cause: string, hasExpired = false): void {
    if (this.stopped || this.child !== child) return;
    const { warn, nowMs } = this.options;
    this.child = null;
    // It may have exited in the middle of either change.
    [this.hasSuspended, this.mustResume] = [false, true];
    this.restartAtMs = hasExpired ? Number.NEGATIVE_INFINITY : nowMs() + RESTART_DELAY_MS;
    warn(
      `the fencing watchdog is not running: ${cause}. Until it has restarted, nothing fences PostgreSQL if this ` +
        "sidecar dies or hangs.",
      new Error(cause),
    );
  }
}

function sameTerm(a: WatchdogUpdate["left"], b: WatchdogUpdate["left"]): boolean {
  if (a === null || b === null) return a === b;
  return a.term === b.term && a.settled.term === b.settled.term && a.settled.subterm === b.settled.subterm;
}

/** An older quorum LSN is still a lower bound. */
function samePrimary(a: RecordedPrimary | undefined, b: RecordedPrimary | undefined): boolean {
  if (a?.syncStandbyNames !== b?.syncStandbyNames || a?.invited !== b?.invited) return false;
  return isDeepStrictEqual(a?.rulesets, b?.rulesets) && isDeepStrictEqual(a?.replicationLease, b?.replicationLease);
}
