/** Runs `kubectl`, `helm` and the fault commands, and reverts their effects even if the run is interrupted. */
import { execFile, spawnSync } from "node:child_process";
import { waitForValue } from "../../../cluster/harness/waiting.js";

export type Command = readonly [program: string, ...args: string[]];

export interface Result {
  /** Null if the command was killed or could not be started. */
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

/** Only detects hangs. The kubelet alone may take 90 s to update a mounted ConfigMap. */
export const DEADLINE_S = 240;
const COMMAND_TIMEOUT_MS = (DEADLINE_S + 60) * 1000;
/** Each poll starts kubectl, which competes for CPU with the cluster under test. */
const POLL_MS = 1_500;

export function attempt([program, ...args]: Command, input = "", timeout = COMMAND_TIMEOUT_MS): Promise<Result> {
  return new Promise((resolve) => {
    const child = execFile(program, args, { timeout, maxBuffer: 1 << 26 }, (error, stdout, stderr) =>
      resolve({ code: error === null ? 0 : child.exitCode, stdout, stderr: stderr || (error?.message ?? "") }),
    );
    // A command may exit without reading its input. Its exit code reports any failure.
    child.stdin?.on("error", () => undefined).end(input);
  });
}

/** Returns the standard output, and throws unless the exit code is 0. */
export async function run(command: Command, input?: string): Promise<string> {
  const { code, stdout, stderr } = await attempt(command, input);
  if (code !== 0) throw new Error(`${command.join(" ")} failed with exit code ${code}\n${stderr}${stdout}`);
  return stdout;
}

/** Repeats a check until it no longer throws. At the deadline, reports its last error. */
export async function eventually<T>(what: string, check: () => Promise<T>): Promise<T> {
  let lastError = "";
  const probe = async () => {
    try {
      return { value: await check() };
    } catch (error) {
      lastError = (error as Error).message;
      return null;
    }
  };
  return (await waitForValue(() => `${what}: ${lastError}`, DEADLINE_S * 1000, probe, POLL_MS)).value;
}

/** The commands that revert what is in effect, oldest first. True for one that the others depend on. */
const pending = new Map<Command, boolean>();
const SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Synchronous, because vitest does not wait for a worker after Ctrl-C. */
function revertAndExit(signal: NodeJS.Signals): void {
  for (const [[program, ...args]] of [...pending].reverse().sort(([, a], [, b]) => +b - +a))
    spawnSync(program, args, { stdio: "ignore", timeout: COMMAND_TIMEOUT_MS });
  for (const name of SIGNALS) process.off(name, revertAndExit);
  process.kill(process.pid, signal);
}

/** Returns a function that runs `revert`. If a signal ends the process earlier, `revert` runs then. */
export function revertLater(revert: Command, first = false): () => Promise<void> {
  if (pending.size === 0) for (const name of SIGNALS) process.on(name, revertAndExit);
  pending.set(revert, first);
  return async () => {
    if (!pending.has(revert)) return;
    await run(revert);
    pending.delete(revert);
    if (pending.size === 0) for (const name of SIGNALS) process.off(name, revertAndExit);
  };
}

/** Runs `body` while a fault is in effect. `body` may revert the fault early. */
export async function during<T>(
  fault: { readonly apply: Command; readonly revert: Command; readonly revertFirst?: boolean },
  body: (revert: () => Promise<void>) => Promise<T>,
): Promise<T> {
  const revert = revertLater(fault.revert, fault.revertFirst);
  try {
    await run(fault.apply);
    return await body(revert);
  } finally {
    await revert();
  }
}
