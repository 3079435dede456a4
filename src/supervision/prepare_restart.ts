/** Decides whether and for how long PostgreSQL keeps running during a sidecar restart: design/leases.md#sidecar-restarts */

import { setTimeout as delay } from "node:timers/promises";
import { EXTENDED_LEASE_TIMEOUT_MS } from "../core/lease_bounds.js";
import { detachStageOf } from "../core/sidecar_restart/detach.js";
import { restartRecordOf } from "../core/sidecar_restart/restart_record.js";
import { mustFenceWithinMs } from "../core/term/lease_deadlines.js";
import type { OsUser } from "../platform/process/os_user.js";
import { writeRestartRecord } from "../postgres/watchdog_files/restart_record.js";
import type { SystemClock } from "../sidecar/event_loop/clock.js";
import type { Loop } from "../sidecar/event_loop/loop.js";
import type { FencingWatchdog } from "./fencing_watchdog/fencing_watchdog.js";

/** How often to check whether the core permits the sidecar to exit. */
const LEAVE_POLL_MS = 5;

interface RestartContext {
  readonly loop: Loop;
  readonly clock: SystemClock;
  readonly watchdog: FencingWatchdog;
  readonly environment: { readonly stateDir: string; readonly user: OsUser };
  readonly warn: (text: string, cause: unknown) => void;
}

/**
 * Announces to the peers how long to wait for this sidecar. A leader also waits until they have extended its lease. The
 * loop then ends, so that promises and granted leases no longer change, and only the fencing watchdog enforces the
 * deadline.
 * @returns null unless PostgreSQL may keep running. Otherwise the watchdog's deadline, and when the next sidecar is due.
 */
export async function prepareRestart({ loop, clock, watchdog, environment, warn }: RestartContext) {
  const { backWithinMs, detectMs, leaseFenceMs } = loop.state.config.timings;
  loop.deliver({ kind: "detach", backWithinMs });
  const timeoutAtMs = clock.nowMs() + detectMs + EXTENDED_LEASE_TIMEOUT_MS;
  while (!loop.settled || detachStageOf(loop.state) === "waits") {
    if (clock.nowMs() > timeoutAtMs) return null;
    await delay(LEAVE_POLL_MS);
  }
  const { leading } = loop.state.volatile;
  const leads = leading?.stage === "established" && loop.state.config.timings.leaseMs > 0;
  if (detachStageOf(loop.state) !== "leaves" || (leads && !watchdog.running)) return null;
  const nowMs = clock.nowMs();
  const untilMs = nowMs + Math.min(backWithinMs, mustFenceWithinMs(loop.state, nowMs));
  const restartRecord = restartRecordOf(loop.state, untilMs);
  loop.end();
  if (restartRecord !== null)
    await writeRestartRecord(environment, restartRecord).catch((err: unknown) =>
      warn(
        "could not write the restart record, which lets a restarted sidecar take over the running server; the next " +
          "sidecar will restart PostgreSQL",
        err,
      ),
    );
  watchdog.detach(untilMs - leaseFenceMs);
  return { untilMs: untilMs - leaseFenceMs, backByMs: nowMs + backWithinMs - leaseFenceMs };
}
