/**
 * Recognizes a stopped data directory that has run as a primary without an election:
 * design/rejoining.md#promoted-outside-quorate
 */
import { join } from "node:path";
import type { Durable } from "../../core/state/durable.js";
import { comparePositions } from "../../core/wal/position.js";
import { exists } from "../../platform/exists.js";
import { readControlData } from "./control_data.js";
import { readHistory } from "./history_file.js";
import { DamagedWal } from "./wal_damage.js";

export type PromotionRecord = Pick<Durable, "hadData" | "adopting" | "promotionStarted" | "rewindsFrom"> & {
  readonly promise: Pick<Durable["promise"], "term">;
};

export const PROMOTED_OUTSIDE = "this standby was promoted outside Quorate, as by pg_promote() or pg_ctl promote";

/** Its timeline would pass for a later term, and win an election against acknowledged commits. @throws {DamagedWal} */
export async function checkNotPromoted(dataDir: string, record: PromotionRecord | null): Promise<void> {
  if (record === null || !record.hadData || record.adopting != null) return;
  const { promise, promotionStarted, rewindsFrom } = record;
  const has = (name: string) => exists(join(dataDir, name));
  // The sidecar keeps this file even on a primary. An operator may put it back after the promotion was detected.
  const hasSignal = await has("standby.signal");
  if (hasSignal && rewindsFrom === undefined) return;
  // A new clone has the pg_control of its source.
  if ((await has("backup_label")) || !(await has("global/pg_control"))) return;
  const { state, checkpointTimeline, minRecoveryTimeline } = await readControlData(dataDir);
  if (state === "in archive recovery" || state === "shut down in recovery") return;
  const timeline = checkpointTimeline > minRecoveryTimeline ? checkpointTimeline : minRecoveryTimeline;
  if (timeline === promotionStarted) return;
  const file = await readHistory(dataDir, timeline);
  const parent = file.kind === "history" ? file.history.ancestors.at(-1) : undefined;
  const fork = parent && { timeline: parent.timeline, lsn: parent.end };
  if (hasSignal && !(fork && rewindsFrom && comparePositions(fork, rewindsFrom) === 0)) return;
  // A timeline that the node has promised may be a leader's: a start without standby.signal creates no new one.
  const at = fork !== undefined && timeline > promise.term && fork.timeline <= promise.term ? fork : null;
  throw new DamagedWal(
    PROMOTED_OUTSIDE,
    new Error("PostgreSQL was not started, because its WAL belongs to no term"),
    false,
    { at },
  );
}
