/** What a sidecar looks after: a Postgres, or the log of a witness. Part of the composition root (sidecar.ts). */

import type { LeadershipLog } from "../core/status/leaderships.js";
import type { PostgresTimes } from "../http/patroni_metrics.js";
import type { FoundOnDisk } from "../postgres/local_options.js";
import type { Loop } from "../runtime/loop.js";
import type { PostgresPort } from "../runtime/ports.js";

/** What becomes of Postgres when its sidecar is stopped. */
export type Ending =
  | "fence"
  | "hand_over"
  | "leave"
  /** As `leave`, and this process goes on with the next sidecar. */
  | "reload";

export interface Sidecar {
  /**
   * Ends the sidecar. Its Postgres is fenced at once, fenced after a handover, or left running for the next sidecar.
   * Only the first call counts.
   */
  stop(postgres: Ending): Promise<void>;
  /** Resolves with the reason when the sidecar ended by itself: an invariant broke, or the disk failed. */
  readonly failed: Promise<string>;
}

export interface LocalNode {
  readonly port: PostgresPort;
  readonly found: FoundOnDisk;
  /** The leaders that this node's log names. Rejects if Postgres cannot be asked now. */
  leadershipLog(): Promise<LeadershipLog>;
  readonly times: { ask(): Promise<PostgresTimes>; startedUnixSeconds(): number | null };
  /** The address of another node is known now, or is another one than before. */
  moved(peer: string): void;
  /** Looks at a Postgres that is not adopted yet, for an order that concerns it. Never rejects. */
  lookForOrder(): Promise<void>;
  /** Called after the core's first step. */
  begin(loop: Loop): Promise<void>;
  /** Before the core hears of the end. @returns whether what runs here may go on without a sidecar. */
  mayStay(asked: Ending): Promise<boolean>;
  end(how: "fence" | "leave", cleanly: boolean): Promise<void>;
}
