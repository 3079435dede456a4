/** Schedules the probes that take a client's path, and reports them: design/detection.md#client-path-probes */
import { isDeepStrictEqual } from "node:util";
import { type ClientPaths, NO_CLIENT_PATHS, type PathFault, type PathTargets } from "../../core/messages/probes.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import type { Duty } from "../../platform/duties.js";
import { Periodic } from "../../platform/periodic.js";

export type PathResult =
  | { readonly kind: "passed" }
  /** The probe shows neither that clients can work nor that they cannot, as at `max_connections`. */
  | { readonly kind: "unknown" }
  | ({ readonly kind: "failed" } & Omit<PathFault, "node">);

export interface ClientPathOptions {
  readonly targets: () => PathTargets;
  /** Never rejects. */
  readonly probe: (node: NodeId) => Promise<PathResult>;
  /** A failure is reported once it has lasted this long. */
  readonly stallMs: number;
  readonly report: (paths: ClientPaths) => void;
  readonly nowMs: () => number;
  readonly duty?: Duty;
}

interface Target {
  /** When the last probe started. Infinity while it runs. */
  lastMs: number;
  /** The last result needs a second probe. */
  isUrgent: boolean;
  /** A new leader or follower may still reject the first probe. */
  isNew: boolean;
  failingSinceMs: number | null;
  /** Set once the failure is reported, until a probe passes. */
  fault: PathFault | null;
  /** When the last probe started, if it passed. */
  passedMs: number | null;
  /** Whether a probe has passed or failed since the last success of the duty. */
  hasResult: boolean;
}

const TICK_MS = 500;
/** Each login costs the primary a process, and may appear in its log. */
const INTERVAL_MS = 5_000;
const SHORT_INTERVAL_MS = 1_000;
const RETRY_MS = 500;
const ERROR_LENGTH_MAX = 400;

export class ClientPathMonitor {
  private readonly targets = new Map<NodeId, Target>();
  private comparesSinceMs: number | null = null;
  private failing: string | null = null;
  private reported = NO_CLIENT_PATHS;

  constructor(private readonly options: ClientPathOptions) {}

  /** @returns a function that stops the probes. */
  start(): () => void {
    const timer = new Periodic(() => void this.check(), { intervalMs: TICK_MS }).start();
    return () => void timer.stop();
  }

  /** Runs the probes that are due. */
  async check(): Promise<void> {
    const nowMs = this.options.nowMs();
    const { nodes, failing, everySecond } = this.options.targets();
    const beginsComparison = failing !== null && failing !== this.failing;
    if (failing !== this.failing) [this.failing, this.comparesSinceMs] = [failing, failing === null ? null : nowMs];
    for (const node of this.targets.keys()) if (!nodes.includes(node)) this.targets.delete(node);
    this.report();
    await Promise.all(
      nodes.map((node) => {
        const target = this.targets.get(node) ?? {
          lastMs: Number.NEGATIVE_INFINITY,
          isUrgent: false,
          failingSinceMs: null,
          isNew: true,
          fault: null,
          passedMs: null,
          hasResult: false,
        };
        this.targets.set(node, target);
        const intervalMs = target.isUrgent ? RETRY_MS : node === everySecond ? SHORT_INTERVAL_MS : INTERVAL_MS;
        const isDue = nowMs >= target.lastMs + (beginsComparison ? 0 : intervalMs);
        return isDue ? this.probe(node, target, nowMs) : null;
      }),
    );
    this.completeRound();
  }

  private async probe(node: NodeId, target: Target, startedMs: number): Promise<void> {
    target.lastMs = Number.POSITIVE_INFINITY;
    const result = await this.options.probe(node);
    const nowMs = this.options.nowMs();
    target.passedMs = result.kind === "passed" ? startedMs : null;
    if (result.kind === "passed") target.fault = null;
    if (result.kind !== "failed") target.failingSinceMs = null;
    else if (target.failingSinceMs === null) target.failingSinceMs = startedMs;
    else if (nowMs - target.failingSinceMs >= this.options.stallMs) {
      const { kind: _, ...fault } = result;
      target.fault = { node, ...fault, error: fault.error.slice(0, ERROR_LENGTH_MAX) };
    }
    target.isUrgent = result.kind === "failed" ? target.fault === null : result.kind === "unknown" && target.isNew;
    target.isNew = false;
    target.lastMs = startedMs;
    this.report();
    if (result.kind !== "unknown") target.hasResult = true;
  }

  /** The duty succeeds each time that all targets have a new result. */
  private completeRound(): void {
    if (![...this.targets.values()].every(({ hasResult }) => hasResult)) return;
    for (const target of this.targets.values()) target.hasResult = false;
    this.options.duty?.succeeded();
  }

  /** A probe from before the fault proves nothing: a bad setting reaches all nodes at about the same time. */
  private report(): void {
    const since = this.comparesSinceMs ?? Number.POSITIVE_INFINITY;
    const targets = [...this.targets];
    const paths = {
      failed: targets.flatMap(([, { fault }]) => fault ?? []),
      passed: targets.flatMap(([node, { passedMs }]) => (passedMs !== null && passedMs >= since ? [node] : [])),
    };
    if (isDeepStrictEqual(paths, this.reported)) return;
    this.reported = paths;
    this.options.report(paths);
  }
}
