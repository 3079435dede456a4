import { link, open, rm } from "node:fs/promises";
import { join } from "node:path";
import { assert } from "../../core/assert.js";
import { Failure } from "../../core/failure.js";
import { RECLONE_HINT } from "../../core/hints.js";
import type { Term } from "../../core/wal/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/process/os_user.js";
import { historyFileName } from "./history_file.js";

export interface PlaceholderOptions {
  readonly dataDir: string;
  /** The timeline of this node's last record. Numbers up to and including it are not touched. */
  readonly held: Term;
  /** The timeline that the next promotion must choose. Every number in between gets a placeholder. */
  readonly term: Term;
  readonly user: OsUser;
}

/** A comment without a parent line. PostgreSQL treats the number as used and otherwise ignores the file. */
const CONTENT = "# gap\n";
const SOURCE = "quorate_gap.tmp";
/** ext4 allows 65,000 hard links per file. Elections reuse a term when they can, so real gaps are far smaller. */
const GAP_MAX = 50_000n;

/**
 * Makes the next promotion choose timeline `term`: design/promotion.md#choosing-the-timeline. PostgreSQL
 * counts up from its own timeline to the first number without a history file. Existing files are kept, and placeholders
 * are never removed from a running node. Returns the number of files created.
 */
export async function writePlaceholders({ dataDir, held, term, user }: PlaceholderOptions): Promise<number> {
  assert(term > held, `promotion to timeline ${term} must be above the current timeline ${held}`);
  const gap = term - held - 1n;
  if (gap === 0n) return 0;
  if (gap > GAP_MAX)
    throw new Failure(
      "TIMELINE_GAP",
      `could not promote this standby: ${gap} terms (leader elections) have passed since timeline ${held}, but a ` +
        `node can skip at most ${GAP_MAX}`,
      { hint: RECLONE_HINT },
    );
  const wal = join(dataDir, "pg_wal");
  const source = join(wal, SOURCE);
  await rm(source, { force: true });
  await writeSource(source, user);
  let created = 0;
  for (let timeline = held + 1n; timeline < term; timeline++) {
    if (await linkIfMissing(source, join(wal, historyFileName(timeline)))) created++;
  }
  await rm(source);
  await syncDirectory(wal);
  return created;
}

async function writeSource(path: string, user: OsUser): Promise<void> {
  const handle = await open(path, "wx", 0o600);
  try {
    await handle.writeFile(CONTENT);
    if (user.drop) await handle.chown(user.uid, user.gid);
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Uses hard links, because thousands of separate files would each need an fsync. */
async function linkIfMissing(source: string, target: string): Promise<boolean> {
  try {
    await link(source, target);
    return true;
  } catch (error) {
    if (hasCode(error, "EEXIST")) return false;
    throw error;
  }
}
