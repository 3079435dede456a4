/** Runs a configured command when the state of this node changes. Nothing waits for the command. */

import { type FileHandle, open, readFile } from "node:fs/promises";
import { withHint } from "../../../core/failure.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import { Mutex } from "../../../platform/mutex.js";
import { Periodic } from "../../../platform/periodic.js";
import { withTimeout } from "../../../platform/polling.js";
import { runProgram } from "../../../platform/process/run_program.js";
import { callbackCommandLine, DEADLINE_S, OUTDATED_MS } from "./command_line.js";

export type Event = "on_role_change" | "on_start" | "on_stop";

/** The role names used by health checks and Patroni callbacks. `primary` means that the node accepts writes. */
export type Role = "primary" | "replica";

/** The arguments passed to a callback command. */
export interface CallbackNotification {
  readonly event: Event;
  readonly role: Role;
}

export interface CallbackOptions {
  /**
   * Returns the current state, or null if there is nothing to report. Consecutive identical values are reported once.
   */
  readonly notification: () => CallbackNotification | null;
  /**
   * Returns the shell command for an event, or null. Event, role and cluster are appended as arguments, as in Patroni.
   */
  readonly commandFor: (event: Event) => string | null;
  readonly cluster: string;
  readonly node: string;
  /** Receives the output of the most recent run. */
  readonly outputFile: string;
  readonly environment: NodeJS.ProcessEnv;
  readonly log: { info(text: string): void; warn(fields: object, text: string): void };
  /** Receives the failure of each run, or null after a success. */
  readonly onResult?: (problem: Problem | null) => void;
  /** Defaults to 30 s. */
  readonly deadlineS?: number;
  /** Defaults to 5 s. */
  readonly outdatedMs?: number;
}

interface Failure {
  readonly reason: string;
  /** It may contain secrets. */
  readonly output?: string;
}

const POLL_INTERVAL_MS = 200;
/** The exit code of timeout(1). */
const TIMED_OUT = 124;
/** How long a hung disk may delay a run, or the report of its failure. */
const OUTPUT_TIMEOUT_MS = 1_000;
const OUTPUT_TAIL_LENGTH = 500;
/** Passwords, and variables that let a process notify systemd on behalf of the sidecar. */
const WITHHELD_VARIABLES = /^(QUORATE_\w*PASSWORD$|NOTIFY_SOCKET$|WATCHDOG_)/;

/** Runs one command at a time. The next run reports the state at that moment; intermediate states are skipped. */
export class Callback {
  private readonly options: CallbackOptions;
  private readonly polling = new Periodic(() => this.poll(), { intervalMs: POLL_INTERVAL_MS });
  private lastNotified: CallbackNotification | null = null;
  private running: { readonly abort: AbortController; currentMs: number } | null = null;
  private isDetached = false;
  /** Resolves when the command of the latest run has been started, or has failed to start. */
  private started: Promise<unknown> = Promise.resolve();
  /** A hung disk may occupy only one thread of the pool. */
  private readonly outputAccess = new Mutex();

  constructor(options: CallbackOptions) {
    this.options = options;
  }

  start(): void {
    this.polling.start();
  }

  /** Suspends polling until `start` is called. */
  pause(): void {
    void this.polling.stop();
  }

  /** Disables further runs, because the sidecar is exiting and leaves PostgreSQL running for its successor. */
  detach(): void {
    this.isDetached = true;
  }

  /** Reports the final state. Resolves when that run has started, which can outlive the sidecar. */
  async close(): Promise<void> {
    this.pause();
    this.running = null;
    this.poll();
    this.isDetached = true;
    await this.started;
  }

  private poll(): void {
    const notification = this.options.notification();
    if (this.isDetached || notification === null) return;
    const isSame = notification.event === this.lastNotified?.event && notification.role === this.lastNotified.role;
    const { running } = this;
    if (running !== null && notification.event === "on_role_change") {
      if (isSame) running.currentMs = performance.now();
      else if (performance.now() - running.currentMs >= (this.options.outdatedMs ?? OUTDATED_MS)) {
        running.abort.abort(new Error("terminated, because the role has changed again"));
        // It has not completed, so it is repeated if that role returns.
        this.lastNotified = null;
      }
    }
    if (running !== null || isSame) return;
    this.lastNotified = notification;
    const command = this.options.commandFor(notification.event);
    if (command === null) return;
    const abort = new AbortController();
    this.running = { abort, currentMs: performance.now() };
    const spawned = Promise.withResolvers<void>();
    const ended = this.run(command, notification, abort.signal, spawned.resolve)
      .catch((error: Error) => ({ reason: error.message }))
      .then((failure) => this.onExit(command, notification, failure, abort.signal.aborted));
    this.started = Promise.race([spawned.promise, ended]);
  }

  /** @param isOutdated the run for the current role follows, and only its result matters. */
  private onExit(command: string, { event, role }: CallbackNotification, failure: Failure | null, isOutdated: boolean) {
    const { log, node, outputFile, onResult } = this.options;
    this.running = null;
    if (failure === null) {
      log.info(`callbacks.${event} completed for role ${role}`);
      return onResult?.(null);
    }
    const text = `callbacks.${event} failed for role ${role}: ${failure.reason}`;
    log.warn(
      // `quorate support-bundle` omits the message of this event: the command and its output may contain secrets.
      { mark: "callback_failed", event, role },
      withHint(
        `${text}${failure.output ? `: ${failure.output}` : ""}`,
        `run it manually: ${command} ${event} ${role} ..`,
      ),
    );
    if (isOutdated || this.isDetached) return;
    const next = `see its output in ${outputFile}, correct the command, and run quorate reload ${node} to repeat it`;
    onResult?.({ code: "callback_failed", text, next });
  }

  /** A primary whose disk has failed or hangs must still release its virtual IP. */
  private async openOutput(): Promise<FileHandle | null> {
    let hasExpired = false;
    const opening = this.outputAccess.run(async () => {
      const output = hasExpired ? null : await open(this.options.outputFile, "w", 0o600);
      if (hasExpired) await output?.close();
      return output;
    });
    try {
      return await withTimeout(opening, OUTPUT_TIMEOUT_MS, () => {
        hasExpired = true;
        throw new Error("the disk does not respond");
      });
    } catch (err) {
      this.options.log.warn({ err }, "could not open the output file of a callback; its output is discarded");
      return null;
    }
  }

  private readOutput(): Promise<string> {
    const reading = this.outputAccess.run(() => readFile(this.options.outputFile, "utf8"));
    return withTimeout(reading, OUTPUT_TIMEOUT_MS, () => "");
  }

  private closeOutput(output: FileHandle): void {
    this.outputAccess
      .run(() => output.close())
      .catch((err: unknown) => this.options.log.warn({ err }, "could not close the output file of a callback"));
  }

  /**
   * Resolves to the reason for a failure, or null. timeout(1) enforces the deadline even after the sidecar has exited.
   */
  private async run(
    command: string,
    { event, role }: CallbackNotification,
    signal: AbortSignal,
    onStarted: () => void,
  ): Promise<Failure | null> {
    const { cluster, node, environment, deadlineS = DEADLINE_S } = this.options;
    const [program, args] = callbackCommandLine(command, this.options);
    const output = await this.openOutput();
    try {
      const { code } = await runProgram(program, [...args, event, role, cluster], {
        cwd: "/",
        processGroup: true,
        signal,
        keepsPriority: true,
        stdio: ["ignore", output?.fd ?? "ignore", output?.fd ?? "ignore"],
        env: callbackEnvironment(environment, node),
        onSpawn: (child) => {
          child.unref();
          onStarted();
        },
      });
      if (code === 0) return null;
      const outputTail = (output === null ? "" : await this.readOutput()).trim().slice(-OUTPUT_TAIL_LENGTH);
      const reason = code === TIMED_OUT || code === null ? `timed out after ${deadlineS} s` : `exit code ${code}`;
      return { reason, output: outputTail };
    } finally {
      // The next run must not wait for the disk.
      if (output !== null) this.closeOutput(output);
    }
  }
}

export function callbackEnvironment(environment: NodeJS.ProcessEnv, node: string): NodeJS.ProcessEnv {
  const passed = Object.entries(environment).filter(([name]) => !WITHHELD_VARIABLES.test(name));
  return { ...Object.fromEntries(passed), QUORATE_NODE: node };
}
