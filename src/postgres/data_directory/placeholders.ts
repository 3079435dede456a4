import { link, open, rm } from "node:fs/promises";
import { join } from "node:path";
import { assert } from "../../core/assert.js";
import type { Term } from "../../core/log/position.js";
import { syncDirectory } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import { historyFileName } from "./history_file.js";

export interface PlaceholderOptions {
  readonly dataDir: string;
  /** The timeline of this node's last record; numbers up to it are left alone. */
  readonly held: Term;
  /** The timeline that the next promotion has to choose. Every number in between gets a file. */
  readonly term: Term;
  readonly user: OsUser;
}

/** A comment without a parent line: Postgres counts the number as taken, and learns nothing else from the file. */
const CONTENT = "# gap\n";
const SOURCE = "quorate_gap.tmp";
/** On ext4 a file has at most 65,000 names. Elections reuse a term while they can, so gaps are far smaller. */
const GAP_MAX = 50_000n;

/**
 * Makes the next promotion choose timeline `term`: docs/development/postgres.md#choosing-the-timeline. Postgres counts upwards from
 * its own timeline to the first number without a history file. Existing files stay, and placeholders are never removed
 * from a running node. Returns how many were made.
 */
export async function writePlaceholders({ dataDir, held, term, user }: PlaceholderOptions): Promise<number> {
  assert(term > held, `a promotion to timeline ${term} from timeline ${held} goes back`);
  const gap = term - held - 1n;
  if (gap === 0n) return 0;
  if (gap > GAP_MAX)
    throw new Error(
      `${gap} terms have passed since timeline ${held}, more than the ${GAP_MAX} that this node can skip; clone it`,
    );
  const wal = join(dataDir, "pg_wal");
  const source = join(wal, SOURCE);
  await rm(source, { force: true });
  await writeSource(source, user);
  let made = 0;
  for (let timeline = held + 1n; timeline < term; timeline++) {
    if (await linkUnlessThere(source, join(wal, historyFileName(timeline)))) made++;
  }
  await rm(source);
  await syncDirectory(wal);
  return made;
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

/** Links the one file under another name: a file for each of thousands of numbers would cost an fsync each. */
async function linkUnlessThere(source: string, target: string): Promise<boolean> {
  try {
    await link(source, target);
    return true;
  } catch (error) {
    if (hasCode(error, "EEXIST")) return false;
    throw error;
  }
}
