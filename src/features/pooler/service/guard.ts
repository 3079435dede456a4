/**
 * A PAUSE outlives the console session that issued it. A small child process therefore resumes the clients if the agent
 * dies, or hangs for longer than the maximum pause.
 */
import type { ChildProcess, SpawnOptions } from "node:child_process";
import type { ProcessId } from "../../../platform/process/proc_table.js";
import { namedBashScript } from "../../../platform/process/process_name.js";
import { readScript } from "../../../platform/process/script_file.js";
import { startChild } from "../../../platform/process/start_child.js";

const SCRIPT = readScript(new URL("guard.sh", import.meta.url));
const GUARD = namedBashScript("pooler-guard", SCRIPT, "quorate-pooler-guard");
const RESUME_DATABASES = readScript(new URL("resume_databases.cjs", import.meta.url));

export class Guard {
  /** @param child null if it could not be started. */
  private constructor(private readonly child: ChildProcess | null) {}

  /** @param socket of PgBouncer's console. */
  static watch({ pid, startTicks }: ProcessId, socket: string): Guard {
    const args = [
      `${pid}`,
      startTicks ?? "",
      process.execPath,
      "-e",
      "eval(process.env.RESUME_DATABASES)",
      "--",
      socket,
    ];
    const options: SpawnOptions = {
      argv0: GUARD.name,
      // The guard must survive when the agent's whole process group is killed.
      detached: true,
      cwd: "/",
      env: { ...GUARD.env, RESUME_DATABASES },
      stdio: ["pipe", "ignore", "ignore"],
    };
    // `isRunning` reports a failure.
    const child = startChild("bash", [...GUARD.args, ...args], options, () => undefined);
    child?.stdin?.on("error", () => undefined);
    child?.unref();
    return new Guard(child);
  }

  get pid(): number | undefined {
    return this.child?.pid;
  }

  get isRunning(): boolean {
    return this.child !== null && this.child.exitCode === null && this.child.signalCode === null;
  }

  /** Arms the guard: it resumes the clients after at most this many seconds. */
  arm(seconds: number): void {
    this.send(`hold ${seconds}`);
  }

  /**
   * Registers a database that is about to be paused. Databases are resumed in reverse order. @param argument its name,
   * quoted for RESUME.
   */
  addDatabase(argument: string): void {
    this.send(`database ${argument}`);
  }

  /** Registers that a setting is about to be changed on the console, which a reload reverts. */
  addReload(): void {
    this.send("reload");
  }

  disarm(): void {
    this.send("free");
  }

  /** Stops the guard. Clients that are still paused are resumed, as if the agent had died. */
  close(): void {
    this.child?.stdin?.end();
  }

  private send(line: string): void {
    this.child?.stdin?.write(`${line}\r\n`);
  }
}
