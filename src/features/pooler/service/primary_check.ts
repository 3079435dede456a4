/** Checks that PgBouncer could open a new connection to the primary. Pooled connections can hide a failure for hours. */

import type { Leader } from "../decide.js";
import { errorFinding, type Finding } from "./finding.js";

/** With `log_connections`, each check adds a line to the server log. */
const CHECK_EVERY_MS = 10_000;
const FAILURES_BEFORE_REPORT = 3;

/** Why the connection failed, or the finding about a refused login. */
export type Failure = string | Finding;

export class PrimaryCheck {
  private state = initialState(null);

  /** Null: the leader is changing. Failures of an earlier primary do not count. */
  setPrimary(primary: Leader | null): void {
    if (primary !== this.state.primary) this.state = initialState(primary);
  }

  get problems(): readonly Finding[] {
    const { primary, failures, reason } = this.state;
    if (primary === null || failures < FAILURES_BEFORE_REPORT) return [];
    if (typeof reason !== "string") return [reason];
    const what = `could not open a new connection to the primary ${primary.node} at ${primary.host}:${primary.port}: ${reason}`;
    const next = `check the firewall between this pooler and ${primary.node}, and PgBouncer's server_tls settings`;
    return [errorFinding("primary_unreachable", what, next)];
  }

  /** Probes if that is due. An unconfirmed failure is retried at the next call. @param probe returns null on success. */
  async poll(probe: (primary: Leader) => Promise<Failure | null>, nowMs = performance.now()): Promise<void> {
    const { state } = this;
    if (state.primary === null || nowMs < state.dueMs) return;
    state.dueMs = nowMs + CHECK_EVERY_MS;
    const reason = await probe(state.primary);
    state.reason = reason ?? "";
    state.failures = reason === null ? 0 : state.failures + 1;
    if (reason === null) return;
    // A new installation creates the role after the pooler has started, and should then be healthy at once.
    const isLockedOut = typeof reason !== "string" && reason.kind === "wrong";
    if (isLockedOut || state.failures < FAILURES_BEFORE_REPORT) state.dueMs = 0;
  }
}

const initialState = (primary: Leader | null) => ({ primary, failures: 0, reason: "" as Failure, dueMs: 0 });
