/**
 * Keeps the unlogged relations of a primary that has shut down cleanly through its start as a standby, which empties
 * them: design/server.md#unlogged-relations
 */

import { link, mkdir, readFile, rm } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import * as z from "zod";
import { formatLsn } from "../../core/wal/lsn.js";
import { formatPosition, type Position, type Term } from "../../core/wal/position.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage } from "../../platform/errors.js";
import { exists, listDirectory } from "../../platform/exists.js";
import { readJsonFile, writeJsonFile } from "../../platform/json_file.js";
import { chownToUser, type OsUser } from "../../platform/process/os_user.js";
import { noteProgress } from "../../platform/progress.js";
import { type ControlData, readControlData } from "./control_data.js";
import { isGistIndex, resetGistLsns } from "./gist_pages.js";
import { hasUnloggedRows, listUnloggedRelations, tablespaceDirs, type UnloggedRelation } from "./unlogged_files.js";
import { checkpointEnd } from "./wal_damage.js";

/** In each tablespace. Base backups, pg_rewind and pgBackRest copy nothing with this prefix. */
export const KEPT_UNLOGGED_DIR = "pgsql_tmp_quorate_unlogged";
/** Created first and removed last. */
const MAIN_DIR = join("base", KEPT_UNLOGGED_DIR);
const MANIFEST = join(MAIN_DIR, "manifest.json");
const SCRIPT = join(MAIN_DIR, "restore.sh");
const FILES_PER_COMMAND = 200;

/**
 * PostgreSQL runs this in the data directory after it has emptied the relations, and before any process can use them.
 * Only a signal makes it treat a failure as fatal, which a partly restored relation requires.
 */
export const RESTORE_UNLOGGED_COMMAND = `test ! -f ${SCRIPT} || /bin/sh ${SCRIPT} || kill -9 $$`;

/** The paths are relative to the data directory, and contain nothing that a shell interprets. */
const MANIFEST_FILE = z.object({
  checkpoint: z.string(),
  position: z.string(),
  databases: z.array(z.object({ dir: z.string().regex(/^\w[\w/]*$/), files: z.array(z.string().regex(/^\d[\w.]*$/)) })),
});
type Manifest = z.infer<typeof MANIFEST_FILE>;

interface Directory {
  readonly dataDir: string;
  readonly user: OsUser;
}

function checkpointOf({ systemIdentifier, checkpointTimeline, checkpointLsn }: ControlData): string {
  return `${systemIdentifier}:${checkpointTimeline}:${formatLsn(checkpointLsn)}`;
}

function keptDirOf(databaseDir: string): string {
  return join(dirname(databaseDir), KEPT_UNLOGGED_DIR, basename(databaseDir));
}

/** Without a valid manifest, the links may be incomplete. */
async function readManifest(dataDir: string): Promise<Manifest | null> {
  return (await readJsonFile(join(dataDir, MANIFEST), MANIFEST_FILE)).value;
}

/**
 * Precedes every start as a standby. A failure empties the relations as a crash would, and does not prevent the start.
 * @returns whether relations are kept, so that the server needs `RESTORE_UNLOGGED_COMMAND`.
 */
export async function keepUnlogged(directory: Directory, warn?: (text: string) => void): Promise<boolean> {
  const { dataDir } = directory;
  await rm(join(dataDir, SCRIPT), { force: true });
  const control = await readControlData(dataDir);
  try {
    const isIntact = control.state === "shut down";
    if (!isIntact && (await readManifest(dataDir))?.checkpoint === checkpointOf(control)) return true;
    await discardKeptUnlogged(dataDir);
    return isIntact && (await linkRelations(directory, control));
  } catch (error) {
    warn?.(`could not keep the contents of unlogged tables, which this start empties: ${errorMessage(error)}`);
    return false;
  }
}

async function linkRelations({ dataDir, user }: Directory, control: ControlData): Promise<boolean> {
  const relations = await listUnloggedRelations(dataDir);
  // A major upgrade leaves only some main forks.
  if (relations.length === 0 || relations.some(({ name, files }) => !files.includes(name))) return false;
  const end = await checkpointEnd(dataDir);
  if (end === null) return false;
  const created = new Set<string>();
  const create = async (dir: string) => {
    if (created.has(dir)) return;
    await mkdir(join(dataDir, dir), { recursive: true, mode: 0o700 });
    await chownToUser(user, join(dataDir, dir));
    created.add(dir);
  };
  await create(MAIN_DIR);
  const databases: Manifest["databases"] = [];
  for (const [dir, own] of Map.groupBy(relations, ({ tablespace, database }) => join(tablespace, database))) {
    await create(dirname(keptDirOf(dir)));
    await create(keptDirOf(dir));
    for (const relation of own) await linkRelation(join(dataDir, dir), relation, control);
    databases.push({ dir, files: own.flatMap(({ files }) => files) });
  }
  for (const dir of created.union(new Set([...created].map(dirname)))) await syncDirectory(join(dataDir, dir));
  const position = formatPosition({ timeline: control.checkpointTimeline, lsn: end });
  const manifest: Manifest = { checkpoint: checkpointOf(control), position, databases };
  await writeJsonFile(join(dataDir, MANIFEST), manifest, { user, checksum: true });
  return true;
}

async function linkRelation(dir: string, { name, files }: UnloggedRelation, control: ControlData): Promise<void> {
  const isGist = await isGistIndex(join(dir, `${name}_init`), control);
  for (const file of files) {
    const [fork, segment = 0] = file.split(".");
    if (isGist && fork === name) await resetGistLsns(join(dir, file), Number(segment), control);
    await link(join(dir, file), join(keptDirOf(dir), file));
    noteProgress();
  }
}

/**
 * Makes the promotion that is about to be requested restore the relations, if no WAL follows their shutdown checkpoint.
 * Every later leader has written WAL after it.
 */
export async function prepareUnloggedRestore({ dataDir, user }: Directory, position: Position): Promise<void> {
  const manifest = await readManifest(dataDir);
  if (manifest?.position !== formatPosition(position)) return;
  const moves: string[] = [];
  for (const { dir, files } of manifest.databases) {
    const kept = keptDirOf(dir);
    // Some files are missing after an interrupted restore or removal.
    if (!new Set(await listDirectory(join(dataDir, kept))).isSupersetOf(new Set(files))) return;
    for (let from = 0; from < files.length; from += FILES_PER_COMMAND) {
      const paths = files.slice(from, from + FILES_PER_COMMAND).map((file) => join(kept, file));
      moves.push(`mv -f ${paths.join(" ")} ${dir}/`);
    }
  }
  // A version that does not remove the script could promote a later server, at another position.
  const [pid, , started] = (await readFile(join(dataDir, "postmaster.pid"), "utf8")).split("\n");
  const lines = [
    "set -e",
    "{ read -r pid; read -r directory; read -r started; } < postmaster.pid",
    `[ "$pid $started" = "${Number(pid)} ${Number(started)}" ] || exit 0`,
    ...moves,
  ];
  await writeFileDurably({ path: join(dataDir, SCRIPT), content: `${lines.join("\n")}\n`, user, sync: "none" });
}

/** Follows the promotion. No checkpoint syncs these directories, and a later clean shutdown depends on them. */
export async function completeUnloggedRestore(dataDir: string): Promise<void> {
  if (!(await exists(join(dataDir, SCRIPT)))) return;
  for (const { dir } of (await readManifest(dataDir))?.databases ?? []) await syncDirectory(join(dataDir, dir));
  await discardKeptUnlogged(dataDir);
}

/** Can be repeated after an interruption. */
export async function discardKeptUnlogged(dataDir: string): Promise<void> {
  if (!(await exists(join(dataDir, MAIN_DIR)))) return;
  await rm(join(dataDir, MANIFEST), { force: true });
  await syncDirectory(join(dataDir, MAIN_DIR));
  for (const dir of (await tablespaceDirs(dataDir)).toReversed())
    await rm(join(dataDir, dir, KEPT_UNLOGGED_DIR), { recursive: true, force: true });
}

/** The term whose unlogged rows a promotion of this node would restore, or null. A start may be in progress. */
export async function termOfKeptUnlogged(dataDir: string): Promise<Term | null> {
  const control = await readControlData(dataDir);
  const isKept =
    (control.state === "shut down" && (await hasUnloggedRows(dataDir))) ||
    (await readManifest(dataDir))?.checkpoint === checkpointOf(control);
  return isKept ? control.checkpointTimeline : null;
}
