/**
 * Decides where the tablespaces and the WAL of a clone go: docs/development/postgres.md#tablespaces-and-wal-directories. Runs as Postgres' user, when the
 * source has named its tablespaces and has not sent the first byte.
 *
 * A directory outside of the data directory may be a mount point, and its parent may be closed to Postgres. So the clone
 * grows in a folder inside of that directory, and the swap exchanges the contents (`part_exchange.ts`).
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

/** A tablespace as the source names it. */
export interface SentTablespace {
  readonly oid: string;
  readonly path: string;
}

export interface PlacesWanted {
  readonly cloneDir: string;
  /** The clone's own directory for tablespaces, beside the data. */
  readonly tablespacesDir: string;
  /** The data directory that the clone replaces; null: none. */
  readonly replaces: string | null;
  /** The parts of that data directory that lie outside of it. */
  readonly parts: readonly OutsidePart[];
}

export interface ClonePlace {
  readonly link: string;
  /** Where the link leads. */
  readonly path: string;
  /** Where the clone writes. */
  readonly root: string;
}

/**
 * Makes the links of the clone, and the folders that it writes to. A link is there before its folder: whoever removes a
 * clone finds the folder by the link.
 */
export function makePlaces(wanted: PlacesWanted, tablespaces: readonly SentTablespace[]): readonly ClonePlace[] {
  const busy = tablespacesOfOthers(wanted.replaces);
  const wal = wanted.parts.find(({ link }) => link === WAL_LINK);
  const found = tablespaces.map((tablespace) => placeOf(wanted, tablespace, busy));
  // All of them at once: the next try may be minutes away.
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
 * A tablespace stays where this node has it, else it goes to the source's path. Two nodes must not write into one
 * directory: where another Postgres of this machine has it, and where an earlier clone made one, the clone gets a
 * directory of its own beside the data.
 */
function placeOf(
  wanted: PlacesWanted,
  { oid, path }: SentTablespace,
  busy: ReadonlySet<string>,
): ClonePlace | { readonly refused: string } {
  const link = tablespaceLink(oid);
  // The tablespace lies inside the data directory of the source, in the place of a link.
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
  return { refused: `the source has a tablespace in ${path}, and here ${obstacle}` };
}

function staged({ tablespacesDir }: PlacesWanted, link: string, path: string): ClonePlace {
  return { link, path, root: join(path, stagedName(tablespacesDir)) };
}

function isInside(path: string, directory: string | null): boolean {
  return directory !== null && `${path}/`.startsWith(`${directory}/`);
}

/** Why a directory that this node has not used yet cannot take a tablespace; null: it can. Makes it in its parent. */
function obstacleAt(path: string): string | null {
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    if (!hasCode(error, "EEXIST"))
      return `it cannot be made: mount its disk, or run \`sudo install -d -m 700 -o ${userName()} ${shellWord(path)}\``;
  }
  try {
    accessSync(path, constants.R_OK | constants.W_OK | constants.X_OK);
  } catch {
    return `Postgres' user cannot write there: mount its disk, or run \`sudo chown ${userName()} ${shellWord(path)}\``;
  }
  const names = readdirSync(path);
  const held = names.filter(holdsTablespace);
  if (held.length > 0)
    return `that directory holds a tablespace already, of another node or of data that this node had before: once you are sure that no Postgres uses it, set it aside by \`${setAside(path, held)}\``;
  if (names.some(isStaged)) return "another clone writes into that directory: give each node a directory of its own";
  return null;
}

/** A file that has no data directory may still be the only copy of its rows. So a person moves it, and nothing is deleted. */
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
