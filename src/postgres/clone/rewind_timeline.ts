import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { parseControlData, withCheckpointTimeline } from "../data_directory/control_data.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { traitsOf } from "../versions.js";

/**
 * pg_rewind 15 takes the timeline of its target from the last checkpoint, which is on an older one for minutes after a
 * promotion. Later versions also use that of the minimum recovery point. All replace pg_control with the source's.
 * The marker of an unfinished rewind must exist.
 */
export async function exposeLastTimeline({ dataDir, binaries }: SafeStartOptions): Promise<void> {
  if (!traitsOf(binaries.major).rewindsFromCheckpointTimeline) return;
  const path = join(dataDir, "global", "pg_control");
  const bytes = await readFile(path);
  const { checkpointTimeline, minRecoveryTimeline } = parseControlData(bytes);
  if (minRecoveryTimeline > checkpointTimeline)
    await writeFile(path, withCheckpointTimeline(bytes, minRecoveryTimeline), { flag: "r+" });
}
