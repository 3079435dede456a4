/** Runs a program to its end, without a shell. */

import type { ChildProcess, StdioOptions } from "node:child_process";
import { constants } from "node:fs";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { Failure } from "../../core/failure.js";
import { hasCode } from "../errors.js";
import { untilPathResponds } from "../path_lookup.js";
import { withTimeout } from "../polling.js";
import { noteProcess, processProgress, watchProgress } from "../progress.js";
import { atLowPriority } from "../scheduling/low_priority.js";
import { withOrdinaryPriority } from "../scheduling/priority.js";
import { HAS_PROC } from "./proc_table.js";
import { type StartedChild, startChild } from "./start_child.js";

export interface ProgramOptions {
  /** An `OsUser`. By default, the user of this process. */
  readonly user?: { readonly uid: number; readonly gid?: number; readonly drop: boolean } | undefined;
  /** By default that of this process, to which another user may have no access. */
  readonly cwd?: string;
  /** The whole environment (see child_environment.ts). By default, that of this process. */
  readonly env?: NodeJS.ProcessEnv;
  /** Standard input, which is otherwise empty. */
  readonly input?: string;
  /** Connects the program to the terminal or to files. Only the output of pipes is collected. */
  readonly stdio?: StdioOptions;
  readonly timeoutMs?: number;
  /** A timeout that restarts whenever the program prints output, or it or one of its children works. Needs /proc. */
  readonly stallMs?: number;
  readonly signal?: AbortSignal | undefined;
  /** Sent on a timeout or abort. The default is SIGTERM, which SIGKILL follows. */
  readonly killSignal?: "SIGTERM" | "SIGKILL";
  /** Starts a new session: Ctrl-C does not reach the program, and a timeout or abort also reaches its children. */
  readonly processGroup?: boolean;
  /** Lowers the CPU and I/O priority of the program and its children. */
  readonly lowPriority?: boolean | undefined;
  /** Leaves the raised priority of the sidecar to a program that is short, or that resets it. */
  readonly keepsPriority?: boolean;
  /** Keeps only this many bytes from the end of the stream. By default, all. */
  readonly tailBytes?: { readonly stdout?: number; readonly stderr?: number };
  /** Receives the lines of the stream, which is then not collected. */
  readonly onLine?: { readonly stdout?: LineHandler | undefined; readonly stderr?: LineHandler };
  /** Receives the process, for example to forward signals. */
  readonly onSpawn?: (child: ChildProcess) => void;
}

type LineHandler = (line: string) => void;

interface Exit {
  /** Null if a signal ended the program. */
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly timedOut: boolean;
}

export interface ProgramResult extends Exit {
  /** Null on success. Otherwise the cause for a message: "exit code 2", "SIGSEGV" or "timeout after 500 ms". */
  readonly failure: string | null;
  readonly stdout: string;
  readonly stdoutBytes: Buffer;
  readonly stderr: string;
}

/** The time between SIGTERM and SIGKILL, and again until a process in uninterruptible sleep is abandoned. */
const STOP_MS = 5000;
const DIRECTORY_TIMEOUT_MS = 60_000;

/**
 * A failure or timeout of the program is a result.
 * @throws the system error, such as ENOENT, if it cannot start; the reason of an abort, once the program has ended.
 */
export async function runProgram(
  program: string,
  args: readonly string[],
  options: ProgramOptions = {},
): Promise<ProgramResult> {
  const { user, cwd, env, input, signal, tailBytes, onLine } = options;
  if (cwd !== undefined && cwd !== "/") await requireResponsive(cwd, options);
  signal?.throwIfAborted();
  const identity = user?.drop ? { uid: user.uid, gid: user.gid } : {};
  const stdio = options.stdio ?? [input === undefined ? "ignore" : "pipe", "pipe", "pipe"];
  const [file, words] = options.lowPriority
    ? atLowPriority([program, args], options.processGroup === true)
    : [program, args];
  const failed = Promise.withResolvers<never>();
  const child = startChild(
    file,
    words,
    { ...identity, cwd, env, stdio, detached: options.processGroup },
    failed.reject,
  );
  if (child === null) return failed.promise;
  if (!options.lowPriority && !options.keepsPriority) withOrdinaryPriority(child);
  const stdout = collect(child.stdout, onLine?.stdout, tailBytes?.stdout);
  const stderr = collect(child.stderr, onLine?.stderr, tailBytes?.stderr);
  // A write fails if the program exits without reading its input. The exit status reports why.
  child.stdin?.on("error", () => undefined).end(input);
  options.onSpawn?.(child);
  const exit = await Promise.race([untilEndedOrStalled(child, options), failed.promise]);
  signal?.throwIfAborted();
  const stdoutBytes = stdout();
  return {
    ...exit,
    failure: describeFailure(exit, options),
    // Binary output can exceed the maximum length of a string.
    get stdout() {
      return stdoutBytes.toString();
    },
    stdoutBytes,
    stderr: stderr().toString(),
  };
}

/** The event loop waits until the child has entered its working directory. */
function requireResponsive(cwd: string, { timeoutMs = DIRECTORY_TIMEOUT_MS }: ProgramOptions): Promise<unknown> {
  return withTimeout(untilPathResponds(cwd, constants.X_OK), timeoutMs, () => {
    throw new Failure("disk_silent", `could not start a program in ${cwd}: the disk does not respond`);
  });
}

/** Returns the standard output. @throws like `runProgram`, and with the standard error output if the program fails. */
export async function programOutput(
  program: string,
  args: readonly string[],
  options?: ProgramOptions,
): Promise<string> {
  const { failure, stdout, stderr } = await runProgram(program, args, options);
  if (failure === null) return stdout;
  throw new Error(`${program} failed with ${failure}${stderr && `: ${stderr.trim()}`}`);
}

function describeFailure({ code, signal, timedOut }: Exit, { timeoutMs, stallMs }: ProgramOptions): string | null {
  if (timedOut) return stallMs === undefined ? `timeout after ${timeoutMs} ms` : `no progress for ${stallMs} ms`;
  return code === 0 ? null : (signal ?? `exit code ${code}`);
}

function collect(stream: Readable | null, onLine?: LineHandler, tailBytes = Number.POSITIVE_INFINITY): () => Buffer {
  const chunks: Buffer[] = [];
  let bytes = 0;
  if (stream && onLine) createInterface({ input: stream }).on("line", onLine);
  else
    stream?.on("data", (chunk: Buffer) => {
      chunks.push(chunk);
      bytes += chunk.length;
      while (bytes - (chunks[0]?.length ?? 0) > tailBytes) bytes -= chunks.shift()?.length ?? 0;
    });
  return () => Buffer.concat(chunks).subarray(Math.max(0, bytes - tailBytes));
}

function untilEndedOrStalled(child: StartedChild, options: ProgramOptions): Promise<Exit> {
  const { stallMs: limitMs } = options;
  if (limitMs === undefined || !HAS_PROC) return untilEnded(child, options);
  return watchProgress(
    { limitMs, probe: (processes) => processProgress(() => ({ workers: processes() }), { oneRequestMs: limitMs }) },
    (stalled, advanced) => {
      for (const pipe of [child.stdout, child.stderr]) pipe?.on("data", advanced);
      return untilEnded(child, options, stalled);
    },
  );
}

function untilEnded(child: StartedChild, options: ProgramOptions, stalled?: AbortSignal): Promise<Exit> {
  const { signal, timeoutMs, killSignal = "SIGTERM", processGroup } = options;
  noteProcess(child);
  const timers: NodeJS.Timeout[] = [];
  let timedOut = false;
  let stop = (): void => undefined;
  return new Promise<Exit>((resolve, reject) => {
    const end = (code: number | null, killedBy: NodeJS.Signals | null) => resolve({ code, signal: killedBy, timedOut });
    const send = (name: NodeJS.Signals) => {
      try {
        if (processGroup) process.kill(-child.pid, name);
        else child.kill(name);
      } catch (error) {
        // macOS returns EPERM for a group that has only zombies.
        const isGone = hasCode(error, "ESRCH") || (process.platform === "darwin" && hasCode(error, "EPERM"));
        if (!isGone) reject(error);
      }
    };
    stop = () => {
      send(killSignal);
      // Children that the signal does not reach could keep the pipes open.
      if (!processGroup) for (const pipe of [child.stdout, child.stderr]) pipe?.destroy();
      timers.push(setTimeout(send, STOP_MS, "SIGKILL"), setTimeout(end, 2 * STOP_MS, null, "SIGKILL"));
    };
    const expire = () => {
      // A program that has exited keeps its status, even if a daemon that it started holds its pipes.
      timedOut = child.exitCode === null;
      stop();
    };
    if (timeoutMs !== undefined) timers.push(setTimeout(expire, timeoutMs));
    stalled?.addEventListener("abort", expire, { once: true });
    signal?.addEventListener("abort", stop, { once: true });
    child.on("error", reject).once("close", (code, killedBy) => {
      // An interrupted program has not waited for its workers. A hung one would keep their lock, such as pgBackRest's.
      if (processGroup && (killedBy !== null || timedOut || signal?.aborted)) send("SIGKILL");
      end(code, killedBy);
    });
  }).finally(() => {
    signal?.removeEventListener("abort", stop);
    for (const timer of timers) clearTimeout(timer);
  });
}
