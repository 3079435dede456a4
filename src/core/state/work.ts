/** The step that the local server is performing. */
import type { OpId } from "../messages/postgres.js";
import type { WorkStatus } from "../messages/work.js";
export interface Work {
  /** Null for crash recovery, which is no operation. */
  readonly op: OpId | null;
  readonly step: string;
  readonly sinceMs: number;
  readonly stalled: boolean;
  /** Null during the first heartbeat interval, within which most operations end. */
  readonly published: WorkStatus | null;
}

/** When this node last observed that a node had advanced. */
export interface Advance {
  /** By a step in progress, or by flushing or replaying WAL. */
  readonly lastAdvanceMs: number;
  readonly flushMs: number;
  /** When its walreceiver began the current disk request. */
  readonly writeMs: number;
}
