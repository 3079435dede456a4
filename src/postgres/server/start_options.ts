import { chmod, mkdir, stat } from "node:fs/promises";
import { join, resolve } from "node:path";
import { closedDirectory, giveTo, type OsUser } from "../../platform/os_user.js";
import type { Binaries } from "../programs/binaries.js";
import { socketDirFor } from "../session/socket_dir.js";
import type { HbaOptions } from "./doors.js";

export interface SafeStartOptions {
  readonly binaries: Binaries;
  readonly user: OsUser;
  readonly dataDir: string;
  /** Holds the hba file, Postgres' log and the socket directory. */
  readonly stateDir: string;
  readonly port: number;
  readonly listenAddresses: readonly string[];
  readonly hba: Omit<HbaOptions, "door">;
  readonly userSettings?: Readonly<Record<string, string>>;
  /** What Postgres takes of the directory's own postgresql.conf; by default the file is included as it is. */
  readonly ownLines?: readonly string[];
  /** Only for the first start after a rewind: the settings by which Postgres streams until it is consistent. */
  readonly receive?: Readonly<Record<string, string>>;
  /** Never empty. By default no follower satisfies them. */
  readonly synchronousStandbyNames?: string;
  /** The WAL that a slot may hold back for an absent follower, in kB; 4 GB by default. */
  readonly slotWalKeepKb?: number;
  readonly fast?: boolean;
  /** 60 s by default: replay after a crash can take long. */
  readonly deadlineMs?: number;
}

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
