/**
 * Postgres' log: how much of it is kept, and what it says of a start that failed.
 *
 * Postgres and each of its backends inherit the open file, so it cannot be replaced while they run, and a pipe would
 * hang them whenever nobody reads it. So the sidecar copies a file that has grown, and empties it in place: Postgres
 * appends, and goes on at its new end (docs/development/postgres.md#server-log).
 */
import { constants } from "node:fs";
import { type FileHandle, open, rename, rm, stat } from "node:fs/promises";
import { explain, hasCode } from "../../platform/errors.js";

/** The log and its older parts, `.1` the newest of them. */
export const LOG_FILES = 4;
export const LOG_KEEP_BYTES = 64 * 2 ** 20;
const LOOK_EVERY_MS = 1_000;
const CHUNK_BYTES = 2 ** 20;
const TAIL_BYTES = 64 * 1024;
/** Where a copy ends that Postgres outruns: it may take the room of all older parts, and no more. */
const OLDER_PARTS = LOG_FILES - 1;

export interface LogKeeperOptions {
  readonly logFile: string;
  /** Of all files together; a file is full at a quarter of it. */
  readonly logKeepBytes?: number | undefined;
  readonly warn: (text: string, cause: unknown) => void;
  /** Aborted when the sidecar ends. A copy that it breaks off is made again. */
  readonly ending: AbortSignal;
}

/** Keeps the log small as long as the sidecar runs, also of a Postgres that an earlier sidecar started. */
export class LogKeeper {
  private looking = false;
  private trouble = "";

  constructor(private readonly options: LogKeeperOptions) {
    const timer = setInterval(() => void this.look(), LOOK_EVERY_MS);
    timer.unref();
    options.ending.addEventListener("abort", () => clearInterval(timer), { once: true });
  }

  private async look(): Promise<void> {
    // On a disk that hangs there is never more than one look.
    if (this.looking) return;
    this.looking = true;
    const { logFile, logKeepBytes = LOG_KEEP_BYTES, warn } = this.options;
    try {
      await keepSmall(logFile, Math.ceil(logKeepBytes / LOG_FILES));
      this.trouble = "";
    } catch (error) {
      const trouble = explain(error);
      if (trouble !== this.trouble) warn(`Postgres' log could not be kept small: ${trouble}`, error);
      this.trouble = trouble;
    } finally {
      this.looking = false;
    }
  }
}

/** Moves a log that is larger than `fileBytes` into an older part, and drops the oldest one. Returns whether it did. */
export async function keepSmall(logFile: string, fileBytes: number): Promise<boolean> {
  if ((await logSize(logFile)) <= fileBytes) return false;
  const copy = `${logFile}.copy`;
  // What a sidecar that died has left may be all that there is of these lines.
  if ((await logSize(copy)) > 0) await shift(logFile, copy);
  const log = await open(logFile, "r+");
  try {
    await copyEnd(log, copy, fileBytes).catch(async (error: unknown) => {
      await rm(copy, { force: true });
      // A full disk needs the room more than anybody needs old lines.
      if (!hasCode(error, "ENOSPC", "EDQUOT")) throw error;
    });
    // Nothing may come between the end of the copy and this, since it would be lost.
    await log.truncate(0);
  } finally {
    await log.close();
  }
  await shift(logFile, copy);
  await dropBeyond(logFile, fileBytes * OLDER_PARTS);
  return true;
}

/** Removes the oldest parts that have no room: a part is larger than others if Postgres wrote much while it was copied. */
async function dropBeyond(logFile: string, bytes: number): Promise<void> {
  let left = bytes;
  for (let part = 1; part < LOG_FILES; part++) {
    left -= await logSize(`${logFile}.${part}`);
    if (left < 0) await rm(`${logFile}.${part}`, { force: true });
  }
}

async function shift(logFile: string, copy: string): Promise<void> {
  for (let part = LOG_FILES - 1; part > 1; part--) await moveIfThere(`${logFile}.${part - 1}`, `${logFile}.${part}`);
  await moveIfThere(copy, `${logFile}.1`);
}

/** Copies the last `bytes`, and what Postgres appends meanwhile. */
async function copyEnd(log: FileHandle, to: string, bytes: number): Promise<void> {
  const { O_WRONLY, O_CREAT, O_TRUNC, O_NOFOLLOW } = constants;
  const part = await open(to, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW, 0o600);
  try {
    let at = Math.max(0, (await log.stat()).size - bytes);
    const chunk = Buffer.alloc(CHUNK_BYTES);
    const enough = at + bytes * OLDER_PARTS;
    while (at < enough) {
      const { bytesRead } = await log.read(chunk, 0, CHUNK_BYTES, at);
      if (bytesRead === 0) return;
      const taken = Math.min(bytesRead, enough - at);
      await part.appendFile(chunk.subarray(0, taken));
      at += taken;
    }
  } finally {
    await part.close();
  }
}

async function moveIfThere(from: string, to: string): Promise<void> {
  await rename(from, to).catch((error: unknown) => {
    if (!hasCode(error, "ENOENT")) throw error;
  });
}

export async function logSize(logFile: string): Promise<number> {
  try {
    return (await stat(logFile)).size;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return 0;
    throw error;
  }
}

/** The errors that Postgres logged since its log had the size `from`; without any, its last lines. */
export async function complaintSince(logFile: string, from: number): Promise<string> {
  const handle = await open(logFile, "r");
  try {
    const { size } = await handle.stat();
    // A log that is shorter by now was emptied meanwhile, and all of it is new.
    const begin = Math.max(size < from ? 0 : from, size - TAIL_BYTES);
    const { buffer, bytesRead } = await handle.read(Buffer.alloc(size - begin), 0, size - begin, begin);
    const lines = buffer.subarray(0, bytesRead).toString("utf8").trim().split("\n");
    // Postgres names the wrong parameter of a file at level LOG, and reports at FATAL only that the file has errors.
    const bad = lines.filter((line) => /(FATAL|PANIC|ERROR|HINT|DETAIL):|LOG: .* parameter "/.test(line));
    return `${(bad.length > 0 ? bad : lines).slice(-4).join(" | ")} (${logFile})`;
  } finally {
    await handle.close();
  }
}
