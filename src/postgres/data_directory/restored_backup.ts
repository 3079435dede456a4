/** Recognizes a data directory into which someone has restored a backup: design/rejoining.md#restored-in-place */
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { readIfExists } from "../../platform/exists.js";
import type { OsUser } from "../../platform/process/os_user.js";

/** The label of the sidecar's own base backups. */
export const CLONE_LABEL = "quorate";

/** Stands in for backup_label, which PostgreSQL renames when recovery starts. Another restore removes it. */
const MARKER = "quorate_recovering";

/** Returns the label of the backup, or null if the data has not been restored or its recovery is complete. */
export async function readRestoredLabel(dataDir: string): Promise<string | null> {
  // pg_rewind writes a backup_label without this line.
  const label = /^LABEL: (.*)$/m.exec((await readIfExists(join(dataDir, "backup_label"))) ?? "")?.[1];
  if (label !== undefined) return label === CLONE_LABEL ? null : label;
  return (await readIfExists(join(dataDir, MARKER)))?.trimEnd() ?? null;
}

export async function markRecoveryBegun(dataDir: string, label: string, user: OsUser): Promise<void> {
  await writeFileDurably({ path: join(dataDir, MARKER), content: `${label}\n`, user });
}

export async function clearRecoveryMarker(dataDir: string): Promise<void> {
  await rm(join(dataDir, MARKER), { force: true });
  await syncDirectory(dataDir);
}
