/** The directories in which a node keeps its discarded commits: design/regions.md#lost-commits */

import { type FileHandle, open, rename, rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import { checkDiskSpace, KEEP_FREE_BYTES } from "../../../../platform/disk_space.js";
import { syncDirectory } from "../../../../platform/durable_files.js";
import { hasCode } from "../../../../platform/errors.js";
import { exists, listDirectory } from "../../../../platform/exists.js";
import { readIntactJsonFile } from "../../../../platform/json_file.js";
import { lostRowShape, type SavedReport, savedReportShape } from "../../schema/lost.js";

export const FILES = {
  report: "report.json",
  transactions: "transactions.jsonl",
  /** Where the rows of each transaction are. */
  locations: "locations.jsonl",
  rows: "rows.jsonl",
} as const;

/** Returns null if no report has been completed in the directory. */
export async function readReport(directory: string): Promise<SavedReport | null> {
  const report = await readIntactJsonFile(join(directory, FILES.report), savedReportShape).catch((error: Error) => {
    // An operator may keep files beside the directories.
    if (hasCode(error.cause, "ENOTDIR")) return null;
    throw error;
  });
  return report && { ...report, directory };
}

/** Whether the directory has everything that could be recovered from the node's data. */
export async function isLossSaved(directory: string, isWitness: boolean): Promise<boolean> {
  const report = await readReport(directory);
  // A witness has only WAL, which it has copied with its report.
  if (report === null || isWitness) return report !== null;
  if (report.problems.length > 0) return false;
  if (report.transactions === 0) return true;
  if (!(await exists(join(directory, FILES.rows)))) return false;
  const rows = await open(join(directory, FILES.rows));
  try {
    for await (const line of rows.readLines())
      if (line.includes('"unread"') && lostRowShape.parse(JSON.parse(line)).unread !== undefined) return false;
    return true;
  } finally {
    await rows.close();
  }
}

/** @param root has one directory for each force-removed incarnation of the node. */
export async function readReports(root: string): Promise<SavedReport[]> {
  const names = await listDirectory(root);
  return (await Promise.all(names.map((name) => readReport(join(root, name))))).flatMap((report) => report ?? []);
}

/** Reports progress, and throws once the job has been aborted. */
export type Progress = (text: string) => void;

/** Appends to a file, and rejects before the disk is full. */
export type Append = (content: string | Uint8Array) => Promise<void>;

/** Writes a large file in pieces. It has its name only once it is complete and durable. */
export async function writeInPieces<T>(path: string, write: (append: Append) => Promise<T>): Promise<T> {
  const [temporary, directory] = [`${path}.tmp`, dirname(path)];
  const handle: FileHandle = await open(temporary, "w", 0o600);
  try {
    const result = await write(async (content) => {
      if (content.length === 0) return;
      await checkDiskSpace([{ directory, bytes: content.length }], KEEP_FREE_BYTES);
      await handle.writeFile(content);
    });
    await handle.sync();
    await rename(temporary, path);
    await syncDirectory(directory);
    return result;
  } finally {
    await handle.close();
    await rm(temporary, { force: true });
  }
}

export function jsonLines(values: readonly unknown[]): string {
  return values.map((value) => `${JSON.stringify(value)}\n`).join("");
}
