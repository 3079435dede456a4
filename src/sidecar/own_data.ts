/**
 * Refuses directories of another program, and those that only look empty. All of it happens before the sidecar makes,
 * changes or ends anything: a Postgres that runs there may serve clients.
 */
import { existsSync, realpathSync } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { type Folders, type NodeConfig, postgresDirOf } from "../config/cluster_config.js";
import type { Durable } from "../core/state/durable.js";
import { hasCode } from "../platform/errors.js";
import type { OsUser } from "../platform/os_user.js";
import { swapMarkerPath } from "../postgres/clone/rejoin.js";
import { readControlData } from "../postgres/data_directory/control_data.js";
import { holdsDataOrNothing } from "../postgres/data_directory/data_dir.js";
import { STATE_FILE_NAME } from "../store/state_file.js";
import { StartRefused } from "./state.js";

const UNTOUCHED = "nothing was touched";

/**
 * Whether a new node may begin in this `data_dir`. A node that has a state file there has lived there before, and goes
 * on wherever that is.
 * @throws {StartRefused}
 */
export async function refuseOthersPlace(node: Folders & Pick<NodeConfig, "id">): Promise<void> {
  const { id, data_dir } = node;
  if (existsSync(join(data_dir, "state", STATE_FILE_NAME))) return;
  const postgres = [data_dir, ...above(data_dir)].find((folder) => existsSync(join(folder, "PG_VERSION")));
  if (postgres !== undefined)
    throw new StartRefused(
      `data_dir: ${data_dir} of ${id} ${postgres === data_dir ? "is" : `lies in ${postgres}, which is`} the data directory of a Postgres, and ${UNTOUCHED}; ` +
        `Quorate makes folders of its own in data_dir, so write ${ownPlace(postgres) ?? "an empty folder, such as /var/lib/quorate/CLUSTER/NODE"}; to adopt that Postgres, name its folder in postgres.data_dir instead`,
      "data_dir_in_pgdata",
    );
  const fstab = await readFile("/etc/fstab", "utf8").catch(() => "");
  const mountinfo = await readFile("/proc/self/mountinfo", "utf8").catch(() => null);
  for (const folder of new Set([data_dir, postgresDirOf(node)])) {
    const unmounted = missingMount(realPath(folder), fstab, mountinfo);
    if (unmounted === null) continue;
    throw new StartRefused(
      `data_dir: ${folder} of ${id} lies on ${unmounted}, which /etc/fstab names and which is not mounted, so the data of ${id} may be there; ` +
        `${UNTOUCHED}; mount it (mount ${unmounted}), and look at why it was not`,
    );
  }
}

/** The folders above, the nearest first. */
function above(path: string): string[] {
  const parent = dirname(path);
  return parent === path ? [] : [parent, ...above(parent)];
}

/** What to write in the place of the `pgdata` that a node of Quorate has made; null: it is none. */
function ownPlace(postgres: string): string | null {
  const folder = dirname(postgres);
  return basename(postgres) === "pgdata" && existsSync(join(folder, "state", STATE_FILE_NAME)) ? folder : null;
}

/** The path without links, as far as it exists. */
function realPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    const parent = dirname(path);
    return parent === path ? path : join(realPath(parent), basename(path));
  }
}

/**
 * The nearest mount point above `path` in fstab(5), if nothing is mounted there. Null: it is mounted, or there is none.
 * The empty folder below a lost mount looks like the disk of a new node.
 */
export function missingMount(path: string, fstab: string, mountinfo: string | null): string | null {
  if (mountinfo === null) return null;
  const mounted = new Set(mountinfo.split("\n").map((line) => unescaped(line.split(" ")[4] ?? "")));
  const wanted = fstab
    .split("\n")
    .filter((line) => !/^\s*(#|$)/.test(line))
    .map((line) => unescaped(line.trim().split(/\s+/)[1] ?? "").replace(/(?<=.)\/+$/, ""))
    .filter((point) => point.startsWith("/") && point !== "/" && (path === point || path.startsWith(`${point}/`)));
  const nearest = wanted.sort((a, b) => b.length - a.length)[0];
  return nearest === undefined || mounted.has(nearest) ? null : nearest;
}

/** Both files write a blank as \040. */
function unescaped(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));
}

export interface Ground {
  readonly durable: Durable;
  readonly dataDir: string;
  readonly user: Pick<OsUser, "name" | "uid">;
}

/**
 * Whether the data directory holds a Postgres that the state file does not show to be this node's. It may be the
 * only copy: until an operator adopts it, the sidecar looks at it, and never ends, starts or replaces it.
 * @throws {StartRefused} if it could not be adopted either
 */
export async function holdsOthersData({ durable, dataDir, user }: Ground): Promise<boolean> {
  const owner = await ownerOf(dataDir);
  if (owner !== null && owner !== user.uid)
    throw new StartRefused(
      `${dataDir} belongs to user id ${owner}, and the sidecar runs as ${user.name}; ${UNTOUCHED}. Postgres takes no data of another user: ` +
        "start the sidecar as its owner (User= in the unit, or QUORATE_OS_USER), or give it the whole directory by chown -R",
      "wrong_data_owner",
    );
  const present = (await holdsDataOrNothing(dataDir)) || existsSync(swapMarkerPath(dataDir));
  if (!present) return false;
  const { hadData, founding, joining, systemIdentifier } = durable;
  if (!hadData && founding === 0n && joining === 0n) {
    const fault = await readControlData(dataDir).then(
      () => (existsSync(swapMarkerPath(dataDir)) ? "a clone was about to replace it" : null),
      (error: Error) => error.message,
    );
    if (fault === null) return true;
    throw new StartRefused(
      `${dataDir} holds a Postgres that this node knows nothing of (its state file is new), and that cannot be adopted as it is: ${fault}; ${UNTOUCHED}. Bring back the state directory that belongs to it, or move the data aside`,
      "unknown_data",
    );
  }
  if (!hadData || systemIdentifier === null) return false;
  // Damaged control data is no proof of another system: Postgres, or a rewind, has the word on it.
  const found = await readControlData(dataDir).catch(() => null);
  if (found !== null && String(found.systemIdentifier) !== systemIdentifier)
    throw new StartRefused(
      `${dataDir} holds the Postgres with the system identifier ${found.systemIdentifier}, and the data of this node has ${systemIdentifier}; ${UNTOUCHED}. ` +
        "Bring the right data back, or move this aside",
    );
  return false;
}

/** Null: there is no such directory. */
async function ownerOf(path: string): Promise<number | null> {
  try {
    return (await stat(path)).uid;
  } catch (error) {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  }
}
