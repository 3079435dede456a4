/** Limits the backends that a sidecar occupies on one server: design/sessions.md#connection-budget */

import { Failure } from "../../core/failure.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import { type StarvationProbe, withTimeoutUnlessStarved } from "../../platform/scheduling/starvation.js";

/**
 * `optional` work can be skipped or retried. `essential` sessions are those that an election, a health probe or a
 * repair needs. Each has one owner that opens one at a time, so they never wait for other work.
 */
export type Priority = "optional" | "normal" | "essential";

export const SESSIONS_MAX: Readonly<Record<Priority, number>> = {
  optional: 2,
  normal: 4,
  essential: Number.POSITIVE_INFINITY,
};
/** More than one, so that a single hung backend cannot lock the sidecar out. */
export const ABANDONED_MAX = 2;
export const LOGIN_TIMEOUT_MS = 5_000;
const POLL_MS = 20;

export interface Login<T> {
  /** Logins to the same target wait for the same locks. */
  readonly target: string;
  readonly priority: Priority;
  readonly timeoutMs: number;
  /** Extends the timeout. */
  readonly starvation?: StarvationProbe | undefined;
  /** Must have no timeout of its own. After `abandoned` it must not keep the process alive. */
  readonly open: (abandoned: AbortSignal) => Promise<T>;
  readonly close: (opened: T) => unknown;
}

export class BackendBudget {
  /** The number of logins that the server answered after their timeout. */
  lateAnswers = 0;
  private readonly sessions: Record<Priority, number> = { optional: 0, normal: 0, essential: 0 };
  private readonly abandoned = new Set<{ readonly target: string }>();

  /** Runs `work`, which opens and closes one session, once the limit of its priority allows it. */
  async withinLimit<T>(priority: Priority, work: () => Promise<T>): Promise<T> {
    const reserve = () => this.sessions[priority] < SESSIONS_MAX[priority] && ++this.sessions[priority] > 0;
    if (!(await pollUntil(deadlineAfter(LOGIN_TIMEOUT_MS), POLL_MS, reserve)))
      throw new Failure(
        "BACKEND_BUDGET_FAILED",
        `could not open a PostgreSQL session: all ${SESSIONS_MAX[priority]} of the sidecar's sessions for ` +
          `${priority} work are in use`,
        { hint: "try again later" },
      );
    try {
      return await work();
    } finally {
      this.sessions[priority]--;
    }
  }

  /**
   * A backend that waits for a lock during its login keeps its connection slot, and notices neither `lock_timeout` nor
   * a closed socket. So the socket stays open after the timeout, and the login counts until the server responds.
   * @throws the same error as the driver after the timeout.
   */
  async login<T>({ target, priority, timeoutMs, starvation, open, close }: Login<T>): Promise<T> {
    const deadline = deadlineAfter(timeoutMs);
    const waiting = () => [...this.abandoned].filter((each) => each.target === target).length;
    if (priority === "optional" && (waiting() > 0 || this.abandoned.size >= ABANDONED_MAX))
      throw new Failure("LOGIN_BLOCKED", "an earlier login of the sidecar is still waiting, probably for a lock");
    if (!(await pollUntil(deadline, POLL_MS, () => waiting() < ABANDONED_MAX))) throw timeoutError();
    const abandon = new AbortController();
    const opening = open(abandon.signal);
    return withTimeoutUnlessStarved(opening, Math.max(deadline.remainingMs(), POLL_MS), starvation, () => {
      const entry = { target };
      this.abandoned.add(entry);
      abandon.abort();
      // The caller has its error already.
      void Promise.allSettled([opening.then(close)]).then(() => {
        this.abandoned.delete(entry);
        this.lateAnswers++;
      });
      throw timeoutError();
    });
  }
}

function timeoutError(): Error {
  return new Error("timeout expired");
}
