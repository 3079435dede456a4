/** The proof that two data directories have the same contents. Equal file sizes prove nothing. */
import { Failure } from "../../../../core/failure.js";
import { formatPosition, type Position } from "../../../../core/wal/position.js";
import { type ControlData, readControlData } from "../../../../postgres/data_directory/control_data.js";

/** The fields of pg_control that describe the pages and the WAL. */
export function formatOf(control: ControlData): Record<string, number> {
  return {
    data_checksums: control.checksumState,
    catalog_version: control.catalogVersion,
    block_size: control.blockBytes,
    segment_size: control.blocksPerFile,
    wal_block_size: control.walBlockBytes,
    wal_segment_size: control.walSegmentBytes,
  };
}

export function describeCheckpoint(control: ControlData): string {
  const position = formatPosition({ timeline: control.checkpointTimeline, lsn: control.checkpointLsn });
  return `${control.systemIdentifier} ${position} ${JSON.stringify(formatOf(control))}`;
}

/** @throws unless the server has shut down cleanly at this checkpoint of the primary. */
export async function requireShutDownAt(dataDir: string, checkpoint: Position): Promise<ControlData> {
  const control = await readControlData(dataDir);
  const { state, checkpointTimeline: timeline, checkpointLsn: lsn, minRecoveryTimeline } = control;
  const isShutDown = state === "shut down" || state === "shut down in recovery";
  if (isShutDown && timeline === checkpoint.timeline && lsn === checkpoint.lsn && minRecoveryTimeline <= timeline)
    return control;
  throw new Failure(
    "checkpoint_differs",
    `${dataDir} is "${state}" at checkpoint ${formatPosition({ timeline, lsn })}, but must be shut down at ` +
      formatPosition(checkpoint),
  );
}
