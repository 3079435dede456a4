import { createHash, randomBytes } from "node:crypto";
import { access, constants, link, mkdir, readFile, rename, rm, stat, unlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";

const LOCK_FILE_NAME = "quorate.lock";
/**
 * How many tries other processes may spoil by taking or releasing the lock, and how many dead heirs may follow one
 * another.
 */
const ROUNDS_MAX = 20;

export interface Lock {
  readonly path: string;
  /** Releases the lock. A killed process need not: its lock is recognised as dead. */
  release(): Promise<void>;
}

export type LockResult =
  | { readonly kind: "locked"; readonly lock: Lock }
  /** What is wrong; what to do. */
  | { readonly kind: "refused"; readonly ownerPid: number | null; readonly message: string };

/** Identifies a process, so that a later one with the same pid does not match. */
interface Owner {
  readonly pid: number;
  /** Clock ticks from boot to the start of the process; null where /proc does not exist. */
  readonly startTicks: string | null;
  /** Pids and ticks begin anew with each boot. */
  readonly bootId: string | null;
  readonly token: string;
}

/** A lock whose content was lost in a power failure. A running owner never shows one, so its owner is dead. */
interface TornOwner {
  readonly pid: null;
  readonly token: string;
}

/**
 * Takes the directory for this process alone, so that two sidecars never keep one node's promises. The lock file is
 * written under another name and linked into place: it is never seen half written, and of two processes that try at
 * once one wins. It outlives a `kill -9`, but then names a dead process. Limit: a sidecar in another container on the
 * same volume is not noticed, because its processes are invisible from here.
 */
export async function lockDirectory(directory: string): Promise<LockResult> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  return lockAt(directory, join(directory, LOCK_FILE_NAME));
}

/** Whether a sidecar holds the directory now. */
export async function isLocked(directory: string): Promise<boolean> {
  const owner = await readOwner(join(directory, LOCK_FILE_NAME));
  return typeof owner === "object" && owner.pid !== null && (await isAlive(owner));
}

/**
 * Takes a data directory that lies outside the node's own folder, where another node could name it too. The lock lies
 * beside it, since a clone replaces the whole directory. Where the sidecar may not write there, no clone can either, and
 * the lock lies inside.
 */
export async function lockData(dataDir: string): Promise<LockResult> {
  const beside = `${dataDir}.${LOCK_FILE_NAME}`;
  const mayWrite = await access(dirname(dataDir), constants.W_OK).then(
    () => true,
    () => false,
  );
  if (mayWrite) return lockAt(dataDir, beside);
  const holdsData = await stat(join(dataDir, "PG_VERSION")).then(
    () => true,
    () => false,
  );
  if (holdsData) return lockAt(dataDir, join(dataDir, LOCK_FILE_NAME));
  const message = `${dirname(dataDir)} is missing, or the sidecar may not write there: Postgres' data is made beside ${dataDir} first; give the sidecar's user that folder`;
  return { kind: "refused", ownerPid: null, message };
}

async function lockAt(directory: string, path: string): Promise<LockResult> {
  const token = randomBytes(12).toString("hex");
  const mine: Owner = { pid: process.pid, startTicks: await startTicksOf(process.pid), bootId: await bootId(), token };
  const draft = `${path}.${token}`;
  await writeFile(draft, `${JSON.stringify(mine)}\n`, { mode: 0o600, flush: true });
  try {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const outcome = await tryTake(path, draft);
      if (outcome === "again") continue;
      if (outcome === "taken") return { kind: "locked", lock: { path, release: () => release(path, token) } };
      return refusedBy(directory, path, outcome);
    }
    const message = `${path} is taken and released by other sidecars all the time; stop them and try again`;
    return { kind: "refused", ownerPid: null, message };
  } finally {
    await rm(draft, { force: true });
  }
}

function refusedBy(directory: string, path: string, owner: Owner | "unreadable"): LockResult {
  if (owner === "unreadable") {
    const message = `${path} is not a lock of Quorate's; make sure that no sidecar runs on ${directory}, then remove it`;
    return { kind: "refused", ownerPid: null, message };
  }
  const message = `${directory} is in use by a sidecar with pid ${owner.pid}; stop that one first, or correct data_dir or --node`;
  return { kind: "refused", ownerPid: owner.pid, message };
}

/**
 * One try. The lock of a dead owner is not removed but inherited: a process links its draft to the heir file of the
 * dead owner, which only one can, and then replaces the lock. So two processes that find the same dead owner never both
 * win. An heir that dies before it has replaced the lock is inherited from in the same way.
 */
async function tryTake(path: string, draft: string): Promise<"taken" | "again" | "unreadable" | Owner> {
  if (await tryLink(draft, path)) return "taken";
  const dead: (Owner | TornOwner)[] = [];
  for (let place = path; dead.length < ROUNDS_MAX; ) {
    const owner = await readOwner(place);
    if (owner === "gone") return "again";
    if (owner === "unreadable") return owner;
    if (owner.pid !== null && (await isAlive(owner))) return owner;
    dead.push(owner);
    place = heirPath(path, owner);
    if (!(await tryLink(draft, place))) continue;
    // Since this process looked, another one may have inherited the lock and removed the heir files.
    if (!(await isChain(path, dead))) {
      await rm(place, { force: true });
      return "again";
    }
    await rename(draft, path);
    for (const owner of dead) await rm(heirPath(path, owner), { force: true });
    return "taken";
  }
  return "again";
}

function heirPath(path: string, dead: Owner | TornOwner): string {
  return `${path}.${dead.token}.heir`;
}

/** Whether the lock still names the first dead owner, and the heir file of each the next one. */
async function isChain(path: string, dead: readonly (Owner | TornOwner)[]): Promise<boolean> {
  let place = path;
  for (const expected of dead) {
    const owner = await readOwner(place);
    if (typeof owner === "string" || owner.token !== expected.token) return false;
    place = heirPath(path, expected);
  }
  return true;
}

async function tryLink(draft: string, path: string): Promise<boolean> {
  try {
    await link(draft, path);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EEXIST") return false;
    throw error;
  }
}

async function release(path: string, token: string): Promise<void> {
  const owner = await readOwner(path);
  if (typeof owner === "object" && owner.token === token) await unlink(path);
}

async function readOwner(path: string): Promise<Owner | TornOwner | "gone" | "unreadable"> {
  let text: string;
  try {
    text = await readFile(path, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return "gone";
    throw error;
  }
  try {
    const value = JSON.parse(text) as Partial<Owner>;
    if (!Number.isInteger(value.pid) || typeof value.token !== "string") return "unreadable";
    return {
      pid: value.pid as number,
      startTicks: value.startTicks ?? null,
      bootId: value.bootId ?? null,
      token: value.token,
    };
  } catch {
    if (!isTorn(text)) return "unreadable";
    // All processes must derive the same heir file, and a torn heir file must lead to a different one.
    return { pid: null, token: createHash("sha256").update(basename(path)).digest("hex").slice(0, 24) };
  }
}

/** Whether the text is what remains of a lock that was not synced: nothing, zeros, or its beginning. */
function isTorn(text: string): boolean {
  const start = '{"pid":';
  const written = text.split("\0", 1)[0] ?? "";
  return start.startsWith(written) || written.startsWith(start);
}

/** Whether the very process that wrote the lock still lives; in doubt yes. */
async function isAlive(owner: Owner): Promise<boolean> {
  const boot = await bootId();
  if (owner.bootId !== null && boot !== null && owner.bootId !== boot) return false;
  const ticks = await startTicksOf(owner.pid);
  if (owner.startTicks !== null && (await hasProc())) return ticks === owner.startTicks;
  try {
    process.kill(owner.pid, 0);
    return true;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== "ESRCH";
  }
}

async function hasProc(): Promise<boolean> {
  return stat("/proc/self/stat").then(
    () => true,
    () => false,
  );
}

/** Null without /proc, if there is no such process, or if it is a zombie, which holds no file any more. */
async function startTicksOf(pid: number): Promise<string | null> {
  const text = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => null);
  if (text === null) return null;
  // The name in parentheses may contain anything: the fields are counted after its end.
  const fields = text.slice(text.lastIndexOf(")") + 2).split(" ");
  const state = fields[0];
  return state === "Z" || state === "X" ? null : (fields[19] ?? null);
}

async function bootId(): Promise<string | null> {
  return readFile("/proc/sys/kernel/random/boot_id", "utf8").then(
    (text) => text.trim(),
    () => null,
  );
}
