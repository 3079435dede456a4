import { open, readdir } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../platform/errors.js";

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
