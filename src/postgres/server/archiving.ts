/**
 * Only an established leader archives, because two nodes archiving different contents under one name would corrupt a
 * backup. On all other nodes `archive_command` is empty, which makes PostgreSQL retain unarchived segments:
 * design/backups.md#wal-archiving-and-restore
 */

import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/wal/history.js";
import type { OsUser } from "../../platform/process/os_user.js";
import type { Archiver } from "../backup_repository/repository.js";
import { readAutoConf, writeAutoConf } from "../data_directory/auto_conf.js";
import { readControlData } from "../data_directory/control_data.js";
import { repeatableForm } from "../repeatable_archive.js";
import type { SqlRunner } from "../session/runner.js";
import { changeStatus, containsSwitchPoint, filesWithStatus, isInHistory, markDone } from "./archive_status.js";

/** Applied at every start. */
export const NOT_ARCHIVING = { archive_command: "" } as const;

/** A replaced command follows its replacement as a comment, where operators and `archiveCommandOf` find it. */
const REPLACES = " # replaces: ";

/**
 * Returns the archive_command as the user wrote it, or null. https://www.postgresql.org/docs/current/continuous-archiving.html
 */
export function archiveCommandOf(settings: Readonly<Record<string, string>> = {}): string | null {
  const [, command = ""] = Object.entries(settings).find(([name]) => name.toLowerCase() === "archive_command") ?? [];
  const original = command.slice(command.indexOf(REPLACES) + REPLACES.length);
  if (command === `${repeatableForm(original)}${REPLACES}${original}`) return original;
  return command.trim() === "" ? null : command;
}

/** Returns the archive_command that a leader runs, or null. */
export function effectiveArchiveCommand(settings?: Readonly<Record<string, string>>): string | null {
  const command = archiveCommandOf(settings);
  const replacement = repeatableForm(command ?? "");
  return replacement === null ? command : `${replacement}${REPLACES}${command}`;
}

interface Archiving {
  readonly dataDir: string;
  readonly user: OsUser;
  readonly userSettings?: Readonly<Record<string, string>>;
  readonly archiver?: Archiver | undefined;
}

/**
 * Called once the leader is established and accepts clients.
 *
 * A standby marks received segments as archived, although its primary may have failed before archiving them.
 * Point-in-time recovery would then end early without an error. The new leader therefore first marks all remaining WAL
 * of its history as ready again. The archive_command must succeed for a file that is already archived.
 *
 * @param history the history of this leader's timeline.
 */
export async function beginArchiving(
  options: Archiving,
  instance: { readonly session: SqlRunner; readonly isLeader?: () => boolean },
  history: History,
  timed: (what: string, ms: number) => void,
): Promise<void> {
  const command = effectiveArchiveCommand(options.userSettings);
  if (command === null) return;
  const fromMs = performance.now();
  // The files must go to the repository that is configured now. `ArchiveManager` repeats this, and reports a failure.
  await Promise.allSettled([options.archiver?.configure()]);
  const requeued = await requeueHistory(options, history);
  if (instance.isLeader?.() === false) return;
  // The reload wakes the archiver.
  await writeAutoConf(options.dataDir, { archive_command: command }, options.user);
  await instance.session.query("SELECT pg_reload_conf()");
  timed(`archiving: started, ${requeued} files queued again`, performance.now() - fromMs);
}

export async function isArchiving(dataDir: string): Promise<boolean> {
  return archiveCommandOf(await readAutoConf(dataDir)) !== null;
}

/** Replaces the command of a server that is archiving. Returns whether a reload is needed. */
export async function updateArchiveCommand({ dataDir, user, userSettings }: Archiving): Promise<boolean> {
  const [{ archive_command: present = "" }, command] = [
    await readAutoConf(dataDir),
    effectiveArchiveCommand(userSettings),
  ];
  if (present.trim() === "" || command === null || present === command) return false;
  await writeAutoConf(dataDir, { archive_command: command }, user);
  return true;
}

async function requeueHistory({ dataDir, user }: Archiving, history: History): Promise<number> {
  const segmentBytes = BigInt((await readControlData(dataDir)).walSegmentBytes);
  // The archive may hold another node's version of these segments, and would reject different contents forever.
  const switchSegments = (await readdir(join(dataDir, "pg_wal"))).filter((file) =>
    containsSwitchPoint(file, history, segmentBytes),
  );
  await markDone(dataDir, user, switchSegments);
  const inHistory = (await filesWithStatus(dataDir, "done")).filter((file) => isInHistory(file, history, segmentBytes));
  return changeStatus(dataDir, inHistory, "done", "ready");
}
