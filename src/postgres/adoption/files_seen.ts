/** Finds adoption blockers in the files of a data directory, whether or not the server is running. */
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

/** The default `max_replication_slots` when the sidecar starts PostgreSQL (server/settings.ts). */
const SLOTS_BY_DEFAULT = 20;
/** Slots reserved for the followers and for WAL archiving. */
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
      "the data directory contains backup_label: a backup is in progress, or a restored backup was never started",
      "wait for the backup to finish, or start the restored backup once without Quorate",
    );
  if (has("recovery.signal"))
    against("restoring", "the server is in archive recovery", "wait until recovery has finished, then try again");
  if (await isRewindIncomplete(dataDir))
    against(
      "rewind",
      "a rewind of the data directory was interrupted",
      "complete the rewind with pg_rewind, or move the data directory away",
    );
  if (control.walLevelMinimal)
    against(
      "wal_level",
      "the WAL was written with wal_level = minimal, which a standby cannot replay",
      "set wal_level = replica and restart PostgreSQL once with its current manager",
    );
  if ((await readAutoConf(dataDir)).synchronous_standby_names === NAMES_NOBODY)
    against(
      "adopted_before",
      "the data directory was previously managed by a Quorate sidecar",
      "restore the matching state directory, or convert the node to standalone PostgreSQL as described in " +
        "docs/installation/uninstall.md",
    );
  if (userSettings?.wal_level !== "logical" && (await hasLogicalSlot(dataDir)))
    against(
      "logical_slot",
      "the server has logical replication slots and would not start with wal_level = replica",
      "set wal_level: logical in postgres.settings",
    );
  const slots = (await readdir(join(dataDir, "pg_replslot"))).length;
  const room = Number(userSettings?.max_replication_slots ?? SLOTS_BY_DEFAULT);
  if (slots + FOLLOWERS_SLOTS > room)
    against(
      "slots",
      `the server has ${slots} replication slots, so max_replication_slots = ${room} is too low`,
      `drop unused slots, or set max_replication_slots: ${slots + FOLLOWERS_SLOTS} in postgres.settings`,
    );
  const archive = await oldArchive(dataDir, control, archiveCommandOf(userSettings));
  if (archive !== null)
    against(
      "old_archive",
      `the data was restored from archive ${archive}, and archive_command would write to the same archive as the ` +
        "original cluster",
      "use a separate directory or stanza in archive_command",
    );
  return found;
}

const NAMED = /^([0-9A-F]{8})(\.history|[0-9A-F]{16}(\.partial)?)$/;

/** Returns the highest timeline in any file name in `pg_wal`. The first leader's timeline must be higher. */
export async function highestTimeline(dataDir: string): Promise<bigint> {
  const names = await readdir(join(dataDir, "pg_wal"));
  const named = names.flatMap((name) => NAMED.exec(name)?.[1] ?? []).map((digits) => BigInt(`0x${digits}`));
  return named.reduce((highest, timeline) => (timeline > highest ? timeline : highest), 0n);
}

/** The offset of the database OID in a slot's state file. It is nonzero only for logical slots (replication/slot.c). */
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
    // The slot was dropped concurrently.
    if (hasCode(error, "ENOENT", "ENOTDIR")) return 0;
    throw error;
  }
}
