/**
 * Repairs permissions that were widened from outside. With `fsGroup`, Kubernetes makes every file of a volume
 * group-writable at each mount, after which PostgreSQL rejects its data directory, TLS key and password files.
 */
import { constants } from "node:fs";
import { open, readdir, stat } from "node:fs/promises";
import { join } from "node:path";
import { hasCode } from "../../platform/errors.js";

/** PostgreSQL accepts the modes 0700 and 0750 for its data directory. */
const REJECTED_BY_POSTGRES = 0o027;
const GROUP_WRITE = 0o020;
const OWNER_BITS = 0o700;
const STATE_DIR_MODE = 0o711;

type Warn = (text: string) => void;

/**
 * Makes the data directory private if PostgreSQL would reject its mode. Keys and password files are at its top level,
 * so the subdirectories, which may hold millions of files, are not visited.
 */
export async function repairDataDirMode(dataDir: string, warn?: Warn): Promise<void> {
  await repair({ directory: dataDir, rejected: REJECTED_BY_POSTGRES, mode: OWNER_BITS, recursive: false }, warn);
}

/** Makes everything in the state directory private if that directory has become group-writable. */
export async function repairStateDirMode(stateDir: string, warn?: Warn): Promise<void> {
  await repair({ directory: stateDir, rejected: GROUP_WRITE, mode: STATE_DIR_MODE, recursive: true }, warn);
}

interface Repair {
  readonly directory: string;
  /** The permission bits that cause a repair. */
  readonly rejected: number;
  readonly mode: number;
  readonly recursive: boolean;
}

/** Leaves another user's directory unchanged. The directory is changed last, so an interrupted repair is repeated. */
async function repair({ directory, rejected, mode, recursive }: Repair, warn?: Warn): Promise<void> {
  const info = await stat(directory).catch(nullIfMissing);
  if (info === null || info.uid !== process.geteuid?.() || (info.mode & rejected) === 0) return;
  await makeEntriesPrivate(directory, recursive);
  const handle = await open(directory, constants.O_RDONLY | constants.O_DIRECTORY);
  await handle.chmod(mode).finally(() => handle.close());
  const octal = (bits: number) => (bits & 0o7777).toString(8).padStart(4, "0");
  warn?.(`changed the mode of ${directory} from ${octal(info.mode)} to ${octal(mode)}, and made its files private`);
}

async function makeEntriesPrivate(directory: string, recursive: boolean): Promise<void> {
  for (const entry of await readdir(directory, { withFileTypes: true })) {
    if (!entry.isFile() && !entry.isDirectory()) continue;
    const path = join(directory, entry.name);
    if ((await makePrivate(path)) && recursive && entry.isDirectory()) await makeEntriesPrivate(path, true);
  }
}

/** Returns false if the file belongs to another user, as lost+found does, or no longer exists. */
async function makePrivate(path: string): Promise<boolean> {
  const handle = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK).catch((error) =>
    hasCode(error, "EACCES") ? null : nullIfMissing(error),
  );
  if (handle === null) return false;
  try {
    const { uid, mode } = await handle.stat();
    if (uid !== process.geteuid?.()) return false;
    await handle.chmod(mode & OWNER_BITS);
    return true;
  } finally {
    await handle.close();
  }
}

function nullIfMissing(error: unknown): null {
  if (hasCode(error, "ENOENT")) return null;
  throw error;
}
