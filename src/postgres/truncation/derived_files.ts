/** Removes the files that refer to a tail by LSN. After a truncation, those LSNs belong to other records. */
import { rename, rm } from "node:fs/promises";
import { join } from "node:path";
import type { Lsn } from "../../core/wal/lsn.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { ifExists, listDirectory } from "../../platform/exists.js";
import { readSmallFile } from "./open_file.js";

/** The offsets of restart_lsn, confirmed_flush and two_phase_at in ReplicationSlotOnDisk (replication/slot.c). */
const SLOT_LSNS = [96, 112, 120];

export async function removeDerivedFiles(dataDir: string, branch: Lsn): Promise<void> {
  await removeSlots(join(dataDir, "pg_replslot"), branch);
  await removeFrom(join(dataDir, "pg_logical", "snapshots"), /^([0-9A-F]+)-([0-9A-F]+)\.snap/, branch);
  await removeFrom(join(dataDir, "pg_logical", "mappings"), /^map-\w+-\w+-([0-9A-F]+)_([0-9A-F]+)-/, branch);
  // The name of a summary ends with its exclusive end.
  await removeFrom(join(dataDir, "pg_wal", "summaries"), /([0-9A-F]{8})([0-9A-F]{8})\.summary$/, branch + 1n);
}

async function removeSlots(directory: string, branch: Lsn): Promise<void> {
  for (const name of (await listDirectory(directory)).filter((entry) => /^[a-z0-9_]+$/.test(entry))) {
    const path = join(directory, name);
    const state = await readSmallFile(join(path, "state"));
    if (SLOT_LSNS.every((at) => at + 8 <= state.length && state.readBigUInt64LE(at) <= branch)) continue;
    // PostgreSQL removes a directory with this suffix when it starts.
    await rm(`${path}.tmp`, { recursive: true, force: true });
    await rename(path, `${path}.tmp`);
  }
  await syncDirectory(directory);
}

/** @param pattern captures the two halves of an LSN. */
async function removeFrom(directory: string, pattern: RegExp, from: Lsn): Promise<void> {
  for (const name of await listDirectory(directory)) {
    const [, high, low] = pattern.exec(name) ?? [];
    if (high !== undefined && (BigInt(`0x${high}`) << 32n) + BigInt(`0x${low}`) >= from)
      await rm(join(directory, name));
  }
  // Also after no removal, because an interrupted call may not have synced.
  await ifExists(syncDirectory(directory));
}
