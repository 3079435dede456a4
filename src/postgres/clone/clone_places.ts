/**
 * Chooses the locations of a clone's tablespaces and WAL: docs/development/postgres.md#tablespaces-and-wal-directories.
 * Runs as the PostgreSQL user, after the source has listed its tablespaces and before it sends any data.
 *
 * A directory outside the data directory may be a mount point whose parent PostgreSQL cannot access. The clone is
 * therefore written to a subdirectory, and the swap exchanges the contents (`part_exchange.ts`).
 */
import { accessSync, constants, mkdirSync, readdirSync, symlinkSync } from "node:fs";
import { userInfo } from "node:os";
import { dirname, isAbsolute, join } from "node:path";
import { hasCode } from "../../platform/errors.js";
import { shellWord } from "../../platform/shell_word.js";
import { holdsTablespace } from "../data_directory/missing_disks.js";
import { keyAt, tablespacesOfOthers } from "../data_directory/other_postgres.js";
import { type OutsidePart, tablespaceLink, WAL_LINK } from "../data_directory/outside_parts.js";
import { isTablespacesDir } from "./clone_marker.js";
import { CloneRefused } from "./clone_refused.js";
import { isStaged, stagedName } from "./part_exchange.js";

/** A tablespace as listed by the source. */
export interface SentTablespace {
  readonly oid: string;
  readonly path: string;
}

export interface PlacesWanted {
  readonly cloneDir: string;
  /** The clone's private tablespace directory, next to the data directory. */
  readonly tablespacesDir: string;
  /** The data directory that the clone replaces, if any. */
  readonly replaces: string | null;
  /** The external directories of that data directory. */
  readonly parts: readonly OutsidePart[];
}

export interface ClonePlace {
  readonly link: string;
  /** The target of the link. */
  readonly path: string;
  /** The directory that the clone is written to. */
  readonly root: string;
}

/**
 * Creates the clone's links and the directories that it writes to. Each link is created before its directory, because
 * cleanup finds the directories through the links.
 */
export function makePlaces(wanted: PlacesWanted, tablespaces: readonly SentTablespace[]): readonly ClonePlace[] {
  const busy = tablespacesOfOthers(wanted.replaces);
  const wal = wanted.parts.find(({ link }) => link === WAL_LINK);
  const found = tablespaces.map((tablespace) => placeOf(wanted, tablespace, busy));
  // Report all problems at once, since the next attempt may be minutes away.
  const refused = found.flatMap((place) => ("refused" in place ? [place.refused] : []));
  if (refused.length > 0) throw new CloneRefused(refused.join("; "));
  const places = [
    ...(wal === undefined ? [] : [staged(wanted, WAL_LINK, wal.path)]),
    ...found.filter((place) => "root" in place),
  ];
  mkdirSync(join(wanted.cloneDir, "pg_tblspc"), { recursive: true, mode: 0o700 });
  for (const { link, path, root } of places) {
    if (root !== join(wanted.cloneDir, link)) symlinkSync(path, join(wanted.cloneDir, link));
    mkdirSync(root, { recursive: true, mode: 0o700 });
  }
  return places;
}

/**
 * A tablespace keeps its local path, or otherwise takes the source's. Two nodes must not share a directory, so the
 * clone uses a private directory next to the data if another local server uses the path, or if an earlier clone
 * generated it.
 */
function placeOf(
  wanted: PlacesWanted,
  { oid, path }: SentTablespace,
  busy: ReadonlySet<string>,
): ClonePlace | { readonly refused: string } {
  const link = tablespaceLink(oid);
  // An in-place tablespace: the source has a directory in pg_tblspc instead of a link.
  if (path === link) return { link, path, root: join(wanted.cloneDir, link) };
  const isBusy = (directory: string) => busy.has(keyAt(directory) ?? "");
  const own = wanted.parts.find((part) => part.link === link)?.path;
  const wasOwn = own !== undefined && isTablespacesDir(dirname(own));
  if (own !== undefined && !wasOwn && !isInside(own, wanted.replaces) && !isBusy(own)) return staged(wanted, link, own);
  const beside = join(wanted.tablespacesDir, oid);
  const apart: ClonePlace = { link, path: beside, root: beside };
  if (!isAbsolute(path) || isTablespacesDir(dirname(path)) || isInside(path, wanted.replaces) || isBusy(path))
    return apart;
  const obstacle = obstacleAt(path);
  if (obstacle === null) return staged(wanted, link, path);
  if (wasOwn) return apart;
  return { refused: `the source has a tablespace in ${path}, but on this node ${obstacle}` };
}

function staged({ tablespacesDir }: PlacesWanted, link: string, path: string): ClonePlace {
  return { link, path, root: join(path, stagedName(tablespacesDir)) };
}

function isInside(path: string, directory: string | null): boolean {
  return directory !== null && `${path}/`.startsWith(`${directory}/`);
}

/**
 * Returns why a directory that this node has not used before cannot hold a tablespace, or null if it can. Creates the
 * directory if its parent exists.
 */
function obstacleAt(path: string): string | null {
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    if (!hasCode(error, "EEXIST"))
      return (
        `the directory could not be created. Hint: mount its disk, or run \`sudo install -d -m 700 -o ` +
        `${userName()} ${shellWord(path)}\``
      );
  }
  try {
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch {
    return (
      `the PostgreSQL user cannot write to the directory. Hint: mount its disk, or run \`sudo chown ${userName()} ` +
      `${shellWord(path)}\``
    );
  }
  const names = readdirSync(path);
  const held = names.filter(holdsTablespace);
  if (held.length > 0)
    return (
      "the directory already contains a tablespace, from another node or from this node's earlier data. Hint: make " +
      `sure that no PostgreSQL server uses it, then run \`${setAside(path, held)}\``
    );
  if (names.some(isStaged)) return "another clone is writing to the directory. Hint: give each node its own directory";
  return null;
}

/**
 * Orphaned tablespace files may still be the only copy of their rows, so the operator renames them and nothing is
 * deleted.
 */
function setAside(path: string, held: readonly string[]): string {
  return held
    .map((name) => `sudo mv ${shellWord(join(path, name))} ${shellWord(join(path, `kept.${name}`))}`)
    .join(" && ");
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return String(process.geteuid?.());
  }
}
