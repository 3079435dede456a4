/**
 * Detects a data directory that was restored from an archive and would write to the same archive. Its history has
 * diverged from the original's, and two clusters that archive under the same file names corrupt each other's backups.
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../../platform/errors.js";
import { readAutoConf } from "../../../postgres/data_directory/auto_conf.js";
import type { ControlData } from "../../../postgres/data_directory/control_data.js";
import { readConfigParts, settingValue } from "../../../postgres/validation/parts.js";
import { findConfigLocation } from "../config_location.js";
import { readLastCommandLine } from "./last_command_line.js";

/**
 * Returns the archive that the data was restored from, if `archiveCommand` would write to it. Returns null if the files
 * show no such restore.
 */
export async function findReusedArchive(
  dataDir: string,
  { checkpointTimeline }: Pick<ControlData, "checkpointTimeline">,
  archiveCommand: string | null,
): Promise<string | null> {
  // Every restore starts a new timeline.
  if (archiveCommand === null || checkpointTimeline === 1n) return null;
  const commands = await readRestoreCommands(dataDir);
  const shared = archiveLocationsIn(archiveCommand).find((location) =>
    commands.flatMap(archiveLocationsIn).includes(location),
  );
  if (shared === undefined) return null;
  // A primary that already archives on this timeline may continue to do so.
  const timeline = checkpointTimeline.toString(16).toUpperCase().padStart(8, "0");
  return (await listArchivedFiles(dataDir)).some((name) => name.startsWith(timeline)) ? null : shared;
}

/** Backup tools write `restore_command` into postgresql.auto.conf. */
async function readRestoreCommands(dataDir: string): Promise<readonly string[]> {
  const { dir } = await findConfigLocation(dataDir);
  const configured = (await readConfigParts(dir)).filter(({ name }) => name === "restore_command").map(settingValue);
  const altered = (await readAutoConf(dataDir)).restore_command;
  const fromCommandLine = (await readLastCommandLine(dataDir)).get("restore_command");
  return [...configured, altered, fromCommandLine].filter(
    (command) => command !== undefined && command !== "",
  ) as string[];
}

/**
 * Extracts what identifies an archive from a command: the directory of `%f`, and the stanza or server name used by
 * pgBackRest, Barman and similar tools. Returns nothing if the command contains neither.
 */
export function archiveLocationsIn(command: string): readonly string[] {
  const words = command.split(/[\s;&|'"()]+/);
  const dirs = words.flatMap((word) => /^([^%]*\/)%f/.exec(word)?.[1] ?? []);
  const names = words.filter(
    (word, i) => /^--stanza=/.test(word) || /^(--stanza|barman-(wal-)?cloud\S*)$/.test(words[i - 1] ?? ""),
  );
  return [...dirs, ...names.map((name) => name.replace(/^--stanza=/, ""))];
}

async function listArchivedFiles(dataDir: string): Promise<readonly string[]> {
  return readdir(join(dataDir, "pg_wal", "archive_status")).then(
    (names) => names.filter((name) => name.endsWith(".done")),
    (error: unknown) => {
      if (hasCode(error, "ENOENT")) return [];
      throw error;
    },
  );
}
