/** Determines from its files how far PostgreSQL can recover a data directory, whatever has happened to it. */
import { join } from "node:path";
import { formatLsn, type Lsn, maxLsn, parseLsn } from "../../../../core/wal/lsn.js";
import type { Position } from "../../../../core/wal/position.js";
import { readIfExists } from "../../../../platform/exists.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { historyAt } from "../../../../postgres/data_directory/history_file.js";
import { findRecoveryEnd, WalFiles } from "../../../../postgres/data_directory/wal_end.js";

export interface OwnWal {
  /** Null without a history file, as in a restored backup. */
  readonly files: WalFiles | null;
  /** The end of the last record that recovery can read, or the start of recovery if there is none. */
  readonly end: Position;
  /** Recovery can read the checkpoint at which it starts. */
  readonly hasCheckpoint: boolean;
  /** The data files may have changes up to this LSN. */
  readonly consistentAt: Lsn;
}

const LABEL = /^START WAL LOCATION: (\S+) \(file ([0-9A-F]{8}).*^CHECKPOINT LOCATION: (\S+)/ms;

/** @param verifies reads all WAL since the redo point, instead of its last segments. */
export async function readOwnWal(dataDir: string, verifies = true): Promise<OwnWal> {
  const control = await readControlData(dataDir);
  const [, redo, labelTimeline, checkpoint] =
    LABEL.exec((await readIfExists(join(dataDir, "backup_label"))) ?? "") ?? [];
  const start = {
    timeline: labelTimeline === undefined ? control.checkpointTimeline : BigInt(`0x${labelTimeline}`),
    lsn: redo === undefined ? control.redoLsn : parseLsn(redo),
  };
  const checkpointLsn = checkpoint === undefined ? control.checkpointLsn : parseLsn(checkpoint);
  const consistentAt = maxLsn(control.minRecoveryLsn, checkpointLsn + 1n);
  const timeline = control.minRecoveryTimeline > start.timeline ? control.minRecoveryTimeline : start.timeline;
  const files = await WalFiles.of(dataDir, { timeline, lsn: start.lsn });
  const estimate = verifies ? null : await findRecoveryEnd(dataDir);
  const lsn = estimate?.lsn ?? (files && (await walkFrom(files, start.lsn)));
  // A running server may have removed the WAL after a restartpoint.
  if ((await readControlData(dataDir)).redoLsn !== control.redoLsn) return readOwnWal(dataDir, verifies);
  const end = files === null || lsn === null ? start : { timeline: historyAt(files.history, lsn - 1n).timeline, lsn };
  return { files, end, hasCheckpoint: end.lsn > checkpointLsn, consistentAt };
}

/** A chained walk does not count its first record on its own, which may be the shutdown checkpoint. */
async function walkFrom(files: WalFiles, from: Lsn): Promise<Lsn | null> {
  const last = await files.lastSegmentFrom(from / files.segmentBytes);
  const end = await files.walk(from, last);
  if (end !== null) return end;
  const ends: Lsn[] = [];
  await files.walk(from, last, { chained: false, onRecord: (record) => void ends.push(record.end) }, from + 8192n);
  return ends[0] ?? null;
}

export function describeShortWal({ end, consistentAt }: OwnWal): string {
  return `the WAL is missing or invalid at ${formatLsn(end.lsn)}, but the data files have changes up to ${formatLsn(consistentAt)}`;
}
