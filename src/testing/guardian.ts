import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import type { Socket } from "node:net";
import { createInterface } from "node:readline";
import { endDemo } from "../local_cluster/ending.js";
import type { DemoHome } from "../local_cluster/home.js";
import { builtProgram } from "./built_program.js";
import type { Backend } from "./leader_address.js";

/** What guardian_main.ts is told. */
export interface GuardianTask {
  readonly dir: string;
  readonly port: number;
  readonly backends: readonly Backend[];
}

/** The process that ends the cluster, also if this one is killed before it can. */
export class Guardian {
  readonly #home: DemoHome;
  readonly #child: ChildProcess;
  readonly #lines: AsyncIterator<string>;

  constructor(home: DemoHome, task: Omit<GuardianTask, "dir">) {
    this.#home = home;
    // A session of its own: Ctrl-C ends the test run alone.
    this.#child = spawn(process.execPath, [builtProgram("guardian_main"), JSON.stringify({ ...task, dir: home.dir })], {
      cwd: "/",
      detached: true,
      stdio: ["pipe", "pipe", "ignore"],
    });
    this.#child.on("error", () => undefined);
    this.#child.stdin?.on("error", () => undefined);
    if (this.#child.stdout === null) throw new Error("the guardian of the cluster has no output");
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
  }

  /** Resolves when the address of the leader takes connections. From then on, the process may end without `end`. */
  async ready(): Promise<void> {
    const line = await this.#lines.next();
    const said = line.done === true ? { refused: "it ended" } : (JSON.parse(line.value) as { refused: string | null });
    if (said.refused !== null) throw new Error(`the address of the leader could not be opened: ${said.refused}`);
    this.#hold(false);
  }

  /** Ends the cluster. Returns what is left of it. */
  async end(): Promise<readonly string[]> {
    this.#hold(true);
    this.#child.stdin?.end();
    const line = await this.#lines.next();
    if (line.done === true) return endDemo(this.#home);
    if (this.#child.exitCode === null && this.#child.signalCode === null) await once(this.#child, "exit");
    return (JSON.parse(line.value) as { left: string[] }).left;
  }

  /** Whether this process has to wait for the guardian before it ends by itself. */
  #hold(wait: boolean): void {
    for (const each of [this.#child, this.#child.stdin as Socket, this.#child.stdout as Socket])
      if (wait) each.ref();
      else each.unref();
  }
}
