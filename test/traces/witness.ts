import { lowestDataNodeLsn, streamingDataNodeLsns } from "../../src/core/view/witness_retention.js";
import { formatLsn } from "../../src/core/wal/lsn.js";
import type { Machine } from "./machine.js";

/** Formats the WAL retention limits that the core gives a witness. */
export function retentionText({ id, loop }: Machine): string {
  if (loop === null) throw new Error(`${id} is not running`);
  const lowest = lowestDataNodeLsn(loop.state);
  const streaming = [...new Set(streamingDataNodeLsns(loop.state).map(formatLsn))];
  const kept = lowest === null ? "all WAL" : `WAL from ${formatLsn(lowest)} on`;
  return `${id} keeps ${kept}; on a full disk, ${streaming.length === 0 ? "for no follower" : `from ${streaming.join(" and ")} on`}`;
}
