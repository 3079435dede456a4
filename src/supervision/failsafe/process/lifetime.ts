/**
 * Decides how long a failsafe process works after its sidecar has exited. exit_watch.ts collects the evidence.
 *
 * `lifetimeOf` returns the first of these that applies:
 *
 *   Lifetime   When                                                                            Proofs
 *   ---------  ------------------------------------------------------------------------------  --------------------
 *   ended      The sidecar was stopping PostgreSQL, or the postmaster has exited               The process exits
 *   ended      The next sidecar has the port, and its failsafe process is ready or overdue     The process exits
 *   unlimited  systemd runs or restarts the sidecar; without systemd, the sidecar has crashed  Continue
 *   limited    The sidecar has announced its restart                                           End when that is due
 *   abandoned  systemd has given up, or the owner has exited                                   None
 *
 * Nothing is `unlimited` once the demo or test run that owns the sidecar has exited. Only `ended` is final: systemd may
 * start the unit again. Without proofs, the fencing watchdog stops PostgreSQL, and the lifetime then ends.
 */

import type { Instructions } from "../instructions.js";

/** systemd removes the unit's directory for a moment at each restart. */
export const UNIT_GONE_MS = 3_000;
/** The next sidecar sends its failsafe process the current instructions meanwhile. */
export const HANDOVER_MS = 3_000;
/** The next sidecars may crash before they have such a process, or be too old for one. */
export const HANDOVER_MAX_MS = 60_000;

export type Lifetime = "unlimited" | "limited" | "abandoned" | "ended";

export interface Evidence {
  readonly onExit: Instructions["onExit"];
  readonly isServerRunning: boolean;
  readonly hasOwnerExited: boolean;
  /** Since systemd's directory for the unit was last seen. Null without systemd. */
  readonly unitGoneMs: number | null;
  /** Since the exited sidecar's watchdog was last seen. The next sidecar kills it when it takes over. */
  readonly watchdogGoneMs: number;
  readonly hasHttpSocket: boolean;
  /** Whether a newer failsafe process could prove the lease at the last check. This starts the next check. */
  readonly isNextReady: () => boolean;
  /** A restart is not due before this time, because the next sidecar's start has advanced. */
  readonly startingUntilMs: number;
}

export function lifetimeOf(evidence: Evidence): Lifetime {
  const { onExit, isServerRunning, hasOwnerExited, unitGoneMs } = evidence;
  if (onExit === "stop" || !isServerRunning || isReplaced(evidence)) return "ended";
  const isExpected = unitGoneMs === null ? onExit === "crash" : unitGoneMs < UNIT_GONE_MS;
  if (isExpected && !hasOwnerExited) return "unlimited";
  return onExit === "crash" ? "abandoned" : "limited";
}

function isReplaced({ hasHttpSocket, watchdogGoneMs, isNextReady }: Evidence): boolean {
  return !hasHttpSocket && watchdogGoneMs > HANDOVER_MS && (watchdogGoneMs > HANDOVER_MAX_MS || isNextReady());
}

/** No proof may reach beyond this time. */
export function proofLimitMs(evidence: Evidence): number {
  const { onExit, startingUntilMs } = evidence;
  const lifetime = lifetimeOf(evidence);
  if (lifetime === "unlimited") return Number.POSITIVE_INFINITY;
  return lifetime === "limited" && typeof onExit === "number" ? Math.max(onExit, startingUntilMs) : 0;
}
