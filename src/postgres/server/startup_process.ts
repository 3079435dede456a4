/** What the process table shows about WAL replay on a server that accepts no SQL. */
import { listChildren } from "../../platform/process/proc_table.js";
import { readTitle } from "../../platform/process/titles.js";
import { parseSegmentName, type Segment } from "../data_directory/segment_name.js";

/** The title names the segment that is being read or awaited, regardless of locale. */
const STARTUP = /\bstartup(?:\s+(?:recovering|waiting for) ([0-9A-F]{24})\b|\s*$)/;

export interface StartupProcess {
  readonly pid: number;
  /** Null before replay begins, and with `update_process_title = off`. */
  readonly segment: Segment | null;
}

export async function findStartupProcess(postmasterPid: number, segmentBytes: bigint): Promise<StartupProcess | null> {
  for (const { pid } of listChildren(postmasterPid)) {
    const match = STARTUP.exec((await readTitle(pid)) ?? "");
    if (match !== null) return { pid, segment: parseSegmentName(match[1] ?? "", segmentBytes) ?? null };
  }
  return null;
}
