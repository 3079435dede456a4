/** Reports and ends operations that have stopped advancing: docs/development/postgres.md#progress-of-long-operations */
import { CodedError } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { HAS_PROC, isRunning, listDescendants, listOwnThreads, readProcess } from "../../platform/proc_table.js";
import {
  anyProgress,
  notedProgress,
  PROBE_INTERVAL_MS,
  ProgressDeadline,
  type ProgressProbe,
} from "../../platform/progress.js";
import { knownPostmaster } from "../server/postmaster_record.js";
import { serverProgress } from "../server/server_progress.js";

/** In multiples of `timings.detect` without progress. */
const STALLED_DETECTS = 4;
const HUNG_DETECTS = 8;
const DOUBLINGS_MAX = 6;
/** An operation may sleep for several seconds, for example until a lock timeout. Without /proc, most work is invisible. */
const DETECT_MIN_MS = HAS_PROC ? 1_500 : 75_000;

/** The limit for a step inside an operation that `HangDetector` ends. */
export const UNTIL_HUNG_MS = Number.POSITIVE_INFINITY;

export interface WatchedOperation {
  readonly kind: string;
  readonly onStalled: (stalled: boolean) => void;
  /** Makes a hung operation fail. Without it, the hang is only reported. */
  readonly abandon?: { isPossible(): boolean; run(error: Error): Promise<void> } | undefined;
}

export class HangDetector {
  /** By kind of operation, since its last success. */
  private readonly hangs = new Map<string, number>();
  private readonly failures = new Map<string, number>();
  private currentKind = "";
  private readonly detectMs: number;

  constructor(
    detectMs: number,
    private readonly newProbe: (oneRequestMs: number) => ProgressProbe,
  ) {
    this.detectMs = Math.max(detectMs, DETECT_MIN_MS);
  }

  /** Each hang doubles the limit, in case the work advances in a way that no probe shows. */
  deadline(kind: string): ProgressDeadline {
    const unitMs = this.detectMs * 2 ** (this.hangs.get(kind) ?? 0);
    return new ProgressDeadline(HUNG_DETECTS * unitMs, this.newProbe(STALLED_DETECTS * unitMs));
  }

  /** The limit for a short step of the current operation, such as a reload. Each failure of that kind doubles it. */
  stepLimitMs(firstMs: number): number {
    return firstMs * 2 ** Math.min(this.failures.get(this.currentKind) ?? 0, DOUBLINGS_MAX);
  }

  recordHang(kind: string, { limitMs }: ProgressDeadline): Error {
    this.hangs.set(kind, (this.hangs.get(kind) ?? 0) + 1);
    return new CodedError(
      "operation_hung",
      `PostgreSQL made no progress for ${Math.round(limitMs / 1000)} s and is restarted. Hint: check the disk and ` +
        "the server log.",
    );
  }

  /** Uses a timer and /proc only, so it also works while the operation waits for a query or a file. */
  async watch<T>({ kind, onStalled, abandon }: WatchedOperation, run: () => Promise<T>): Promise<T> {
    const deadline = this.deadline(kind);
    let wasStalled = false;
    let hang = null as Error | null;
    const check = async () => {
      const isStalled = deadline.idleMs() >= (deadline.limitMs * STALLED_DETECTS) / HUNG_DETECTS;
      if (isStalled !== wasStalled) onStalled(isStalled);
      wasStalled = isStalled;
      if (!deadline.hasPassed() || abandon?.isPossible() !== true) return;
      hang ??= this.recordHang(kind, deadline);
      await abandon.run(hang);
    };
    // If fencing fails, the next pass or the next operation repeats it.
    const timer = new Periodic(check, { intervalMs: PROBE_INTERVAL_MS / 2, onError: () => undefined }).start();
    this.currentKind = kind;
    const [result] = await Promise.allSettled([run()]);
    this.currentKind = "";
    this.failures.set(kind, result.status === "rejected" ? (this.failures.get(kind) ?? 0) + 1 : 0);
    await timer.stop();
    // Even a result describes a server that has been fenced.
    if (hang !== null) throw hang;
    if (result.status === "rejected") throw result.reason;
    this.hangs.delete(kind);
    return result.value;
  }
}

/** Does not access the data directory, whose disk may hang. */
export function runningPostmaster(dataDir: string): number | undefined {
  const postmaster = knownPostmaster(dataDir);
  return postmaster !== undefined && isRunning(postmaster) ? postmaster.pid : undefined;
}

const TOOLS: ReadonlySet<string | undefined> = new Set(["initdb", "postgres", "pg_rewind"]);

/** The server, the sidecar's backends and file access, and the programs that run while the server is down. */
export function operationProgress(
  dataDir: string,
  backends: () => readonly number[],
  oneRequestMs: number,
): ProgressProbe {
  const postmaster = () => runningPostmaster(dataDir);
  const tools = () => listDescendants([process.pid]).filter((pid) => TOOLS.has(readProcess(pid)?.name));
  const others = () => ({
    workers: postmaster() === undefined ? tools() : [],
    pollers: [...backends(), ...listOwnThreads()],
  });
  return anyProgress(notedProgress(), serverProgress(postmaster, oneRequestMs, others));
}
