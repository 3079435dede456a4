/** How a command waits: Ctrl-C, progress lines, and the polling of a job that runs in a sidecar. */

import { setTimeout as sleep } from "node:timers/promises";
import { formatDuration } from "../platform/format.js";
import { Periodic } from "../platform/periodic.js";
import { deadlineAfter } from "../platform/polling.js";
import { type AdminContext, stderrLines } from "./context.js";
import { CommandFailed } from "./errors.js";

/** Sleeps, and returns early without an error if the signal aborts. */
export function abortableSleep(ms: number, signal: AbortSignal): Promise<void> {
  return sleep(ms, undefined, { signal }).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}

/** Runs `work` with a signal that Ctrl-C aborts. A second Ctrl-C exits immediately. */
export async function withInterrupt<T>(
  { interrupts }: Pick<AdminContext, "interrupts">,
  work: (signal: AbortSignal) => Promise<T>,
  interrupted = new AbortController(),
): Promise<T> {
  const interrupt = () => interrupted.abort();
  interrupts.once("SIGINT", interrupt);
  try {
    return await work(interrupted.signal);
  } finally {
    interrupts.off("SIGINT", interrupt);
  }
}

/** Returns a function that prints a line only if its `step` differs from the previous one, or `repeatMs` has passed. */
export function progressPrinter(print: (line: string) => void, repeatMs = Number.POSITIVE_INFINITY) {
  let last = { step: "", quiet: deadlineAfter(repeatMs) };
  return (line: string, step = line): void => {
    if (step === last.step && !last.quiet.hasPassed()) return;
    last = { step, quiet: deadlineAfter(repeatMs) };
    if (line !== "") print(line);
  };
}

const STILL_WAITING_MS = 15_000;

/** Prints a line from time to time during a request that reports no progress. */
export function announceWait<T>(context: AdminContext, what: string, response: Promise<T>): Promise<T> {
  const startedMs = performance.now();
  const print = () =>
    stderrLines(context)(`still waiting for ${what} (${formatDuration(performance.now() - startedMs)})`);
  const timer = new Periodic(print, { intervalMs: STILL_WAITING_MS }).start();
  return response.finally(() => timer.stop());
}

interface FollowedJob<State> {
  readonly fetch: () => Promise<State>;
  /** Null once the job has ended. */
  readonly progress: (state: State) => { readonly line: string; readonly step?: string } | null;
  readonly intervalMs: number;
  readonly repeatMs?: number;
  /** Such failures are retried for `silenceMs`, because the sidecar may be restarting. */
  readonly isTransient: (failure: CommandFailed) => boolean;
  readonly silenceMs: number;
}

/**
 * Prints the progress, and returns the job's state when it has ended, or its last state when the signal aborts.
 * @throws CommandFailed if the state cannot be fetched.
 */
export async function followJob<State>(
  context: AdminContext,
  first: State,
  signal: AbortSignal,
  job: FollowedJob<State>,
): Promise<State> {
  const print = progressPrinter(stderrLines(context), job.repeatMs);
  let state = first;
  let silence = deadlineAfter(job.silenceMs);
  for (let progress = job.progress(state); progress !== null; progress = job.progress(state)) {
    print(progress.line, progress.step);
    await abortableSleep(job.intervalMs, signal);
    if (signal.aborted) break;
    try {
      state = await job.fetch();
      silence = deadlineAfter(job.silenceMs);
    } catch (error) {
      if (!(error instanceof CommandFailed) || !job.isTransient(error) || silence.hasPassed()) throw error;
    }
  }
  return state;
}
