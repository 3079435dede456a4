/** The limits after which an operation is stalled or hung: design/server.md#progress-of-long-operations */
import { Failure } from "../../core/failure.js";
import { HAS_PROC, isRunning, listOwnThreads, readProcess } from "../../platform/process/proc_table.js";
import {
  type ActivityLimits,
  cpuWaits,
  ProgressDeadline,
  type ProgressProbe,
  watchProgress,
} from "../../platform/progress.js";
import { knownPostmaster } from "../server/postmaster_record.js";
import { serverProgress } from "../server/server_progress.js";

/** In multiples of `timings.detect` without progress. */
const STALLED_DETECTS = 4;
const HUNG_DETECTS = 8;
/** How long CPU time without I/O counts as progress. */
const CPU_ONLY_DETECTS = 8;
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

export interface Evidence {
  readonly probe: (limits: ActivityLimits, processes: () => readonly number[]) => ProgressProbe;
  readonly cpuWaits?: () => () => number;
}

export class HangDetector {
  /** By kind of operation, since its last success. */
  private readonly hangs = new Map<string, number>();
  private readonly failures = new Map<string, number>();
  /** Consecutive attempts that stalled. The core may abandon one before it counts as hung, or although it succeeds. */
  private readonly stalls = new Map<string, number>();
  private currentKind = "";
  private readonly detectMs: number;

  constructor(
    detectMs: number,
    private readonly evidence: Evidence,
  ) {
    this.detectMs = Math.max(detectMs, DETECT_MIN_MS);
  }

  /** Each hang doubles the limit, in case the work advances in a way that no probe shows. */
  private limitsOf(kind: string) {
    const unitMs = this.detectMs * 2 ** (this.hangs.get(kind) ?? 0);
    return {
      stalledMs: STALLED_DETECTS * unitMs,
      hungMs: HUNG_DETECTS * unitMs,
      oneRequestMs: STALLED_DETECTS * unitMs,
      cpuOnlyMs: CPU_ONLY_DETECTS * this.detectMs * 2 ** (this.stalls.get(kind) ?? 0),
    };
  }

  /** For work that continues after its operation. */
  deadline(kind: string): ProgressDeadline {
    const limits = this.limitsOf(kind);
    return new ProgressDeadline(
      limits.hungMs,
      this.evidence.probe(limits, () => []),
      this.evidence.cpuWaits?.(),
    );
  }

  /** The limit for a short step of the current operation, such as a reload. Each failure of that kind doubles it. */
  stepLimitMs(firstMs: number): number {
    return firstMs * 2 ** Math.min(this.failures.get(this.currentKind) ?? 0, DOUBLINGS_MAX);
  }

  recordHang(kind: string, limitMs: number): Error {
    this.hangs.set(kind, (this.hangs.get(kind) ?? 0) + 1);
    return new Failure(
      "operation_hung",
      `PostgreSQL made no progress for ${Math.round(limitMs / 1000)} s and is restarted`,
      { hint: "check the disk and the server log" },
    );
  }

  async watch<T>({ kind, onStalled, abandon }: WatchedOperation, run: () => Promise<T>): Promise<T> {
    const limits = this.limitsOf(kind);
    let [wasStalled, hasStalled] = [false, false];
    let hang = null as Error | null;
    let fencing: Promise<unknown> | undefined;
    const check = async (idleMs: number) => {
      const isStalled = idleMs >= limits.stalledMs;
      if (isStalled !== wasStalled) onStalled(isStalled);
      wasStalled = isStalled;
      hasStalled ||= isStalled;
      if (idleMs < limits.hungMs || abandon?.isPossible() !== true) return;
      hang ??= this.recordHang(kind, limits.hungMs);
      // If fencing fails, the next check or the next operation repeats it.
      fencing = Promise.allSettled([abandon.run(hang)]);
      await fencing;
    };
    const probe = (processes: () => readonly number[]) => this.evidence.probe(limits, processes);
    const watch = { limitMs: UNTIL_HUNG_MS, probe, cpuWaitMs: this.evidence.cpuWaits?.(), check };
    this.currentKind = kind;
    const [result] = await Promise.allSettled([watchProgress(watch, run)]);
    this.currentKind = "";
    this.failures.set(kind, result.status === "rejected" ? (this.failures.get(kind) ?? 0) + 1 : 0);
    if (hasStalled) this.stalls.set(kind, (this.stalls.get(kind) ?? 0) + 1);
    else if (result.status === "fulfilled") this.stalls.delete(kind);
    await fencing;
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

/** The server, the sidecar's backends and file access, and the operation's programs while the server is down. */
export function operationEvidence(dataDir: string, backends: () => readonly number[]): Evidence {
  const postmaster = () => runningPostmaster(dataDir);
  const pollers = () => [...backends(), ...listOwnThreads()];
  return {
    probe(limits, processes) {
      const tools = () => processes().filter((pid) => TOOLS.has(readProcess(pid)?.name));
      const others = () => ({ workers: postmaster() === undefined ? tools() : [], pollers: pollers() });
      return serverProgress(postmaster, limits, others);
    },
    // V8's background threads compete for a CPU without delaying the operation.
    cpuWaits: () => cpuWaits(() => [process.pid, ...backends()]),
  };
}
