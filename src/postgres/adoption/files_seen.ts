/** What the files of a Postgres say against its adoption, whether it runs or not. */
import { existsSync } from "node:fs";
import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { Objection } from "../../core/messages/unadopted.js";
import { hasCode } from "../../platform/errors.js";
import { readAutoConf } from "../data_directory/auto_conf.js";
import type { ControlData } from "../data_directory/control_data.js";
import { isRewindIncomplete } from "../data_directory/data_dir.js";
import { archiveCommandOf } from "../server/archiving.js";
import { NAMES_NOBODY } from "../server/settings.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { oldArchive } from "./old_archive.js";

/** `max_replication_slots` of a start by the sidecar (server/settings.ts). */
const SLOTS_BY_DEFAULT = 20;
/** Room for the slots of the followers, and for that of the archive. */
const FOLLOWERS_SLOTS = 5;

export async function objectionsOfFiles(
  { dataDir, userSettings }: SafeStartOptions,
  control: ControlData,
): Promise<readonly Objection[]> {
  const has = (file: string) => existsSync(join(dataDir, file));
  const found: Objection[] = [];
  const against = (code: string, reason: string, nextStep: string) => found.push({ code, reason, nextStep });
  if (has("backup_label"))
    against(
      "backup",
      "backup_label is in its directory: a backup runs, or a copy was never started",
      "wait for the end of the backup, or start the copy once as plain Postgres",
    );
  if (has("recovery.signal"))
    against("restoring", "it restores from an archive", "wait until it is out of recovery, then ask again");
  if (await isRewindIncomplete(dataDir))
    against("rewind", "a rewind of it was interrupted", "finish that with pg_rewind, or move it aside");
  if (control.walLevelMinimal)
    against(
      "wal_level",
      "it wrote its log with wal_level = minimal, from which no standby starts",
      "set wal_level = replica and restart it once as it runs now",
    );
  if ((await readAutoConf(dataDir)).synchronous_standby_names === NAMES_NOBODY)
    against(
      "adopted_before",
      "a sidecar of Quorate has run it before",
      "bring back the state directory that belongs to it; docs/installation/uninstall.md says how to make a plain Postgres of it",
    );
  if (userSettings?.wal_level !== "logical" && (await hasLogicalSlot(dataDir)))
    against(
      "logical_slot",
      "it has logical replication slots, and would not start with wal_level = replica",
      "write wal_level: logical into postgres.settings",
    );
  const slots = (await readdir(join(dataDir, "pg_replslot"))).length;
  const room = Number(userSettings?.max_replication_slots ?? SLOTS_BY_DEFAULT);
  if (slots + FOLLOWERS_SLOTS > room)
    against(
      "slots",
      `it has ${slots} replication slots, and would not start with max_replication_slots = ${room}`,
      `drop those that no client uses, or write max_replication_slots: ${slots + FOLLOWERS_SLOTS} into postgres.settings`,
    );
  const archive = await oldArchive(dataDir, control, archiveCommandOf(userSettings));
  if (archive !== null)
    against(
      "old_archive",
      `it was restored from the archive ${archive}, and archive_command writes there again, beside the log of the old cluster`,
      "name an archive of its own in archive_command: another folder or stanza",
    );
  return found;
}

const NAMED = /^([0-9A-F]{8})(\.history|[0-9A-F]{16}(\.partial)?)$/;

/** The highest timeline that a file in `pg_wal` names: the first leader's must be above it. */
export async function highestTimeline(dataDir: string): Promise<bigint> {
  const names = await readdir(join(dataDir, "pg_wal"));
  const named = names.flatMap((name) => NAMED.exec(name)?.[1] ?? []).map((digits) => BigInt(`0x${digits}`));
  return named.reduce((highest, timeline) => (timeline > highest ? timeline : highest), 0n);
}

/** Where the state file of a slot names its database, which only a logical slot has (replication/slot.c). */
const SLOT_DATABASE_OFFSET = 80;

export async function hasLogicalSlot(dataDir: string): Promise<boolean> {
  for (const slot of await readdir(join(dataDir, "pg_replslot")))
    if ((await databaseOf(join(dataDir, "pg_replslot", slot, "state"))) !== 0) return true;
  return false;
}

async function databaseOf(path: string): Promise<number> {
  try {
    const handle = await open(path, "r");
    try {
      const bytes = Buffer.alloc(4);
      await handle.read(bytes, 0, bytes.length, SLOT_DATABASE_OFFSET);
      return bytes.readUInt32LE(0);
    } finally {
      await handle.close();
    }
  } catch (error) {
    // The slot was dropped meanwhile.
    if (hasCode(error, "ENOENT", "ENOTDIR")) return 0;
    throw error;
  }
}
