import type { Timings } from "../../config/derive.js";

const SHUTDOWN_MS = 30_000;

/** How long to wait for PostgreSQL after its sidecar has stopped: until the fencing watchdog expires, and shuts it down. */
export function postgresExitTimeoutMs({ fuse_ms, away_ms, lease_ms, suspend_limit_ms }: Timings): number {
  return Math.max(fuse_ms, away_ms, lease_ms + suspend_limit_ms) + SHUTDOWN_MS;
}
