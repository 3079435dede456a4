/** Finds adoption blockers in the files of a data directory, whether or not the server is running. */
import { existsSync } from "node:fs";
import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import type { AdoptionBlocker } from "../../../core/messages/unmanaged.js";
import { hasCode } from "../../../platform/errors.js";
import { listDirectory } from "../../../platform/exists.js";
import { readAutoConf } from "../../../postgres/data_directory/auto_conf.js";
import type { ControlData } from "../../../postgres/data_directory/control_data.js";
import { isRewindIncomplete } from "../../../postgres/data_directory/data_dir.js";
import { findMissingDisk } from "../../../postgres/data_directory/missing_disks.js";
import { PAGE_BYTES } from "../../../postgres/data_directory/wal_records.js";
import { archiveCommandOf } from "../../../postgres/server/archiving.js";
import { NO_SYNC_STANDBY } from "../../../postgres/server/settings.js";
import type { SafeStartOptions } from "../../../postgres/server/start_options.js";
import { findReusedArchive } from "./reused_archive.js";

/** The default `max_replication_slots` when the sidecar starts PostgreSQL (server/settings.ts). */
const DEFAULT_MAX_SLOTS = 20;
/** Slots reserved for the followers and for WAL archiving. */
const RESERVED_SLOTS = 5;

export async function findFileBlockers(
  { dataDir, userSettings }: SafeStartOptions,
  control: ControlData,
): Promise<readonly AdoptionBlocker[]> {
  const has = (file: string) => existsSync(join(dataDir, file));
  const blockers: AdoptionBlocker[] = [];
  const addBlocker = (code: string, reason: string, nextStep: string) => blockers.push({ code, reason, nextStep });
  if (has("backup_label"))
    addBlocker(
      "backup",
      "the data directory contains backup_label: a backup is in progress, or a restored backup was never started",
      "wait for the backup to finish, or start the restored backup once without Quorate",
    );
  const missing = has("backup_label") ? null : await findMissingDisk(dataDir);
  if (missing !== null) addBlocker("disk_missing", missing.reason, missing.hint);
  if (has("recovery.signal"))
    addBlocker("restoring", "the server is in archive recovery", "wait until recovery has finished, then try again");
  if (await isRewindIncomplete(dataDir))
    addBlocker(
      "rewind",
      "a rewind of the data directory was interrupted",
      "complete the rewind with pg_rewind, or move the data directory aside and keep it",
    );
  if (control.walBlockBytes !== PAGE_BYTES)
    addBlocker(
      "wal_block_size",
      `wal_block_size is ${control.walBlockBytes}, but Quorate requires ${PAGE_BYTES}`,
      "migrate the databases to a new cluster with quorate migrate",
    );
  if (control.walLevelMinimal)
    addBlocker(
      "wal_level",
      "the WAL was written with wal_level = minimal, which a standby cannot replay",
      "set wal_level = replica and restart PostgreSQL once with its current manager",
    );
  if ((await readAutoConf(dataDir)).synchronous_standby_names === NO_SYNC_STANDBY)
    addBlocker(
      "adopted_before",
      "the data directory was previously managed by a Quorate sidecar",
      "restore the matching state directory, or convert the node to standalone PostgreSQL as described in " +
        "docs/installation/uninstall.md",
    );
  if (userSettings?.wal_level !== "logical" && (await hasLogicalSlot(dataDir)))
    addBlocker(
      "logical_slot",
      "the server has logical replication slots and would not start with wal_level = replica",
      "set wal_level: logical in postgres.settings",
    );
  const slots = (await readdir(join(dataDir, "pg_replslot"))).length;
  const maxSlots = Number(userSettings?.max_replication_slots ?? DEFAULT_MAX_SLOTS);
  if (slots + RESERVED_SLOTS > maxSlots)
    addBlocker(
      "slots",
      `the server has ${slots} replication slots, so max_replication_slots = ${maxSlots} is too low`,
      `drop unused slots, or set max_replication_slots: ${slots + RESERVED_SLOTS} in postgres.settings`,
    );
  const archive = await findReusedArchive(dataDir, control, archiveCommandOf(userSettings));
  if (archive !== null)
    addBlocker(
      "old_archive",
      `the data was restored from archive ${archive}, and archive_command would write to the same archive as the ` +
        "original cluster",
      "use a separate directory or stanza in archive_command",
    );
  return blockers;
}

const WAL_FILE_NAME = /^([0-9A-F]{8})(\.history|[0-9A-F]{16}(\.partial)?)$/;

/** Returns the highest timeline in any file name in `pg_wal`. The first leader's timeline must be higher. */
export async function highestTimeline(dataDir: string): Promise<bigint> {
  const names = await listDirectory(join(dataDir, "pg_wal"));
  const timelines = names.flatMap((name) => WAL_FILE_NAME.exec(name)?.[1] ?? []).map((digits) => BigInt(`0x${digits}`));
  return timelines.reduce((highest, timeline) => (timeline > highest ? timeline : highest), 0n);
}

/** The offset of the database OID in a slot's state file. It is nonzero only for logical slots (replication/slot.c). */
const SLOT_DATABASE_OFFSET = 80;

export async function hasLogicalSlot(dataDir: string): Promise<boolean> {
  for (const slot of await readdir(join(dataDir, "pg_replslot")))
    if ((await readSlotDatabaseOid(join(dataDir, "pg_replslot", slot, "state"))) !== 0) return true;
  return false;
}

async function readSlotDatabaseOid(path: string): Promise<number> {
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
