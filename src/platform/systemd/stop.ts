/** The sidecar's part of `systemctl stop`. deploy/quorate.service has the other. */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { Periodic } from "../periodic.js";
import { abortAfter } from "../polling.js";
import type { ServiceManager } from "./notify.js";

/** Several messages in a row may be lost. */
const EXTEND_INTERVAL_MS = 5_000;
const EXTEND_BY_MS = 30_000;
/** For a sidecar that waits for hung storage. Debian's unit gives PostgreSQL as long. */
const EXTEND_MAX_MS = 3_600_000;

/** Whether an operator stops the unit. A system shutdown sends the same signal. */
export function isUnitStop({ RUNTIME_DIRECTORY: dirs }: NodeJS.ProcessEnv): boolean {
  return dirs?.split(":").some((dir) => existsSync(join(dir, "stop"))) ?? false;
}

/** The directory that systemd keeps until the sidecar's unit is stopped. Null if another unit runs this process. */
export function unitDirectory({ RUNTIME_DIRECTORY: dirs, NOTIFY_SOCKET: socket }: NodeJS.ProcessEnv): string | null {
  return socket === undefined ? null : (dirs?.split(":").find((dir) => basename(dir).startsWith("quorate")) ?? null);
}

/**
 * A shutdown checkpoint grows with shared_buffers, and the sidecar itself ends one that stalls. TimeoutStopSec then
 * applies only to a frozen sidecar.
 */
export function extendStopTimeout(manager: Pick<ServiceManager, "send">): void {
  const extend = () => manager.send({ EXTEND_TIMEOUT_USEC: String(EXTEND_BY_MS * 1000) });
  new Periodic(extend, { intervalMs: EXTEND_INTERVAL_MS, signal: abortAfter(EXTEND_MAX_MS) }).start();
}
