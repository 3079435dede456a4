import { timingsFrom } from "../../core/timings.js";

const SHUTDOWN_MS = 30_000;

/** How long to wait for PostgreSQL after its sidecar has stopped: until the fencing watchdog expires, and shuts it down. */
export function postgresExitTimeoutMs(detectMs: number): number {
  const { fencingWatchdogMs, backWithinMs } = timingsFrom(detectMs);
  return Math.max(fencingWatchdogMs, backWithinMs) + SHUTDOWN_MS;
}
