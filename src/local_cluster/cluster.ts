import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { loadConfig } from "../config/load.js";
import { formatProblem } from "../config/problems.js";
import { askCluster, type DemoStatus, isHealthy, trouble } from "./cluster_status.js";
import type { DemoHome } from "./home.js";
import { type ClusterPlan, configText, PASSWORD_FILE } from "./plan.js";
import { logTail, type Sidecar, startSidecar } from "./sidecars.js";
import { DemoFailed, until } from "./waiting.js";

/** The configuration is invalid (exit code 78). */
export class ConfigRefused extends Error {
  override readonly name = "ConfigRefused";
}

const LOG_LINES = 8;
const STATUS_EVERY_MS = 50;

/** A cluster of real sidecars on loopback. `endDemo` stops them, and also works from another process. */
export class LocalCluster {
  readonly home: DemoHome;
  readonly plan: ClusterPlan;
  readonly #signal: AbortSignal;
  readonly #program: string | undefined;
  #last: DemoStatus | null = null;
  readonly #sidecars = new Map<string, Sidecar>();

  /** @param program the built `main.js` of another Quorate version. Defaults to this version. */
  constructor(home: DemoHome, plan: ClusterPlan, signal: AbortSignal, program?: string) {
    this.home = home;
    this.plan = plan;
    this.#signal = signal;
    this.#program = program;
  }

  async writeConfig(): Promise<void> {
    const { password } = this.plan;
    if (password !== null) await writeFile(join(this.home.dir, PASSWORD_FILE), `${password}\n`, { mode: 0o600 });
    await writeFile(this.home.config, configText(this.plan));
    const loaded = await loadConfig({ file: this.home.config, env: {}, secrets: "skip" });
    if (loaded.kind === "refused") throw new ConfigRefused(loaded.problems.map(formatProblem).join("\n"));
  }

  start(id: string): void {
    this.#signal.throwIfAborted();
    this.#sidecars.set(id, startSidecar(this.home, id, [], this.#program));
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
  get trouble(): string {
    return trouble(this.#last);
  }

  /** Polls until the status satisfies the predicate. Rejects immediately if a sidecar exits unexpectedly. */
  async untilStatus(what: string, deadlineMs: number, wanted: (status: DemoStatus) => boolean): Promise<DemoStatus> {
    this.#last = null;
    return until(
      async () => {
        this.#requireSidecars();
        this.#last = await askCluster(this.plan);
        return this.#last !== null && wanted(this.#last) ? this.#last : null;
      },
      { what: () => `${what}: ${this.trouble}`, deadlineMs, everyMs: STATUS_EVERY_MS, signal: this.#signal },
    );
  }

  untilHealthy(what: string, deadlineMs: number): Promise<DemoStatus> {
    return this.untilStatus(what, deadlineMs, isHealthy);
  }

  /** The last lines of each log, for error messages. The directory is removed after a failure. */
  async logTails(): Promise<string> {
    const tails = await Promise.all(
      this.plan.nodes.map(async ({ id }) => `${id}:\n${await logTail(this.home, id, LOG_LINES)}`),
    );
    return tails.join("\n");
  }

  #requireSidecars(): void {
    for (const sidecar of this.#sidecars.values()) {
      const exit = sidecar.exit();
      if (exit !== null) throw new DemoFailed(`sidecar of ${sidecar.id} exited unexpectedly (${exit})`);
    }
  }
}
