/** Runs a backup tool as the PostgreSQL user. */
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { postgresEnvironment } from "../platform/child_environment.js";
import { hasCode } from "../platform/errors.js";
import { type OsUser, spawnIdentity } from "../platform/os_user.js";
import { RepositoryError } from "./repository.js";

export interface ToolCall {
  readonly program: string;
  readonly args: readonly string[];
  readonly user: OsUser;
  readonly signal: AbortSignal;
  readonly cwd?: string | undefined;
  /** Added to the environment. */
  readonly env?: Readonly<Record<string, string>> | undefined;
  /** Receives the lines of standard output, which is then not collected. */
  readonly onLine?: ((line: string) => void) | undefined;
}

export interface ToolResult {
  /** The exit code, or the name of the signal that ended the tool. */
  readonly status: number | string;
  readonly stdout: Buffer;
  /** Only the end. */
  readonly stderr: string;
}

const STDERR_CHARS_MAX = 8192;
/** The time between SIGTERM and SIGKILL, and again until a process in uninterruptible sleep is abandoned. */
const STOP_MS = 5000;

export async function runTool({ program, args, user, signal, cwd = "/", env, onLine }: ToolCall): Promise<ToolResult> {
  signal.throwIfAborted();
  const child = spawn(program, args, {
    ...spawnIdentity(user),
    cwd,
    // The same environment as for archive_command.
    env: { ...postgresEnvironment(process.env), ...env },
    stdio: ["ignore", "pipe", "pipe"],
    // In its own process group, so that an abort also reaches the tool's workers.
    detached: true,
  });
  const chunks: Buffer[] = [];
  let stderr = "";
  if (onLine === undefined) child.stdout.on("data", (chunk: Buffer) => chunks.push(chunk));
  else createInterface({ input: child.stdout }).on("line", onLine);
  child.stderr.setEncoding("utf8").on("data", (text: string) => {
    stderr = (stderr + text).slice(-STDERR_CHARS_MAX);
  });
  const status = await untilEnded(child, signal).catch((cause: unknown) => {
    if (!hasCode(cause, "ENOENT", "EACCES")) throw cause;
    throw new RepositoryError(
      "backup_tool_missing",
      `could not run ${program}: no executable with this name is in the PATH of user ${user.name}. Hint: install ` +
        `${program} wherever PostgreSQL runs.`,
      { cause },
    );
  });
  signal.throwIfAborted();
  return { status, stdout: Buffer.concat(chunks), stderr };
}

function untilEnded(child: ChildProcess, signal: AbortSignal): Promise<number | string> {
  const timers: NodeJS.Timeout[] = [];
  let stop = (): void => undefined;
  return new Promise<number | string>((resolve, reject) => {
    const send = (name: NodeJS.Signals) => {
      try {
        if (child.pid !== undefined) process.kill(-child.pid, name);
      } catch (error) {
        if (!hasCode(error, "ESRCH")) reject(error);
      }
    };
    stop = () => {
      send("SIGTERM");
      timers.push(setTimeout(send, STOP_MS, "SIGKILL"), setTimeout(resolve, 2 * STOP_MS, "SIGKILL"));
    };
    signal.addEventListener("abort", stop, { once: true });
    child.once("error", reject);
    child.once("close", (code, killedBy) => resolve(code ?? killedBy ?? "unknown"));
  }).finally(() => {
    signal.removeEventListener("abort", stop);
    for (const timer of timers) clearTimeout(timer);
  });
}
