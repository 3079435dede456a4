/**
 * Runs the health probes and reports their results to the core: design/detection.md#health-probes
 *
 * They use their own timer and connections, because a hung disk may block the observer's session.
 */

import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import {
  FLUSH_GRACE_MS,
  PROBE_EVERY_MS,
  PROBE_PENDING_MS,
  type ProbeKind,
  type ProbeResult,
} from "../../core/messages/probes.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { type StarvationProbe, starvationOf } from "../../platform/scheduling/starvation.js";
import type { LocalPostgresOptions } from "../local_options.js";
import type { Instance } from "../server/instance.js";
import type { Session } from "../session/session.js";
import { writeWalRecord } from "../session/wal_record.js";
import { connectProbe, loginWaitsForLock } from "./connect_probe.js";
import { isCheckpointAwaited, readWalDemand, syncProbeFile } from "./flush_probe.js";

/** Connection interval when each attempt appears in the server log, through `log_connections` or as an error. */
const LOGGED_INTERVAL_MS = 5_000;
/** After this many consecutive failures the core has confirmed the fault, unless `timings.detect` is unusually long. */
const QUICK_FAILURES = 10;

const OK: ProbeResult = { kind: "ok" };
const PENDING: ProbeResult = { kind: "pending", ms: PROBE_PENDING_MS };

type Task = ProbeKind | "standing_in" | "locks";
type Options = NonNullable<LocalPostgresOptions["health"]> & Pick<LocalPostgresOptions, "warn">;

/** Probes the running server in the role that the core requests, until `shutdownSignal` aborts. */
export function startHealthProbes(options: Options, current: () => Instance | null, shutdownSignal: AbortSignal): void {
  let probes: HealthProbes | null = null;
  const probe = () => {
    const instance = current();
    const role = options.probedAs();
    if (instance === null || role === null) {
      probes = null;
      return;
    }
    if (probes?.instance !== instance || probes.role !== role) {
      const isCurrent = () => probes === started && current() === instance && options.probedAs() === role;
      const started: HealthProbes = new HealthProbes(
        options,
        instance,
        role,
        () => !shutdownSignal.aborted && isCurrent(),
      );
      probes = started;
    }
    void probes.run();
  };
  new Periodic(probe, { intervalMs: PROBE_EVERY_MS, signal: shutdownSignal }).start();
}

/** The probes of one server in one role. At most one probe of each kind runs at a time. */
export class HealthProbes {
  private readonly running = new Set<Task>();
  private nextConnectMs = 0;
  private failures = 0;
  /** The last connection attempt has not completed. */
  private isUnanswered = false;
  private lateAnswers = 0;
  /** Kept until a login completes, so that the CPU time of a spinning process adds up. */
  private loginStarvation: StarvationProbe | undefined;
  private isDuringCheckpoint = false;
  private logsConnections = false;
  private warned = "";

  constructor(
    private readonly options: Options,
    readonly instance: Instance,
    readonly role: "primary" | "standby",
    private readonly isCurrent: () => boolean,
  ) {}

  /** Never rejects. */
  async run(): Promise<void> {
    if (this.isUnanswered && !this.running.has("connect")) this.reportStarvation("connect", this.loginStarvation);
    if (this.isUnanswered && (await this.excuseLockWait())) return this.probeFlush(null);
    const connecting = performance.now() < this.nextConnectMs ? null : this.connect();
    await this.probeFlush(connecting);
  }

  /** A login that waits for a lock is no fault. Further attempts would only use up the connection slots. */
  private async excuseLockWait(): Promise<boolean> {
    const waits = (await this.runExclusive("locks", () => loginWaitsForLock(this.instance.background))) === true;
    if (waits) this.report("connect", OK);
    return waits;
  }

  private async probeFlush(connecting: Promise<Session | null> | null): Promise<void> {
    if (this.role === "standby") {
      await Promise.all([
        connecting?.then((session) => this.close(session)),
        this.runExclusive("flush", () => this.syncDisks()),
      ]);
      return;
    }
    const newSession = await connecting;
    try {
      if (newSession === null) await this.runExclusive("standing_in", () => this.flushWithoutNewSession());
      else await this.runExclusive("flush", () => this.flushIn(newSession));
    } catch (error) {
      // For example, the session was terminated. That is not evidence of a disk fault, and the next probe retries.
      const text = `could not run the WAL flush probe: ${errorMessage(error)}`;
      if (text !== this.warned && this.isCurrent()) this.options.warn(text, error);
      this.warned = text;
      this.report("flush", OK);
    }
    await this.close(newSession);
  }

  private async connect(): Promise<Session | null> {
    return this.runExclusive("connect", async () => {
      const startedMs = performance.now();
      this.isUnanswered = true;
      this.loginStarvation ??= this.instance.connector.loginStarvation(() => this.instance.backendPids);
      const outcome = await this.reportingPending("connect", connectProbe(this.instance), this.loginStarvation);
      this.isUnanswered = outcome.kind === "unanswered";
      if (!this.isUnanswered) this.loginStarvation = undefined;
      this.failures = outcome.kind === "failed" ? this.failures + 1 : 0;
      const isLogged =
        outcome.kind === "failed"
          ? this.failures > QUICK_FAILURES
          : outcome.kind === "rejected" || this.logsConnections;
      this.nextConnectMs = isLogged ? startedMs + LOGGED_INTERVAL_MS - PROBE_EVERY_MS / 2 : 0;
      this.report("connect", outcome.kind === "failed" ? outcome : outcome.kind === "unanswered" ? PENDING : OK);
      return outcome.kind === "connected" ? outcome.session : null;
    });
  }

  private async flushIn(session: Session): Promise<void> {
    const probe = async () => ((await this.isFlushStalled(session)) ? writeWalRecord(session) : null);
    await this.reportingPending("flush", probe(), starvationOfBackend(session));
    this.report("flush", OK);
  }

  /**
   * Used when no connection is available, as at `max_connections`. The background session may be busy, so a slow read
   * is not evidence of a fault.
   */
  private async flushWithoutNewSession(): Promise<void> {
    const { background } = this.instance;
    if (this.running.has("flush") || !(await this.isFlushStalled(background))) return;
    await this.runExclusive("flush", async () => {
      const opened = this.logsConnections ? await this.connect() : null;
      const session = opened ?? background;
      await this.reportingPending("flush", writeWalRecord(session), starvationOfBackend(session)).finally(() =>
        this.close(opened),
      );
      this.report("flush", OK);
    });
  }

  /**
   * Whether WAL is pending while the flush LSN does not advance. That alone is not a fault: nothing flushes the last
   * records of an open transaction, and asynchronous commits wait for the WAL writer. The caller then commits a record,
   * which must be flushed.
   */
  private async isFlushStalled(session: Session): Promise<boolean> {
    this.isDuringCheckpoint = false;
    const before = await readWalDemand(session);
    this.logsConnections = before.logsConnections;
    if (!before.pending) return false;
    await delay(FLUSH_GRACE_MS);
    const after = await readWalDemand(session);
    if (!after.pending || after.flushLsn !== before.flushLsn) return false;
    this.isDuringCheckpoint = await isCheckpointAwaited(session);
    return this.isCurrent();
  }

  /** A new primary must write its state file and its WAL, which may be on different disks. */
  private async syncDisks(): Promise<void> {
    const { stateDir, dataDir } = this.instance.start;
    const synced = syncProbeFile(stateDir).then(() => syncProbeFile(join(dataDir, "pg_wal")));
    const failed = (error: unknown): ProbeResult => ({ kind: "failed", error: errorMessage(error) });
    this.report("flush", await this.reportingPending("flush", synced).then(() => OK, failed));
  }

  private async runExclusive<T>(task: Task, run: () => Promise<T>): Promise<T | null> {
    if (this.running.has(task)) return null;
    this.running.add(task);
    try {
      return await run();
    } finally {
      this.running.delete(task);
    }
  }

  /**
   * Repeats the report, because the core discards it while the server is not being probed, as during a failed
   * switchover.
   */
  private async reportingPending<T>(probe: ProbeKind, work: Promise<T>, starvation?: StarvationProbe): Promise<T> {
    const report = () => {
      this.reportStarvation(probe, starvation);
      this.report(probe, PENDING);
    };
    const timer = new Periodic(report, { intervalMs: PROBE_PENDING_MS }).start();
    try {
      return await work;
    } finally {
      void timer.stop();
    }
  }

  private reportStarvation(work: ProbeKind, starvation: StarvationProbe | undefined): void {
    const shortage = this.isCurrent() ? starvation?.() : null;
    if (shortage != null) this.options.reportStarvation?.({ kind: "starved", work, shortage });
  }

  private async close(session: Session | null): Promise<void> {
    await session
      ?.close()
      .catch((error: unknown) => this.options.warn("could not close the health probe's connection", error));
  }

  private report(probe: ProbeKind, result: ProbeResult): void {
    if (!this.isCurrent()) return;
    const explained = result.kind === "pending" ? { ...result, ...this.explainDelay(probe) } : result;
    this.options.report({ kind: "probed", probe, result: explained });
  }

  private explainDelay(probe: ProbeKind): { readonly answeredLate?: true; readonly duringCheckpoint?: true } {
    if (probe === "flush") return this.isDuringCheckpoint ? { duringCheckpoint: true } : {};
    const before = this.lateAnswers;
    this.lateAnswers = this.instance.connector.budget.lateAnswers;
    return this.lateAnswers > before ? { answeredLate: true } : {};
  }
}

function starvationOfBackend({ backendPid }: Session): StarvationProbe {
  return starvationOf(() => [backendPid]);
}
