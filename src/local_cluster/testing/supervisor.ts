import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import { requireChild } from "../../platform/process/start_child.js";
import { destroyLocalCluster } from "../cleanup.js";
import type { ClusterPaths } from "../cluster_dir.js";
import { builtScriptPath } from "./built_script.js";
import type { Backend } from "./leader_proxy.js";

/** The argument passed to the supervisor process. */
export interface SupervisorTask {
  readonly dir: string;
  readonly port: number;
  readonly backends: readonly Backend[];
}

/** Controls the child process that cleans up the cluster, even if this process is killed. */
export class Supervisor {
  readonly #paths: ClusterPaths;
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(paths: ClusterPaths, task: Omit<SupervisorTask, "dir">) {
    this.#paths = paths;
    // Run it in a new session, so that Ctrl-C reaches only the test run.
    this.#child = requireChild(
      process.execPath,
      [builtScriptPath("supervisor_main"), JSON.stringify({ ...task, dir: paths.dir })],
      {
        cwd: "/",
        detached: true,
        stdio: ["pipe", "pipe", "ignore"],
      },
    );
    this.#child.stdin?.on("error", () => undefined);
    if (this.#child.stdout === null) throw new Error("cluster supervisor process has no stdout");
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  /** Resolves when the leader proxy is listening. From then on, this process may exit without calling `end`. */
  async ready(): Promise<void> {
    const line = await this.#lines.next();
    const report =
      line.done === true
        ? { refused: "the supervisor process exited" }
        : (JSON.parse(line.value) as { refused: string | null });
    if (report.refused !== null) throw new Error(`could not start the leader proxy: ${report.refused}`);
    this.#setKeepAlive(false);
  }

  /** Destroys the cluster. Returns whatever could not be cleaned up. */
  async end(): Promise<readonly string[]> {
    this.#setKeepAlive(true);
    this.#child.stdin?.end();
    const line = await this.#lines.next();
    if (line.done === true) return destroyLocalCluster(this.#paths);
    if (this.#child.exitCode === null && this.#child.signalCode === null) await once(this.#child, "exit");
    return (JSON.parse(line.value) as { left: string[] }).left;
  }

  /** Sets whether the child keeps this process alive. */
  #setKeepAlive(wait: boolean): void {
    for (const handle of [this.#child, this.#child.stdin as Socket, this.#child.stdout as Socket])
      if (wait) handle.ref();
      else handle.unref();
  }
}
