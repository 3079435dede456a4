/** Reads from the data directory what the user's commands do not report. */
import { lstat, readdir, readFile } from "node:fs/promises";
import { endianness } from "node:os";
import { join } from "node:path";
import { parseLsn } from "../../../core/wal/lsn.js";
import type { Position } from "../../../core/wal/position.js";
import { hasCode } from "../../../platform/errors.js";

export interface BackupSpan {
  readonly start: Position;
  readonly stop: Position;
  readonly firstSegment: string;
  readonly lastSegment: string;
}

/** PostgreSQL writes one when a base backup of a primary ends, and keeps it until the next backup ends. */
export async function backupHistoryFiles(dataDir: string): Promise<readonly string[]> {
  return (await readdir(join(dataDir, "pg_wal"))).filter((name) => /^[0-9A-F]{24}\.[0-9A-F]{8}\.backup$/.test(name));
}

/**
 * Returns a span that covers all backups that have ended since `before` was listed, or null if none has. A clone of this
 * server is such a backup too.
 */
export async function readBackupSpan(dataDir: string, before: readonly string[]): Promise<BackupSpan | null> {
  const names = (await backupHistoryFiles(dataDir)).filter((name) => !before.includes(name));
  const texts = await Promise.all(names.map((name) => readFile(join(dataDir, "pg_wal", name), "latin1")));
  const locations = (word: string) =>
    texts
      .flatMap((text) => {
        const [, lsn, segment] =
          new RegExp(`^${word} WAL LOCATION: (\\S+) \\(file (\\w{24})\\)$`, "m").exec(text) ?? [];
        if (lsn === undefined || segment === undefined) return [];
        return [{ segment, position: { timeline: BigInt(`0x${segment.slice(0, 8)}`), lsn: parseLsn(lsn) } }];
      })
      .sort((a, b) => Number(a.position.lsn - b.position.lsn));
  const [first, last] = [locations("START").at(0), locations("STOP").at(-1)];
  if (first === undefined || last === undefined) return null;
  return { start: first.position, stop: last.position, firstSegment: first.segment, lastSegment: last.segment };
}

export async function readIdentity(dataDir: string): Promise<{ systemIdentifier: string; major: number }> {
  const control = await readFile(join(dataDir, "global", "pg_control"));
  return {
    systemIdentifier: String(endianness() === "LE" ? control.readBigUInt64LE() : control.readBigUInt64BE()),
    major: Number.parseInt(await readFile(join(dataDir, "PG_VERSION"), "utf8"), 10),
  };
}

/** A tablespace inside the data directory is not a link, and is restored like any other directory. */
export async function hasTablespaceLinks(dataDir: string): Promise<boolean> {
  return (await readdir(join(dataDir, "pg_tblspc"), { withFileTypes: true })).some((entry) => entry.isSymbolicLink());
}

/** The size of the files outside pg_wal. Links are not followed. */
export async function dataBytes(path: string, signal: AbortSignal): Promise<number> {
  signal.throwIfAborted();
  try {
    const info = await lstat(path);
    if (!info.isDirectory()) return info.size;
    let bytes = 0;
    for (const name of await readdir(path)) if (name !== "pg_wal") bytes += await dataBytes(join(path, name), signal);
    return bytes;
  } catch (error) {
    // The server is running, and removes files at any time.
    if (hasCode(error, "ENOENT")) return 0;
    throw error;
  }
}
