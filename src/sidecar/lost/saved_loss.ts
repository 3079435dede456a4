/** What a force-removed node must keep before its data is replaced: docs/development/protocol.md#lost-commits */

import type { History } from "../../core/wal/history.js";
import type { Position } from "../../core/wal/position.js";

export interface SavedLoss {
  /** Contains the report and the WAL. It is below `data_dir/lost`, which nothing removes automatically. */
  readonly directory: string;
  /** The last position that this node shares with the cluster. */
  readonly branch: Position;
  /** The number of committed transactions that the cluster lacks. */
  readonly transactions: number;
}

export interface LossKeeper {
  /**
   * Durably saves the WAL after the branch point, and the report, unless this incarnation has already done so. Takes
   * time in proportion to that WAL. PostgreSQL should be running, since the names of tables come from its catalogs.
   *
   * @param cluster the timeline history of the current leader.
   * @throws CodedError, in which case the data must not be replaced.
   */
  save(cluster: History): Promise<SavedLoss>;
  /** Null unless `save` has completed for this incarnation. */
  saved(): Promise<SavedLoss | null>;
}
