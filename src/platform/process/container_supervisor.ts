/** The sidecar's side of bin/quorate-supervisor: design/deployment.md#supervisor */
import { writeSync } from "node:fs";
import { Periodic } from "../periodic.js";
import { hasSupervisor } from "./container.js";

const KEEPALIVE_FD = 3;
const KEEPALIVE_INTERVAL_MS = 1_000;

/** The first keepalive reports that the sidecar has started. They continue during a reload and a shutdown. */
export function startKeepalives(): void {
  if (!hasSupervisor()) return;
  // The thread pool may be waiting for a hung disk, which a restart would not repair.
  void new Periodic(() => writeSync(KEEPALIVE_FD, "."), { intervalMs: KEEPALIVE_INTERVAL_MS }).start().run();
}

/** The number of sidecars that have failed in this container before this one. Null without the supervisor. */
export function sidecarRestarts(): number | null {
  return hasSupervisor() ? Number(process.env.QUORATE_SIDECAR_RESTARTS ?? 0) : null;
}
