/** Makes the result of pg_upgrade a later timeline of the same system: design/upgrade.md#system-identifier */
import { createReadStream } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import {
  type ControlData,
  readControlData,
  withSystemIdentifier,
} from "../../../../postgres/data_directory/control_data.js";
import { formatHistoryFile, historyFileName, readHistory } from "../../../../postgres/data_directory/history_file.js";
import { segmentName } from "../../../../postgres/data_directory/segment_name.js";
import { PAGE_BYTES } from "../../../../postgres/data_directory/wal_records.js";
import type { FirstWal } from "../../schema.js";
import { type Installation, resetWal, runWithoutServer } from "./programs.js";

/** No server of the old version can replay across the missing segments. */
const GAP_SEGMENTS = 3n;
const PAGE_HEADER_BYTES = 24;

export async function continueHistory(
  next: Installation,
  oldDir: string,
  old: ControlData,
  signal: AbortSignal,
): Promise<FirstWal> {
  const { dir, binaries } = next;
  const parent = await readHistory(oldDir, old.checkpointTimeline);
  if (parent.kind !== "history") throw new Error(`could not read the history of timeline ${old.checkpointTimeline}`);
  const [timeline, size] = [old.checkpointTimeline + 1n, BigInt(old.walSegmentBytes)];
  const controlFile = join(dir, "global", "pg_control");
  await writeFile(controlFile, withSystemIdentifier(await readFile(controlFile), old.systemIdentifier));
  // This replaces all WAL, whose headers repeat the identifier. It never goes back to an earlier segment.
  await resetWal(
    next,
    ["-l", segmentName({ timeline, number: old.checkpointLsn / size + GAP_SEGMENTS }, size)],
    signal,
  );
  const end = (await readControlData(dir)).checkpointLsn;
  const ancestors = [...parent.history.ancestors, { timeline: old.checkpointTimeline, end }];
  const history = formatHistoryFile({ timeline, ancestors }, binaries.major);
  await writeFile(join(dir, "pg_wal", historyFileName(timeline)), history, { mode: 0o600 });
  // pg_resetwal records wal_level = minimal and default limits, with which the standbys would not start as before.
  const settings = { ...old.primarySettings, wal_level: old.walLevelLogical ? "logical" : "replica" };
  const last = { ...settings, wal_log_hints: "on", shared_preload_libraries: "" };
  await runWithoutServer(next, { settings: last }, signal);

  const { state, systemIdentifier, checkpointTimeline, checkpointLsn } = await readControlData(dir);
  if (state !== "shut down" || systemIdentifier !== old.systemIdentifier || checkpointTimeline !== timeline)
    throw new Error(`the new catalogs are "${state}" on timeline ${checkpointTimeline} of system ${systemIdentifier}`);
  const from = end - (end % size);
  const segment = join(dir, "pg_wal", segmentName({ timeline, number: from / size }, size));
  const bytes = await readThroughRecord(segment, Number(checkpointLsn - from));
  return { version: binaries.version, from: String(from), history, bytes: bytes.toString("base64") };
}

/** Reads a segment up to the end of a record that is shorter than a page. */
async function readThroughRecord(path: string, offset: number): Promise<Buffer> {
  const bytes = await buffer(createReadStream(path, { end: offset + PAGE_BYTES }));
  if (bytes.length <= offset + PAGE_BYTES) throw new Error("the new catalogs have more than one segment of WAL");
  const length = Math.ceil(bytes.readUInt32LE(offset) / 8) * 8;
  return bytes.subarray(0, offset + length + ((offset % PAGE_BYTES) + length > PAGE_BYTES ? PAGE_HEADER_BYTES : 0));
}
