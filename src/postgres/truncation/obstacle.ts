import type { Lsn } from "../../core/wal/lsn.js";
import type { Position } from "../../core/wal/position.js";
import type { ControlData } from "../data_directory/control_data.js";

/** Why a tail cannot be truncated. The codes: design/wal-truncation.md#obstacles */
export interface TailObstacle {
  readonly code: string;
  readonly detail: string;
}

export interface CheckOptions {
  readonly dataDir: string;
  readonly major: number;
  /** Where the leader's history leaves the node's newest timeline. */
  readonly branch: Position;
  /** The end of the node's last complete record. */
  readonly end: Lsn;
  readonly signal: AbortSignal;
}

export interface CheckContext extends CheckOptions {
  readonly control: ControlData;
}
