/** Watches the host after the sidecar has exited, and collects the evidence for lifetime.ts. */

import { existsSync, type FSWatcher, watch } from "node:fs";
import { basename, dirname } from "node:path";
import { errorMessage } from "../../../platform/errors.js";
import { exists } from "../../../platform/exists.js";
import { Periodic } from "../../../platform/periodic.js";
import { isRunning, listStartedSince, signal } from "../../../platform/process/proc_table.js";
import type { Instructions } from "../instructions.js";
import { isReadyFailsafe } from "../names.js";
import { type Evidence, lifetimeOf, proofLimitMs } from "./lifetime.js";
import type { Log } from "./log.js";
import type { Responder } from "./responder.js";
import { Successor } from "./successor.js";

const CHECK_INTERVAL_MS = 250;

export interface ExitWatchOptions {
  readonly instructions: () => Instructions;
  readonly responder: Responder;
  readonly onEnd: () => void;
  readonly nowMs: () => number;
  readonly log: Log;
}

export class ExitWatch {
  private unitSeenMs: number;
  private watchdogSeenMs: number;
  private markerWatcher: FSWatcher | null = null;
  private readonly successor: Successor;
  private readonly startedMs: number;
  private isNextReady = false;
  private readonly nextChecks: Periodic;

  constructor(private readonly options: ExitWatchOptions) {
    const { instructions, responder, nowMs, log } = options;
    const { node } = instructions();
    this.unitSeenMs = this.watchdogSeenMs = nowMs();
    this.startedMs = nowMs() - process.uptime() * 1000;
    this.successor = new Successor(node.sidecarArguments, nowMs());
    const onError = (error: unknown) => log("warn", `could not check for the next sidecar: ${errorMessage(error)}`);
    this.nextChecks = new Periodic(() => this.checkNext(), { pauseMs: () => null, onError });
    const markerChecks = new Periodic(() => this.checkMarker(), { intervalMs: 2 * CHECK_INTERVAL_MS, onError }).start();
    new Periodic(() => this.checkProcesses(), { intervalMs: CHECK_INTERVAL_MS, keepAlive: true }).start();
    // `watch` resolves the path on the event loop, so it waits until a check has shown that the disk responds.
    const watchMarker = () => {
      if (responder.hasSocket)
        this.markerWatcher = watch(node.portMarker, () => void markerChecks.wake()).on("error", onError);
    };
    if (node.unitDirectory !== null) this.watchUnit(node.unitDirectory, onError);
    markerChecks.run().then(watchMarker).catch(onError);
    this.checkProcesses();
  }

  proofLimitMs(): number {
    return proofLimitMs(this.evidence());
  }

  /** Polling would miss starts that fail within milliseconds, as when an upgrade has removed the command. */
  private watchUnit(directory: string, onError: (error: unknown) => void): void {
    try {
      watch(dirname(directory), (_, name) => {
        if (name === basename(directory)) this.unitSeenMs = this.options.nowMs();
      }).on("error", onError);
    } catch (error) {
      onError(error);
    }
  }

  /** The next sidecar removes the marker when it needs the port. */
  private async checkMarker(): Promise<void> {
    const { instructions, responder } = this.options;
    if (!responder.hasSocket || (await exists(instructions().node.portMarker))) return;
    responder.replaceSocket(null);
    this.markerWatcher?.close();
  }

  private async checkNext(): Promise<void> {
    this.isNextReady = (await Promise.all(listStartedSince(this.startedMs).map(isNextFailsafe))).includes(true);
    if (this.isNextReady) this.checkProcesses();
  }

  private checkProcesses(): void {
    const { node, watchdog, onExit } = this.options.instructions();
    const nowMs = this.options.nowMs();
    if (node.unitDirectory !== null && existsSync(node.unitDirectory)) this.unitSeenMs = nowMs;
    if (watchdog !== null && isRunning(watchdog)) this.watchdogSeenMs = nowMs;
    // See `sidecar_detached` in watchdog.sh.
    if (typeof onExit === "number" && this.successor.check(nowMs) && watchdog !== null) signal(watchdog, "SIGUSR2");
    if (lifetimeOf(this.evidence()) === "ended") this.options.onEnd();
  }

  private evidence(): Evidence {
    const { node, server, watchdog, onExit } = this.options.instructions();
    const nowMs = this.options.nowMs();
    return {
      onExit,
      isServerRunning: server !== null && isRunning(server.postmaster),
      hasOwnerExited: node.owner != null && !isRunning(node.owner),
      unitGoneMs: node.unitDirectory === null ? null : nowMs - this.unitSeenMs,
      watchdogGoneMs: watchdog !== null && isRunning(watchdog) ? 0 : nowMs - this.watchdogSeenMs,
      hasHttpSocket: this.options.responder.hasSocket,
      isNextReady: () => {
        void this.nextChecks.run();
        return this.isNextReady;
      },
      startingUntilMs: this.successor.untilMs,
    };
  }
}

/** The last argument is the data directory. */
async function isNextFailsafe(pid: number): Promise<boolean> {
  return pid !== process.pid && isReadyFailsafe(pid, process.argv.at(-1) ?? "");
}
