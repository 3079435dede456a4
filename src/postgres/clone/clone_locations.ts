/**
 * Chooses the locations of a clone's tablespaces and WAL: design/clones.md#tablespaces-and-wal-directories.
 * Runs as the PostgreSQL user, after the source has listed its tablespaces and before it sends any data.
 *
 * A directory outside the data directory may be a mount point whose parent PostgreSQL cannot access. The clone is
 * therefore written to a subdirectory, and the swap exchanges the contents (`part_exchange.ts`).
 */

import { access, constants, mkdir, readdir, symlink } from "node:fs/promises";
import { userInfo } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import { Failure, withHint } from "../../core/failure.js";
import { privileged } from "../../platform/deployment.js";
import { hasCode } from "../../platform/errors.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { type ExternalDir, isInside, tablespaceLink, WAL_LINK } from "../data_directory/external_dirs.js";
import { isTablespaceVersionDir } from "../data_directory/missing_disks.js";
import { directoryKeyAt, tablespacesOfOtherServers } from "../data_directory/other_postgres.js";
import { isTablespacesDir } from "../data_replacement/clone_marker.js";
import { isStaged, stagedName } from "../data_replacement/part_exchange.js";

/** A tablespace as listed by the source. */
export interface SourceTablespace {
  readonly oid: string;
  readonly path: string;
}

export interface CloneLayout {
  readonly cloneDir: string;
  /** The clone's private tablespace directory, next to the data directory. */
  readonly tablespacesDir: string;
  /** The data directory that the clone replaces, if any. */
  readonly replaces: string | null;
  /** The external directories of that data directory. */
  readonly parts: readonly ExternalDir[];
}

export interface CloneLocation {
  readonly link: string;
  /** The target of the link. */
  readonly path: string;
  /** The directory that the clone is written to. */
  readonly root: string;
}

/**
 * Creates the clone's links and the directories that it writes to. Each link is created before its directory, because
 * cleanup finds the directories through the links.
 * @param busy the result of `tablespacesOfOtherServers`.
 */
export async function createCloneLocations(
  layout: CloneLayout,
  tablespaces: readonly SourceTablespace[],
  busy: ReadonlySet<string>,
): Promise<readonly CloneLocation[]> {
  const wal = planWal(layout);
  const candidates = await Array.fromAsync(tablespaces, (tablespace) => chooseLocation(layout, tablespace, busy));
  // Report all problems at once, since the next attempt may be minutes away.
  const refused = candidates.flatMap((location) => ("refused" in location ? [location.refused] : []));
  if (refused.length > 0) throw new Failure("clone_refused", refused.join("; "));
  const locations = [...(wal === null ? [] : [wal]), ...candidates.filter((location) => "root" in location)];
  await mkdir(join(layout.cloneDir, "pg_tblspc"), { recursive: true, mode: 0o700 });
  for (const { link, path, root } of locations) {
    if (root !== join(layout.cloneDir, link)) await symlink(path, join(layout.cloneDir, link));
    await mkdir(root, { recursive: true, mode: 0o700 });
  }
  return locations;
}

/** Returns null unless the node's pg_wal is a link. */
export function planWal(layout: CloneLayout): CloneLocation | null {
  const wal = layout.parts.find(({ link }) => link === WAL_LINK);
  return wal === undefined ? null : stagedLocation(layout, WAL_LINK, wal.path);
}

/** For a backup tool, which creates the link itself. */
export async function planTablespace(layout: CloneLayout, tablespace: SourceTablespace): Promise<CloneLocation> {
  const location = await chooseLocation(layout, tablespace, await tablespacesOfOtherServers(layout.replaces));
  if ("refused" in location) throw new Failure("clone_refused", location.refused);
  return location;
}

/**
 * A tablespace keeps its local path, or otherwise takes the source's. Two nodes must not share a directory, so the
 * clone uses a private directory next to the data if another local server uses the path, or if an earlier clone
 * generated it.
 */
async function chooseLocation(
  layout: CloneLayout,
  { oid, path }: SourceTablespace,
  busy: ReadonlySet<string>,
): Promise<CloneLocation | { readonly refused: string }> {
  const link = tablespaceLink(oid);
  // An in-place tablespace: the source has a directory in pg_tblspc instead of a link.
  if (path === link) return { link, path, root: join(layout.cloneDir, link) };
  const isBusy = async (directory: string) => busy.has((await directoryKeyAt(directory)) ?? "");
  const localPath = layout.parts.find((part) => part.link === link)?.path;
  const wasPrivate = localPath !== undefined && isTablespacesDir(dirname(localPath));
  if (localPath !== undefined && !wasPrivate && !isInside(localPath, layout.replaces) && !(await isBusy(localPath)))
    return stagedLocation(layout, link, localPath);
  const privatePath = join(layout.tablespacesDir, oid);
  const privateLocation: CloneLocation = { link, path: privatePath, root: privatePath };
  if (!isAbsolute(path) || isTablespacesDir(dirname(path)) || isInside(path, layout.replaces) || (await isBusy(path)))
    return privateLocation;
  const blocker = await prepareTablespaceDir(path);
  if (blocker === null) return stagedLocation(layout, link, path);
  if (wasPrivate) return privateLocation;
  return { refused: `the source has a tablespace in ${path}, but on this node ${blocker}` };
}

function stagedLocation({ tablespacesDir }: CloneLayout, link: string, path: string): CloneLocation {
  return { link, path, root: join(path, stagedName(tablespacesDir)) };
}

/**
 * Returns why a directory that this node has not used before cannot hold a tablespace, or null if it can. Creates the
 * directory if its parent exists.
 */
async function prepareTablespaceDir(path: string): Promise<string | null> {
  try {
    await mkdir(path, { mode: 0o700 });
  } catch (error) {
    if (!hasCode(error, "EEXIST"))
      return withHint(
        "the directory could not be created",
        `mount its disk, or run \`${privileged(`install -d -m 700 -o ${userName()} ${shellQuote(path)}`)}\``,
        "open",
      );
  }
  try {
    await access(path, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch {
    return withHint(
      "the PostgreSQL user cannot write to the directory",
      `mount its disk, or run \`${privileged(`chown ${userName()} ${shellQuote(path)}`)}\``,
      "open",
    );
  }
  const names = await readdir(path);
  const existing = names.filter(isTablespaceVersionDir);
  if (existing.length > 0)
    return withHint(
      "the directory already contains a tablespace, from another node or from this node's earlier data",
      `make sure that no PostgreSQL server uses it, then run \`${renameCommand(path, existing)}\``,
      "open",
    );
  if (names.some(isStaged))
    return withHint("another clone is writing to the directory", "give each node its own directory", "open");
  return null;
}

/**
 * Orphaned tablespace files may still be the only copy of their rows, so the operator renames them and nothing is
 * deleted.
 */
function renameCommand(path: string, existing: readonly string[]): string {
  return existing
    .map((name) => privileged(`mv ${shellQuote(join(path, name))} ${shellQuote(join(path, `kept.${name}`))}`))
    .join(" && ");
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.geteuid?.());
  }
}
