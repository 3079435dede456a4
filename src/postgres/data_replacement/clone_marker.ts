/** The marker file next to a clone records whether the clone is complete, and survives a crash of the sidecar. */

import { randomBytes } from "node:crypto";
import { rm } from "node:fs/promises";
import { dirname, isAbsolute } from "node:path";
import * as z from "zod";
import { withHint } from "../../core/failure.js";
import type { Lsn } from "../../core/wal/lsn.js";
import { formatLsn, parseLsn } from "../../core/wal/lsn.js";
import type { Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { readJsonFile, writeJsonFile } from "../../platform/json_file.js";
import type { OsUser } from "../../platform/process/os_user.js";

/** The start and end positions of a base backup. The data is consistent once replay reaches the end. */
export interface BackupRange {
  readonly startLsn: Lsn;
  readonly startTimeline: Term;
  readonly endLsn: Lsn;
  readonly endTimeline: Term;
}

/** The contents of `<dir>.clone`. `incomplete` means that a sidecar abandoned the clone, which may be removed. */
export type CloneMarker =
  | { readonly kind: "none" }
  | { readonly kind: "incomplete"; readonly tablespacesDir: string }
  | { readonly kind: "complete"; readonly tablespacesDir: string; readonly ends: BackupRange }
  | { readonly kind: "damaged"; readonly reason: string };

const LSN_TEXT = z.string().transform((text, context) => {
  try {
    return parseLsn(text);
  } catch {
    context.addIssue({ code: "custom", message: "not a valid LSN" });
    return z.NEVER;
  }
});
const TIMELINE_TEXT = z
  .string()
  .regex(/^\d{1,10}$/)
  .transform(BigInt);

const BACKUP_RANGE = z.object({
  startLsn: LSN_TEXT,
  startTimeline: TIMELINE_TEXT,
  endLsn: LSN_TEXT,
  endTimeline: TIMELINE_TEXT,
});
/** The sidecar removes this directory recursively, so the path must be one that it generated. */
const TABLESPACES_DIR = z.string().refine(isTablespacesDir, "not the tablespace directory of a clone");
const MARKER = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("incomplete"), tablespacesDir: TABLESPACES_DIR }),
  z.object({ kind: z.literal("complete"), tablespacesDir: TABLESPACES_DIR, ends: BACKUP_RANGE }),
]);

/** `BackupRange` as strings, for the marker and for messages from the child process. */
export type BackupRangeText = Readonly<Record<keyof BackupRange, string>>;

export function formatBackupRange(ends: BackupRange): BackupRangeText {
  return {
    startLsn: formatLsn(ends.startLsn),
    startTimeline: ends.startTimeline.toString(),
    endLsn: formatLsn(ends.endLsn),
    endTimeline: ends.endTimeline.toString(),
  };
}

export function parseBackupRange(text: BackupRangeText): BackupRange {
  return BACKUP_RANGE.parse(text);
}

const TABLESPACES_SUFFIX = /\.tablespaces\.[0-9a-f]{12}$/;

/**
 * Returns a unique path next to the clone. It must never be reused, because the directory stays in place after the
 * swap.
 */
export function newTablespacesDir(cloneDir: string): string {
  return `${cloneDir}.tablespaces.${randomBytes(6).toString("hex")}`;
}

export function isTablespacesDir(path: string): boolean {
  return isAbsolute(path) && TABLESPACES_SUFFIX.test(path);
}

export function cloneMarkerPath(cloneDir: string): string {
  return `${cloneDir}.clone`;
}

export async function readCloneMarker(cloneDir: string): Promise<CloneMarker> {
  const path = cloneMarkerPath(cloneDir);
  try {
    const file = await readJsonFile(path, MARKER);
    if (file.kind === "damaged") return damaged(path, file.reason);
    return file.value ?? { kind: "none" };
  } catch (error) {
    return damaged(path, String(error));
  }
}

function damaged(path: string, detail: string): CloneMarker {
  return {
    kind: "damaged",
    reason: withHint(
      `could not read clone marker ${path}: ${detail}`,
      "inspect the clone directory next to it, then remove both manually",
    ),
  };
}

export interface CloneMarkerOptions {
  readonly cloneDir: string;
  readonly tablespacesDir: string;
  readonly user: OsUser;
}

export async function markIncomplete({ cloneDir, tablespacesDir, user }: CloneMarkerOptions): Promise<void> {
  await writeMarker(cloneDir, user, { kind: "incomplete", tablespacesDir });
}

/** The last step of a clone, after all files have been synced. */
export async function markComplete(
  { cloneDir, tablespacesDir, user }: CloneMarkerOptions,
  ends: BackupRange,
): Promise<void> {
  await writeMarker(cloneDir, user, { kind: "complete", tablespacesDir, ends: formatBackupRange(ends) });
}

export async function removeCloneMarker(cloneDir: string): Promise<void> {
  const path = cloneMarkerPath(cloneDir);
  await rm(path, { force: true });
  await syncDirectory(dirname(path));
}

async function writeMarker(cloneDir: string, user: OsUser, marker: object): Promise<void> {
  await writeJsonFile(cloneMarkerPath(cloneDir), marker, { user });
}
