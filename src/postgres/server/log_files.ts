/**
 * Rotates the server log, and extracts the errors of a failed start from it.
 *
 * The postmaster and all backends inherit the open file, so it cannot be replaced while they run. A pipe would block
 * them whenever no process reads it. The sidecar therefore copies the file and truncates it in place, which works
 * because PostgreSQL appends (design/server.md#server-log).
 */

import { constants } from "node:fs";
import { type FileHandle, open, rename, rm, stat } from "node:fs/promises";
import { constants as osConstants } from "node:os";
import type { Duties } from "../../platform/duties.js";
import { errorMessage, hasCode } from "../../platform/errors.js";
import { ifExists } from "../../platform/exists.js";
import { Periodic } from "../../platform/periodic.js";
import { currentLogFile, readCollectorTail, readLogPart, readLogTail } from "./collector_log.js";
import { usesCollector } from "./log_settings.js";
import type { SafeStartOptions } from "./start_options.js";

/** The current log plus its rotated files, of which `.1` is the newest. */
export const LOG_FILES = 4;
export const LOG_KEEP_BYTES = 64 * 2 ** 20;
const CHECK_INTERVAL_MS = 1_000;
const CHUNK_BYTES = 2 ** 20;
const TAIL_BYTES = 64 * 1024;
/** If PostgreSQL writes faster than the sidecar copies, the copy stops at the combined size of all rotated files. */
const ROTATED_FILES = LOG_FILES - 1;

export interface LogRotatorOptions {
  readonly logFile: string;
  /** Total size of all files. The log is rotated at a quarter of it. */
  readonly logKeepBytes?: number | undefined;
  /** Runs each rotation on behalf of a reader of the log. */
  readonly aroundLogRotation?: ((rotate: () => Promise<number | null>) => Promise<void>) | undefined;
  readonly duties: Duties;
  /** Aborted when the sidecar shuts down. An interrupted copy is repeated later. */
  readonly shutdownSignal: AbortSignal;
}

/** Rotates the log while the sidecar runs, even if a previous sidecar started the server. */
export class LogRotator {
  constructor(private readonly options: LogRotatorOptions) {
    const duty = options.duties.add("log_rotation");
    new Periodic(() => this.check(), { intervalMs: CHECK_INTERVAL_MS, signal: options.shutdownSignal, duty }).start();
  }

  private async check(): Promise<void> {
    const { logFile, logKeepBytes = LOG_KEEP_BYTES, aroundLogRotation } = this.options;
    const rotate = () => rotateIfNeeded(logFile, Math.ceil(logKeepBytes / LOG_FILES));
    await (aroundLogRotation?.(rotate) ?? rotate());
  }
}

/**
 * Rotates the log if it exceeds `fileBytes`.
 * @returns the offset in the old log at which the rotated file begins, or null if the log was not rotated.
 */
export async function rotateIfNeeded(logFile: string, fileBytes: number): Promise<number | null> {
  const begin = (await logSize(logFile)) - fileBytes;
  if (begin <= 0) return null;
  const copy = `${logFile}.copy`;
  // A copy left by a crashed sidecar may be the only remaining record of these lines.
  if ((await logSize(copy)) > 0) await shift(logFile, copy);
  const log = await open(logFile, "r+");
  try {
    await copyTail(log, copy, begin, fileBytes * ROTATED_FILES).catch(async (error: unknown) => {
      await rm(copy, { force: true });
      // On a full disk, freeing space matters more than keeping old lines.
      if (!hasCode(error, "ENOSPC", "EDQUOT")) throw error;
    });
    // Truncate immediately, since lines written after the copy are lost.
    await log.truncate(0);
  } finally {
    await log.close();
  }
  await shift(logFile, copy);
  await removeExcessFiles(logFile, fileBytes * ROTATED_FILES);
  return begin;
}

/** Removes the oldest files beyond the size limit. A file can be oversized if PostgreSQL wrote much during the copy. */
async function removeExcessFiles(logFile: string, bytes: number): Promise<void> {
  let remaining = bytes;
  for (let part = 1; part < LOG_FILES; part++) {
    remaining -= await logSize(`${logFile}.${part}`);
    if (remaining < 0) await rm(`${logFile}.${part}`, { force: true });
  }
}

async function shift(logFile: string, copy: string): Promise<void> {
  for (let part = LOG_FILES - 1; part > 1; part--)
    await ifExists(rename(`${logFile}.${part - 1}`, `${logFile}.${part}`));
  await ifExists(rename(copy, `${logFile}.1`));
}

/** Copies the log from `begin`, including whatever PostgreSQL appends meanwhile. */
async function copyTail(log: FileHandle, to: string, begin: number, bytesMax: number): Promise<void> {
  const { O_WRONLY, O_CREAT, O_TRUNC, O_NOFOLLOW } = constants;
  const part = await open(to, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW, 0o600);
  try {
    let offset = begin;
    const chunk = Buffer.alloc(CHUNK_BYTES);
    const limit = begin + bytesMax;
    while (offset < limit) {
      const { bytesRead } = await log.read(chunk, 0, CHUNK_BYTES, offset);
      if (bytesRead === 0) return;
      const taken = Math.min(bytesRead, limit - offset);
      await part.appendFile(chunk.subarray(0, taken));
      offset += taken;
    }
  } finally {
    await part.close();
  }
}

/** A log that cannot be opened, as after a rotation by root, must not prevent the start. Its content is kept. */
export async function moveUnwritableLog(logFile: string, warn?: (text: string) => void): Promise<void> {
  try {
    await (await ifExists(open(logFile, constants.O_WRONLY | constants.O_APPEND | constants.O_NONBLOCK)))?.close();
  } catch (error) {
    const aside = `${logFile}.unwritable-${Date.now()}`;
    await rename(logFile, aside);
    warn?.(`could not open the PostgreSQL log, and renamed it to ${aside}: ${errorMessage(error)}`);
  }
}

/**
 * Whether a start ended before its logging collector ran. The message that names the log file may be translated, or
 * sent to syslog. Any other cause fails the start without the collector too.
 */
export async function mayBeCollectorFailure(start: SafeStartOptions, error: unknown): Promise<boolean> {
  if (!usesCollector(start.userSettings) || start.collectorFailure !== undefined) return false;
  if (!errorMessage(error).startsWith("PostgreSQL exited during startup (exit code 1)")) return false;
  return (await currentLogFile(start.dataDir)) === null;
}

export async function logSize(logFile: string): Promise<number> {
  return (await ifExists(stat(logFile)))?.size ?? 0;
}

/** Returns the errors logged after offset `from`, or the last lines if there are none. */
export async function readLogErrorsSince(logFile: string, from: number): Promise<string> {
  // If the log has shrunk, it was rotated and all of it is new.
  const tail = await readLogPart(logFile, TAIL_BYTES, (size) => Math.max(size < from ? 0 : from, size - TAIL_BYTES));
  return describeErrors(tail.toString("utf8"), logFile);
}

/** Like `readLogErrorsSince`, but uses the collector's file if this start got as far as the collector. */
export async function readStartErrors(dataDir: string, logFile: string, from: number): Promise<string> {
  const file = await currentLogFile(dataDir);
  if (file === null) return readLogErrorsSince(logFile, from);
  const text = await readCollectorTail(file).catch(errorMessage);
  return describeErrors(sinceLastStart(text), file.path);
}

/** Returns the end of the log of the server's last run, as plain text. */
export async function readLastRunLog(dataDir: string, logFile: string): Promise<string> {
  const file = await currentLogFile(dataDir);
  return sinceLastStart(await (file === null ? readLogTail(logFile) : readCollectorTail(file)));
}

/** Only numbers are taken from the log, because clients can write to it. */
export function describeCrash(log: string): string | null {
  const [, pid, number] = /LOG: .*\(PID (\d{1,10})\) was terminated by signal (\d{1,2})\b/.exec(log) ?? [];
  if (number === undefined) return null;
  const name = Object.entries(osConstants.signals).find(([, value]) => value === Number(number))?.[0];
  return `PostgreSQL process ${pid} was terminated by signal ${number}${name === undefined ? "" : ` (${name})`}`;
}

function sinceLastStart(log: string): string {
  return log.slice(Math.max(0, log.lastIndexOf("starting PostgreSQL")));
}

function describeErrors(log: string, path: string): string {
  const lines = log.trim().split("\n");
  // PostgreSQL names an invalid parameter at level LOG. The FATAL message only reports that the file has errors.
  const errorLines = lines.filter((line) => /(FATAL|PANIC|ERROR|HINT|DETAIL):|LOG: .* parameter "/.test(line));
  return `${(errorLines.length > 0 ? errorLines : lines).slice(-4).join(" | ")} (${path})`;
}
