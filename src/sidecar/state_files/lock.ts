import { createHash, randomBytes } from "node:crypto";
import { access, constants, link, mkdir, readFile, rename, rm, stat, unlink, writeFile } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { withHint } from "../../core/failure.js";
import { readIfExists } from "../../platform/exists.js";

const LOCK_FILE_NAME = "quorate.lock";
/** Limits both the retries caused by concurrent lockers and the length of a chain of dead heirs. */
const ROUNDS_MAX = 20;

export interface Lock {
  readonly path: string;
  /** Releases the lock. The lock of a killed process is recognized as stale. */
  release(): Promise<void>;
}

export type LockResult =
  | { readonly kind: "locked"; readonly lock: Lock }
  /** `message` states the problem and a hint. */
  | { readonly kind: "refused"; readonly ownerPid: number | null; readonly message: string };

/** Identifies a process, so that a later one with the same PID does not match. */
interface Owner {
  readonly pid: number;
  /** Process start time in clock ticks since boot. Null without /proc. */
  readonly startTicks: string | null;
  /** PIDs and start times are unique only within one boot. */
  readonly bootId: string | null;
  readonly token: string;
}

/**
 * A lock file whose content was lost in a power failure. A running owner's file is always complete, so this owner is
 * dead.
 */
interface TornOwner {
  readonly pid: null;
  readonly token: string;
}

/**
 * Locks the directory, so that two sidecars never manage the promises of one node. The lock file is written under
 * another name and hard-linked into place: it is never visible half written, and exactly one of two concurrent
 * processes succeeds. After `kill -9` the file remains and identifies a dead process. Limitation: a sidecar in another
 * container on the same volume is not detected, because its processes are not visible.
 */
export async function lockDirectory(directory: string): Promise<LockResult> {
  await mkdir(directory, { recursive: true, mode: 0o700 });
  return lockAt(directory, join(directory, LOCK_FILE_NAME));
}

/** Whether a running sidecar holds the lock. */
export async function isLocked(directory: string): Promise<boolean> {
  const owner = await readOwner(join(directory, LOCK_FILE_NAME));
  return typeof owner === "object" && owner.pid !== null && (await isAlive(owner));
}

/**
 * Locks a data directory outside the node's own directory, which another node could also be configured to use. The lock
 * file is next to it, because a clone replaces the whole directory. If the parent is not writable, no clone is possible
 * either, and the lock file is inside.
 */
export async function lockData(dataDir: string): Promise<LockResult> {
  const siblingPath = `${dataDir}.${LOCK_FILE_NAME}`;
  const mayWrite = await access(dirname(dataDir), constants.W_OK).then(
    () => true,
    () => false,
  );
  if (mayWrite) return lockAt(dataDir, siblingPath);
  const holdsData = await stat(join(dataDir, "PG_VERSION")).then(
    () => true,
    () => false,
  );
  if (holdsData) return lockAt(dataDir, join(dataDir, LOCK_FILE_NAME));
  const message = withHint(
    `could not create data directory ${dataDir}: its parent ${dirname(dataDir)} is missing or not writable`,
    "create that directory and make the sidecar's user its owner; new data is first written next to the data " +
      "directory",
  );
  return { kind: "refused", ownerPid: null, message };
}

async function lockAt(directory: string, path: string): Promise<LockResult> {
  const token = randomBytes(12).toString("hex");
  const self: Owner = { pid: process.pid, startTicks: await startTicksOf(process.pid), bootId: await bootId(), token };
  const draft = `${path}.${token}`;
  await writeFile(draft, `${JSON.stringify(self)}\n`, { mode: 0o600, flush: true });
  try {
    for (let round = 0; round < ROUNDS_MAX; round++) {
      const outcome = await tryTake(path, draft);
      if (outcome === "again") continue;
      if (outcome === "taken") return { kind: "locked", lock: { path, release: () => release(path, token) } };
      return refusedBy(directory, path, outcome);
    }
    const message = withHint(
      `could not acquire lock file ${path}: other sidecars keep acquiring and releasing it`,
      "stop them and try again",
    );
    return { kind: "refused", ownerPid: null, message };
  } finally {
    await rm(draft, { force: true });
  }
}

function refusedBy(directory: string, path: string, owner: Owner | "unreadable"): LockResult {
  if (owner === "unreadable") {
    const message = withHint(
      `lock file ${path} is not a valid Quorate lock file`,
      `make sure that no sidecar is running on ${directory}, then remove the file`,
    );
    return { kind: "refused", ownerPid: null, message };
  }
  const message = withHint(
    `directory ${directory} is in use by another sidecar (PID ${owner.pid})`,
    "stop that sidecar, or correct data_dir or --node",
  );
  return { kind: "refused", ownerPid: owner.pid, message };
}

/**
 * Makes one attempt. A stale lock is inherited rather than removed: a process links its draft to the dead owner's heir
 * file, which only one process can do, and then replaces the lock. Two processes that find the same dead owner
 * therefore never both succeed. An heir that dies before replacing the lock is inherited from in the same way.
 */
async function tryTake(path: string, draft: string): Promise<"taken" | "again" | "unreadable" | Owner> {
  if (await tryLink(draft, path)) return "taken";
  const dead: (Owner | TornOwner)[] = [];
  for (let currentPath = path; dead.length < ROUNDS_MAX;) {
    const owner = await readOwner(currentPath);
    if (owner === "gone") return "again";
    if (owner === "unreadable") return owner;
    if (owner.pid !== null && (await isAlive(owner))) return owner;
    dead.push(owner);
    currentPath = heirPath(path, owner);
    if (!(await tryLink(draft, currentPath))) continue;
    // Since the lock was read, another process may have inherited it and removed the heir files.
    if (!(await isChain(path, dead))) {
      await rm(currentPath, { force: true });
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

/** Whether the lock file still identifies the first dead owner, and each owner's heir file the next one. */
async function isChain(path: string, dead: readonly (Owner | TornOwner)[]): Promise<boolean> {
  let currentPath = path;
  for (const expected of dead) {
    const owner = await readOwner(currentPath);
    if (typeof owner === "string" || owner.token !== expected.token) return false;
    currentPath = heirPath(path, expected);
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
  const text = await readIfExists(path);
  if (text === null) return "gone";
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

/** Whether the text is the remainder of an unsynced lock file: empty, zeros or a prefix. */
function isTorn(text: string): boolean {
  const start = '{"pid":';
  const written = text.split("\0", 1)[0] ?? "";
  return start.startsWith(written) || written.startsWith(start);
}

/** Whether the process that wrote the lock file is still running. True if in doubt. */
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

/** Returns null without /proc, or if the process does not exist or is a zombie, which has no open files. */
async function startTicksOf(pid: number): Promise<string | null> {
  const text = await readFile(`/proc/${pid}/stat`, "utf8").catch(() => null);
  if (text === null) return null;
  // The command name in parentheses can contain any character, so count the fields after it.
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
