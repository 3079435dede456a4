import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { loadConfig } from "../config/load.js";
import { formatProblem } from "../config/problems.js";
import { Failure } from "../core/failure.js";
import type { ClusterPaths } from "./cluster_dir.js";
import { describeProblem, isHealthy, type LocalStatus, pollClusterStatus } from "./cluster_status.js";
import { commitGuardOf } from "./commit_guard.js";
import { type ClusterPlan, configText, PASSWORD_FILE } from "./plan.js";
import { logTail, type Sidecar, startSidecar } from "./sidecars.js";
import { until } from "./waiting.js";

const LOG_LINES = 8;
const STATUS_EVERY_MS = 50;

/** A cluster of real sidecars on loopback. `destroyLocalCluster` stops them, and also works from another process. */
export class LocalCluster {
  readonly paths: ClusterPaths;
  readonly plan: ClusterPlan;
  readonly #signal: AbortSignal;
  readonly #program: string | undefined;
  #last: LocalStatus | null = null;
  readonly #sidecars = new Map<string, Sidecar>();

  /** @param entryPoint the built `main.js` of another Quorate version. Defaults to this version. */
  constructor(paths: ClusterPaths, plan: ClusterPlan, signal: AbortSignal, entryPoint?: string) {
    this.paths = paths;
    this.plan = plan;
    this.#signal = signal;
    this.#program = entryPoint;
  }

  async writeConfig(): Promise<void> {
    const { password } = this.plan;
    if (password !== null) await writeFile(join(this.paths.dir, PASSWORD_FILE), `${password}\n`, { mode: 0o600 });
    await writeFile(this.paths.config, configText(this.plan));
    const loaded = await loadConfig({ file: this.paths.config, env: {}, secrets: "skip" });
    if (loaded.kind === "refused") throw new Failure("CONFIG_REFUSED", loaded.problems.map(formatProblem).join("\n"));
    // This needs PostgreSQL's binaries, whose absence must not hide an invalid plan.
    await writeFile(this.paths.config, configText({ ...this.plan, commitGuard: await commitGuardOf(this.plan) }));
  }

  start(id: string): void {
    this.#signal.throwIfAborted();
    this.#sidecars.set(id, startSidecar(this.paths, id, [], this.#program));
  }

  startAll(): void {
    for (const { id } of this.plan.nodes) this.start(id);
  }

  /** Call before killing a sidecar, so that its exit is not reported as a failure. */
  expectDeath(id: string): void {
    this.#sidecars.delete(id);
  }

  pidOf(id: string): number | null {
    return this.#sidecars.get(id)?.pid ?? null;
  }

  /** Why the cluster was unhealthy at the last poll. */
  get problem(): string {
    return describeProblem(this.#last);
  }

  /** Polls until the status satisfies the predicate. Rejects immediately if a sidecar exits unexpectedly. */
  async untilStatus(
    what: string,
    deadlineMs: number,
    predicate: (status: LocalStatus) => boolean,
  ): Promise<LocalStatus> {
    this.#last = null;
    return pollClusterStatus(this.plan, null, (fetch) =>
      until(
        async () => {
          this.#requireSidecars();
          this.#last = await fetch();
          return this.#last !== null && predicate(this.#last) ? this.#last : null;
        },
        { what: () => `${what}: ${this.problem}`, deadlineMs, everyMs: STATUS_EVERY_MS, signal: this.#signal },
      ),
    );
  }

  untilHealthy(what: string, deadlineMs: number): Promise<LocalStatus> {
    return this.untilStatus(what, deadlineMs, isHealthy);
  }

  /** The last lines of each log, for error messages. The directory is removed after a failure. */
  async logTails(): Promise<string> {
    const tails = await Promise.all(
      this.plan.nodes.map(async ({ id }) => `${id}:\n${await logTail(this.paths, id, LOG_LINES)}`),
    );
    return tails.join("\n");
  }

  #requireSidecars(): void {
    for (const sidecar of this.#sidecars.values()) {
      const exit = sidecar.exit();
      if (exit !== null) throw new Failure("demo_failed", `sidecar of ${sidecar.id} exited unexpectedly (${exit})`);
    }
  }
}
