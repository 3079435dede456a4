import { chmod, mkdir, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { closedDirectory, giveTo, type OsUser } from "../../platform/os_user.js";
import { socketDirFor } from "../session/socket_dir.js";

export interface Places {
  readonly socketDir: string;
  readonly hbaFile: string;
  readonly logFile: string;
}

/** The files of the sidecar that a Postgres of this state directory is started with. */
export function placesOf(stateDir: string): Places {
  const ours = join(resolve(stateDir), "postgres");
  return { socketDir: socketDirFor(stateDir), hbaFile: join(ours, "pg_hba.conf"), logFile: join(ours, "postgres.log") };
}

/** Makes the folder for the files of a Postgres, below the state directory. It belongs to Postgres' user. */
export async function makeFolder(directory: string, user: OsUser): Promise<string> {
  const stateDir = resolve(directory);
  await mkdir(stateDir, { recursive: true, mode: 0o711 });
  // Postgres' user has to pass through this directory. The sidecar's own files in it have mode 0600.
  if ((await closedDirectory(user, stateDir)) === stateDir)
    await chmod(stateDir, ((await stat(stateDir)).mode & 0o777) | 0o111);
  const closed = await closedDirectory(user, stateDir);
  if (closed !== null)
    throw new Error(`user ${user.name} may not enter ${closed}; give it x permission there, or put data_dir elsewhere`);
  const folder = join(stateDir, "postgres");
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await giveTo(user, folder);
  return folder;
}
