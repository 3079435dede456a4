/** The rule of `guardedRestoreCommand` for a manual recovery, whose history is not known in advance. */
import { spawnSync } from "node:child_process";
import { isSegmentInHistory } from "../backup_repository/restore_command.js";
import { readControlData } from "../data_directory/control_data.js";
import { readHistory, realHistoriesAbove } from "../data_directory/history_file.js";

export interface GuardedFetch {
  readonly dataDir: string;
  /** The file that PostgreSQL requests. */
  readonly file: string;
  /** The program and its arguments. */
  readonly command: readonly [string, ...string[]];
  readonly notFoundCode: number;
}

/** Returns false if the file is not in the archive, or is refused. @throws if the command fails. */
export async function guardedFetch({ dataDir, file, command, notFoundCode }: GuardedFetch): Promise<boolean> {
  if (/^[0-9A-F]{24}$/.test(file) && !(await isInTargetHistory(dataDir, file))) return false;
  const [program, ...args] = command;
  const { status, signal, error } = spawnSync(program, args, { cwd: dataDir, stdio: "inherit" });
  if (status === 0 || status === notFoundCode) return status === 0;
  throw error ?? new Error(`${program} ended with ${signal ?? `exit code ${status}`}`);
}

/** PostgreSQL puts the target timeline's history file into pg_wal before it requests a segment, and no higher one. */
async function isInTargetHistory(dataDir: string, segment: string): Promise<boolean> {
  const { walSegmentBytes } = await readControlData(dataDir);
  const target = (await realHistoriesAbove(dataDir, 1n)).at(-1);
  if (target === undefined || BigInt(`0x${segment.slice(0, 8)}`) > target) return true;
  const read = await readHistory(dataDir, target);
  if (read.kind !== "history") throw new Error(`the history file of timeline ${target} in pg_wal is not valid`);
  return isSegmentInHistory(segment, read.history, BigInt(walSegmentBytes));
}
