/** Runs pg_upgrade on a copy of the catalogs, and packs the result. It only reads the node's data directory. */

import { mkdir, mkdtemp, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { escapeIdentifier } from "pg";
import { Failure } from "../../../../core/failure.js";
import { checkDiskSpace, KEEP_FREE_BYTES } from "../../../../platform/disk_space.js";
import { MB } from "../../../../platform/format.js";
import type { Binaries } from "../../../../postgres/binaries/binaries.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { segmentName } from "../../../../postgres/data_directory/segment_name.js";
import { initdb } from "../../../../postgres/server/initdb.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import { makeSocketDir, socketDirFor } from "../../../../postgres/session/socket_dir.js";
import type { Inventory } from "../inventory.js";
import { type BundleManifest, writeBundle } from "./bundle.js";
import { copyCatalogs } from "./catalog_copy.js";
import { describeCheckpoint } from "./checkpoint.js";
import { continueHistory } from "./continue_history.js";
import { type LockLimit, lockLimit } from "./lock_limit.js";
import { configureTemporary, type Installation, resetWal, runPgUpgrade, runWithoutServer } from "./programs.js";
import { BUILD_PREFIX, scratchPaths } from "./scratch.js";
import { forEachFile, listTree, parseRelationFile } from "./tree.js";

export interface Build {
  readonly dataDir: string;
  readonly old: Installation;
  readonly next: Installation;
  readonly inventory: Inventory;
  /** The databases whose column versions the new binaries would reject. */
  readonly toUnversion: readonly string[];
  readonly locks: LockLimit;
}

/** The pages of a live copy can be ahead of its checkpoint by this much WAL. */
const LIVE_MARGIN_BYTES = 1n << 40n;

/** design/upgrade.md#column-versions */
const REMOVE_COLUMN_VERSIONS = `
  update pg_attribute set attoptions = (select array_agg(o) from unnest(attoptions) o where o !~ '^pg_attver=')
   where attoptions::text ~ 'pg_attver='`;

/** pg_dumpall omits ALTER ROLE ALL SET. */
const restoreSettingsOfAllRoles = (hex: string) => `
  delete from pg_db_role_setting where setdatabase = 0 and setrole = 0;
  insert into pg_db_role_setting values (0, 0, convert_from(decode('${hex}', 'hex'), 'UTF8')::text[])`;

/** The part of the work that precedes the downtime. */
export async function prepareBuild(start: SafeStartOptions, binaries: Binaries, inventory: Inventory): Promise<Build> {
  const { dataDir, user } = start;
  const toUnversion = await databasesToUnversion(binaries, inventory);
  const { work } = scratchPaths(dataDir);
  await mkdir(work, { recursive: true, mode: 0o700 });
  await makeSocketDir(work, user);
  // The pg_upgrade of a killed sidecar may still be running, and must not find these directories.
  const root = await mkdtemp(join(work, BUILD_PREFIX));
  const next = { binaries, dir: join(root, "new") };
  const { dataChecksums, walSegmentBytes, primarySettings } = await readControlData(dataDir);
  await checkDiskSpace([{ directory: work, bytes: 2 * walSegmentBytes }], 2 * KEEP_FREE_BYTES);
  // pg_upgrade copies the locale and the encoding.
  const format = { dataChecksums, walSegmentSizeMb: walSegmentBytes / MB, locale: "C" };
  await initdb({ binaries, user, dataDir: next.dir, superuser: inventory.installUser, ...format, sync: false });
  await configureTemporary(next, inventory.settings);
  const locks = lockLimit(start, binaries.major, primarySettings);
  return { dataDir, old: { binaries: start.binaries, dir: join(root, "old") }, next, inventory, toUnversion, locks };
}

async function databasesToUnversion({ binDir, version }: Binaries, { databases }: Inventory) {
  const versioned = databases.filter(({ has_column_versions }) => has_column_versions);
  if (versioned.length === 0 || (await readFile(join(binDir, "postgres"))).includes("pg_attver")) return [];
  const storing = versioned.find(({ stores_versioned_rows }) => stores_versioned_rows);
  if (storing === undefined) return versioned.map(({ name }) => name);
  throw new Failure(
    "target_release_too_old",
    `database ${JSON.stringify(storing.name)} stores composite values with column versions, which PostgreSQL ` +
      `${version} does not support`,
    { hint: "install its latest minor release" },
  );
}

/** @param isLive the primary is running, and this is a rehearsal. */
export async function buildBundle(build: Build, isLive: boolean, signal: AbortSignal) {
  const { dataDir, old, next, inventory } = build;
  const { work, bundle } = scratchPaths(dataDir);
  const relations = new Set(inventory.databases.flatMap((database) => database.relations));
  const control = await readControlData(dataDir);
  await copyCatalogs({ from: dataDir, to: old.dir, major: old.binaries.major, relations, isLive, signal });
  await configureTemporary(old, inventory.settings);
  if (isLive) {
    const size = BigInt(control.walSegmentBytes);
    const segment = {
      timeline: control.checkpointTimeline,
      number: (control.checkpointLsn + LIVE_MARGIN_BYTES) / size,
    };
    await resetWal(old, ["-f", "-l", segmentName(segment, size)], signal);
  }
  for (const database of build.toUnversion)
    await runWithoutServer(old, { database, sql: REMOVE_COLUMN_VERSIONS }, signal);
  // pg_upgrade can log in only as this role. The node's own catalogs are not changed.
  const setLogin = async (cluster: Installation, attribute: "login" | "nologin") => {
    const sql = `alter role ${escapeIdentifier(inventory.installUser)} ${attribute}`;
    if (!inventory.installUserCanLogIn) await runWithoutServer(cluster, { sql }, signal);
  };
  await setLogin(old, "login");
  const warnings = await runPgUpgrade(
    { old, next, installUser: inventory.installUser, socketDir: socketDirFor(work) },
    signal,
  );
  await setLogin(next, "nologin");
  if (inventory.settingsOfAllRoles !== null)
    await runWithoutServer(next, { sql: restoreSettingsOfAllRoles(inventory.settingsOfAllRoles) }, signal);
  const primarySettings = { ...control.primarySettings, ...build.locks.settings };
  const wal = await continueHistory(next, dataDir, { ...control, primarySettings }, signal);
  const checkpoint = isLive ? null : describeCheckpoint(control);
  await writeBundle(bundle, next.dir, { checkpoint, ...(await listResult(build, relations, signal)) }, signal);
  return { wal, warnings: [...warnings, ...build.locks.warnings] };
}

/** The relations that pg_upgrade has transferred are those whose file both directories share. */
async function listResult(
  { old, next }: Build,
  emptied: ReadonlySet<string>,
  signal: AbortSignal,
): Promise<Omit<BundleManifest, "checkpoint">> {
  const oldPaths = new Map<bigint, string>();
  const isMainFile = (path: string) => parseRelationFile(path).relation === path;
  await forEachFile((await listTree(old.dir, old.binaries.major)).files.filter(isMainFile), signal, async (path) => {
    const { ino } = await stat(join(old.dir, path), { bigint: true });
    oldPaths.set(ino, path);
  });
  const { directories, files } = await listTree(next.dir, next.binaries.major);
  const [sizes, sources] = [new Map<string, number>(), new Map<string, string>()];
  await forEachFile(files, signal, async (path) => {
    const { ino, size } = await stat(join(next.dir, path), { bigint: true });
    const source = oldPaths.get(ino);
    sizes.set(path, Number(size));
    if (source === undefined) return;
    if (emptied.has(source) && size > 0n) throw new Error(`relation ${source} was written to during pg_upgrade`);
    sources.set(path, source);
  });
  // A file system that reports other inode numbers for each link would otherwise yield empty tables.
  if (sources.size === 0) throw new Error("could not identify the files that pg_upgrade has linked");
  const isShipped = (path: string) => path.endsWith("_init") || !sources.has(parseRelationFile(path).relation);
  // A standby has only the init fork of an unlogged relation, from which the end of recovery creates it again.
  const logged = [...sources].filter(([path]) => !sizes.has(`${path}_init`));
  return {
    directories,
    files: [...sizes].filter(([path]) => isShipped(path)),
    links: logged.map(([path, source]) => [source, path]),
  };
}
