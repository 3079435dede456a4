import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import { endDemo } from "../local_cluster/ending.js";
import type { DemoHome } from "../local_cluster/home.js";
import { builtProgram } from "./built_program.js";
import type { Backend } from "./leader_address.js";

/** The argument passed to the supervisor process. */
export interface GuardianTask {
  readonly dir: string;
  readonly port: number;
  readonly backends: readonly Backend[];
}

/** Controls the child process that cleans up the cluster, even if this process is killed. */
export class Guardian {
  readonly #home: DemoHome;
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(home: DemoHome, task: Omit<GuardianTask, "dir">) {
    this.#home = home;
    // Run it in a new session, so that Ctrl-C reaches only the test run.
    this.#child = spawn(process.execPath, [builtProgram("guardian_main"), JSON.stringify({ ...task, dir: home.dir })], {
      cwd: "/",
      detached: true,
      stdio: ["pipe", "pipe", "ignore"],
    });
    this.#child.on("error", () => undefined);
    this.#child.stdin?.on("error", () => undefined);
    if (this.#child.stdout === null) throw new Error("cluster supervisor process has no stdout");
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  /** Resolves when the leader proxy is listening. From then on, this process may exit without calling `end`. */
  async ready(): Promise<void> {
    const line = await this.#lines.next();
    const said =
      line.done === true
        ? { refused: "the supervisor process exited" }
        : (JSON.parse(line.value) as { refused: string | null });
    if (said.refused !== null) throw new Error(`could not start the leader proxy: ${said.refused}`);
    this.#hold(false);
  }

  /** Destroys the cluster. Returns whatever could not be cleaned up. */
  async end(): Promise<readonly string[]> {
    this.#hold(true);
    this.#child.stdin?.end();
    const line = await this.#lines.next();
    if (line.done === true) return endDemo(this.#home);
    if (this.#child.exitCode === null && this.#child.signalCode === null) await once(this.#child, "exit");
    return (JSON.parse(line.value) as { left: string[] }).left;
  }

  /** Sets whether the child keeps this process alive. */
  #hold(wait: boolean): void {
    for (const each of [this.#child, this.#child.stdin as Socket, this.#child.stdout as Socket])
      if (wait) each.ref();
      else each.unref();
  }
}
