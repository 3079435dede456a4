/** Decides when a force-removed node's WAL is final, so that its lost commits can be saved. */

import type { State } from "../../../core/state/state.js";

/** After this many failed operations, PostgreSQL is assumed not to start. */
const FAILURES_MAX = 3;

/** Whether a force-removed node's server has finished recovery, and the restart that stops its TCP listener. */
export function isSettled({ config, volatile: { postgres } }: State): boolean {
  const { finalPosition, sql, listener, delay: applyDelay } = postgres;
  if (finalPosition === null) return false;
  if (config.witness === true || applyDelay !== "none" || sql === "blocked") return true;
  return sql === "accepted" && (listener !== "on" || config.timings.rejectMs === 0);
}

export function isDown({ data, failures, process }: State["volatile"]["postgres"]): boolean {
  return data !== "present" || (process === "stopped" && failures >= FAILURES_MAX);
}
