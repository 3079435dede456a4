import { conflictingTimeline, type History } from "../../core/wal/history.js";
import { CodedError } from "../../platform/errors.js";
import { readControlData } from "../data_directory/control_data.js";
import { readHistory } from "../data_directory/history_file.js";

/**
 * pg_rewind takes two timelines with one number and one branch point for the same, and keeps the rows of a fork.
 * @throws if the history file of the stopped directory gives a timeline another origin than the source's history.
 */
export async function checkRewindable(dataDir: string, source: History): Promise<void> {
  const { checkpointTimeline, minRecoveryTimeline } = await readControlData(dataDir);
  const own = await readHistory(
    dataDir,
    minRecoveryTimeline > checkpointTimeline ? minRecoveryTimeline : checkpointTimeline,
  );
  // pg_rewind itself fails without a valid file.
  const timeline = own.kind === "history" ? conflictingTimeline(own.history, source) : null;
  if (timeline !== null)
    throw new CodedError(
      "history_forked",
      `could not rewind: timeline ${timeline} of ${dataDir} is not the source's timeline ${timeline}`,
    );
}
