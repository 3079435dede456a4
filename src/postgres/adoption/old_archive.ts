/**
 * Notices that a directory restored from an archive would write into that archive again. It is another history from then
 * on: two clusters that archive under the same names ruin both.
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../platform/errors.js";
import { readAutoConf } from "../data_directory/auto_conf.js";
import type { ControlData } from "../data_directory/control_data.js";
import { partsOf, settingValue } from "../trial/parts.js";
import { lastCommandLine } from "./last_command_line.js";
import { usualConfig } from "./usual_config.js";

/** Where this data came from, and where the new command would write; null: as far as its files tell, it is no restore. */
export async function oldArchive(
  dataDir: string,
  { checkpointTimeline }: Pick<ControlData, "checkpointTimeline">,
  archiveCommand: string | null,
): Promise<string | null> {
  // Each restore begins a timeline.
  if (archiveCommand === null || checkpointTimeline === 1n) return null;
  const commands = await fetchedBy(dataDir);
  const shared = placesIn(archiveCommand).find((place) => commands.flatMap(placesIn).includes(place));
  if (shared === undefined) return null;
  // A primary that archives already goes on with that.
  const timeline = checkpointTimeline.toString(16).toUpperCase().padStart(8, "0");
  return (await archived(dataDir)).some((name) => name.startsWith(timeline)) ? null : shared;
}

/** Backup tools write `restore_command` into postgresql.auto.conf. */
async function fetchedBy(dataDir: string): Promise<readonly string[]> {
  const { folder } = await usualConfig(dataDir);
  const own = (await partsOf(folder)).filter(({ name }) => name === "restore_command").map(settingValue);
  const altered = (await readAutoConf(dataDir)).restore_command;
  const given = (await lastCommandLine(dataDir)).get("restore_command");
  return [...own, altered, given].filter((command) => command !== undefined && command !== "") as string[];
}

/**
 * What tells one archive from another: the folder of `%f`, and the name that pgBackRest, Barman and their like give it.
 * Where a command says neither, nothing is known.
 */
export function placesIn(command: string): readonly string[] {
  const words = command.split(/[\s;&|'"()]+/);
  const folders = words.flatMap((word) => /^([^%]*\/)%f/.exec(word)?.[1] ?? []);
  const names = words.filter(
    (word, i) => /^--stanza=/.test(word) || /^(--stanza|barman-(wal-)?cloud\S*)$/.test(words[i - 1] ?? ""),
  );
  return [...folders, ...names.map((name) => name.replace(/^--stanza=/, ""))];
}

async function archived(dataDir: string): Promise<readonly string[]> {
  return readdir(join(dataDir, "pg_wal", "archive_status")).then(
    (names) => names.filter((name) => name.endsWith(".done")),
    (error: unknown) => {
      if (hasCode(error, "ENOENT")) return [];
      throw error;
    },
  );
}
