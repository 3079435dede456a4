/** Watches one sidecar exit and the next one start, which can take long on a saturated host. */
import { identify, isRunning, listStartedSince, readScheduling } from "../../../platform/process/proc_table.js";
import { readTitle, TitleSampler } from "../../../platform/process/titles.js";
import { STARVED_MAX_MS } from "../../../platform/scheduling/starvation.js";

/** A start that has neither run nor waited for a CPU or a disk for this long has stopped. */
const IDLE_MS = 3_000;
/** This process may learn of the sidecar's exit after the next one has been started. */
const EXIT_NOTICED_MS = 2_000;

/** As `TimeoutStopSec` of the systemd unit. */
const EXIT_MAX_MS = 30_000;

/** The parent, unless it is another process because the sidecar had exited before this one was loaded. */
let sidecar = identify(process.ppid);
void readTitle(process.ppid).then((title) => {
  if (title?.includes(" run ") !== true) sidecar = null;
});

export class Successor {
  private cpuMs = new Map<number, number>();
  private readonly titles = new TitleSampler();
  /** PostgreSQL may run until this time, because a start has advanced. */
  untilMs = 0;

  constructor(
    private readonly sidecarArguments: string,
    private readonly exitedMs: number,
  ) {}

  /** @returns whether a new process has advanced. */
  check(nowMs: number): boolean {
    if (nowMs > this.exitedMs + STARVED_MAX_MS) return false;
    if (nowMs < this.exitedMs + EXIT_MAX_MS && sidecar !== null && isRunning(sidecar)) this.untilMs = nowMs + IDLE_MS;
    const before = this.cpuMs;
    this.cpuMs = new Map();
    let hasAdvanced = false;
    for (const [pid, title] of this.titles.sample(listStartedSince(this.exitedMs - EXIT_NOTICED_MS))) {
      const now = title?.endsWith(` ${this.sidecarArguments}`) ? readScheduling(pid) : null;
      if (now === null) continue;
      this.cpuMs.set(pid, now.cpuMs);
      hasAdvanced ||= now.state === "R" || now.state === "D" || now.cpuMs !== before.get(pid);
    }
    if (hasAdvanced) this.untilMs = nowMs + IDLE_MS;
    return hasAdvanced;
  }
}
