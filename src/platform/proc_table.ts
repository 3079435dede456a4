/**
 * The processes of this machine, from /proc: which belong to a data directory, whether they run, and how to signal
 * them. A fence depends on a complete list, so a process that may belong to it and cannot be seen is an error, and
 * never ignored.
 */
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  readSync,
  realpathSync,
  type Stats,
  statSync,
} from "node:fs";
import { basename, join } from "node:path";
import { hasCode } from "./errors.js";
import { lookAs, type Owner } from "./look_as.js";
import { isShutOut } from "./mounts.js";

/** Identifies a process: a later one with the same number has other `startTicks`. */
export interface ProcessId {
  readonly pid: number;
  /** Field 22 of /proc/PID/stat, in clock ticks since the boot; null: there is no /proc. */
  readonly startTicks: string | null;
}

interface ProcStat {
  /** The program's name, which a process title does not change. */
  readonly name: string;
  readonly state: string;
  readonly parent: number;
  readonly session: number;
  readonly flags: number;
  readonly startTicks: string;
}

/*
 * Synchronous on purpose: no other event may come between a fence's list and its signals. /proc never waits for a disk,
 * and a scan of some hundred processes takes a few milliseconds.
 */
const PROC = "/proc";
/** A line of `stat` has some 52 numbers and one name. */
const STAT = Buffer.alloc(2048);

export const HAS_PROC = process.platform === "linux" && readStat(process.pid) !== null;

/** A look at all processes reads hundreds of these files, and `readFileSync` takes twice as many calls for each. */
function readStat(pid: number): ProcStat | null {
  let text: string;
  try {
    const file = openSync(`${PROC}/${pid}/stat`, "r");
    try {
      text = STAT.toString("latin1", 0, readSync(file, STAT, 0, STAT.length, 0));
    } finally {
      closeSync(file);
    }
  } catch {
    return null;
  }
  // The second field is the command in parentheses and may hold blanks and parentheses of its own.
  const nameEnds = text.lastIndexOf(")");
  const fields = text.slice(nameEnds + 2).split(" ");
  const [state, parent, , session, , , flags] = fields;
  const startTicks = fields[19];
  if (state === undefined || parent === undefined || startTicks === undefined) return null;
  const name = text.slice(text.indexOf("(") + 1, nameEnds);
  return { name, state, parent: Number(parent), session: Number(session), flags: Number(flags), startTicks };
}

/** A zombie that is never reaped, as in a container without an init, looks alive to kill(pid, 0). */
function runs(stat: ProcStat): boolean {
  return stat.state !== "Z" && stat.state !== "X";
}

/** The process with this number if it runs; a zombie does not. */
export function identify(pid: number): ProcessId | null {
  if (!Number.isSafeInteger(pid) || pid <= 0) return null;
  if (HAS_PROC) {
    const stat = readStat(pid);
    return stat !== null && runs(stat) ? { pid, startTicks: stat.startTicks } : null;
  }
  return answersSignalZero(pid) ? { pid, startTicks: null } : null;
}

/** Costs a microsecond. A zombie answers too, so this is for processes that their parent reaps. */
export function answersSignalZero(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    return error instanceof Error && "code" in error && error.code === "EPERM";
  }
}

export function isRunning(id: ProcessId): boolean {
  return identify(id.pid)?.startTicks === id.startTicks;
}

const PF_EXITING = 0x4;

/** A killed process closes its files milliseconds before it is a zombie. No proof that it is gone: `isRunning` gives that. */
export function isDying(id: ProcessId): boolean {
  return !isRunning(id) || ((readStat(id.pid)?.flags ?? 0) & PF_EXITING) !== 0;
}

/** Signals exactly this process; false: it is gone. Signals no group, since every backend is a group of its own. */
export function signal(id: ProcessId, name: NodeJS.Signals): boolean {
  if (!isRunning(id)) return false;
  try {
    process.kill(id.pid, name);
    return true;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ESRCH") return false;
    throw new Error(`cannot send ${name} to process ${id.pid}; the sidecar has to run as Postgres' user or as root`, {
      cause: error,
    });
  }
}

function pids(): number[] {
  return readdirSync(PROC).flatMap((name) => (/^\d+$/.test(name) ? [Number(name)] : []));
}

/** The running children of this process. Empty if there is no /proc. */
export function listChildren(pid: number): ProcessId[] {
  if (!HAS_PROC) return [];
  return pids().flatMap((child) => {
    const stat = readStat(child);
    return stat !== null && stat.parent === pid && runs(stat) ? [{ pid: child, startTicks: stat.startTicks }] : [];
  });
}

export interface DataDirProcess extends ProcessId {
  readonly parent: number;
}

/**
 * Every Postgres process whose working directory is the data directory, the postmaster included. Directories are
 * compared by device and inode: the path may be spelled differently, or the directory renamed.
 * @throws if a process may belong to it and cannot be looked at: an empty list would pass for a fenced Postgres.
 */
export function listByDataDir(dataDir: string): DataDirProcess[] {
  if (!HAS_PROC) return byPidFile(dataDir);
  let directory: Stats;
  try {
    directory = statSync(dataDir);
    lastSeen.set(dataDir, { path: realpathSync.native(dataDir), uid: directory.uid });
  } catch (error) {
    if (hasCode(error, "ENOENT")) return [];
    const seen = lastSeen.get(dataDir);
    if (seen === undefined || !hasCode(error, "EIO")) throw error;
    return listOnFailedDisk(seen);
  }
  let seenByOwner: ReadonlySet<number> | null = null;
  return pids().flatMap((pid) => {
    const place = join(PROC, String(pid), "cwd");
    // Most processes are root's. The error of a `stat` would take several times as long as this.
    if (!existsSync(place) && maybeOwnerOf(pid, directory.uid) === null) return [];
    try {
      const cwd = statSync(place);
      if (cwd.ino !== directory.ino || cwd.dev !== directory.dev || !isPostgres(pid)) return [];
    } catch (error) {
      // Ignore a process that is gone, a zombie, no Postgres, or not of the directory's owner: Postgres accepts no
      // other.
      const owner = isDenied(error) ? maybeOwnerOf(pid, directory.uid) : null;
      if (owner === null) return [];
      seenByOwner ??= process.geteuid?.() === 0 ? lookAs(owner, dataDir) : null;
      // In a container, the same path is another directory.
      const belongs = seenByOwner?.has(pid) ?? (!isShutOut(pid, dataDir) && isStartedFor(pid, directory));
      if (belongs === null && staysFor(pid, directory.uid, ENDS_MS))
        throw new Error(unseen(pid, dataDir), { cause: error });
      if (!belongs) return [];
    }
    const stat = readStat(pid);
    return stat !== null && runs(stat) ? [{ pid, startTicks: stat.startTicks, parent: stat.parent }] : [];
  });
}

interface SeenDirectory {
  /** Without symbolic links, as the kernel reports a working directory. */
  readonly path: string;
  readonly uid: number;
}

/** Each data directory as of the last successful `stat`. */
const lastSeen = new Map<string, SeenDirectory>();

/**
 * XFS fails every `stat` with EIO once it has shut down, but the kernel still reports the path of a working directory. The
 * same path in another container is a different directory, and is recognized by being accessible.
 */
function listOnFailedDisk({ path, uid }: SeenDirectory): DataDirProcess[] {
  return pids().flatMap((pid) => {
    if (maybeOwnerOf(pid, uid) === null) return [];
    const cwd = join(PROC, String(pid), "cwd");
    try {
      if (readlinkSync(cwd) !== path || existsSync(cwd)) return [];
    } catch (error) {
      if (isDenied(error) && staysFor(pid, uid, ENDS_MS)) throw new Error(unseen(pid, path), { cause: error });
      return [];
    }
    const stat = readStat(pid);
    return stat !== null && runs(stat) ? [{ pid, startTicks: stat.startTicks, parent: stat.parent }] : [];
  });
}

function isDenied(error: unknown): boolean {
  return error instanceof Error && "code" in error && (error.code === "EACCES" || error.code === "EPERM");
}

/**
 * The owner of what may be a Postgres of this user, else null. /proc shows root as the owner of a protected process.
 */
function maybeOwnerOf(pid: number, uid: number): Owner | null {
  const stat = readStat(pid);
  if (stat === null || !runs(stat) || !PROGRAMS.has(stat.name)) return null;
  const owner = statSync(join(PROC, String(pid)), { throwIfNoEntry: false });
  return owner !== undefined && (owner.uid === uid || owner.uid === 0) ? { uid, gid: owner.gid } : null;
}

/** A process that is ending has no command line any more. */
const ENDS_MS = 50;

/** Whether this process may still be a Postgres of this user after so long. The operation under way needs the answer. */
function staysFor(pid: number, uid: number, ms: number): boolean {
  const step = new Int32Array(new SharedArrayBuffer(4));
  for (let leftMs = ms; leftMs > 0; leftMs -= 5) {
    if (maybeOwnerOf(pid, uid) === null) return false;
    Atomics.wait(step, 0, 0, 5);
  }
  return maybeOwnerOf(pid, uid) !== null;
}

/** `postgres --version`, as root may type it at any moment, prints a line and ends. */
const PRINTS: ReadonlySet<string | undefined> = new Set(["--version", "-V", "--help", "-?"]);

/**
 * Whether the command line of this process, or of its postmaster, names the directory. Null: neither names any. The
 * kernel also hides processes of the same user if they run with another group.
 */
function isStartedFor(pid: number, directory: Stats): boolean | null {
  if (PRINTS.has(readArguments(pid)?.[1])) return false;
  for (const candidate of [pid, readStat(pid)?.parent ?? 0]) {
    const args = readArguments(candidate) ?? [];
    const named = args[args.indexOf("-D") + 1];
    if (!args.includes("-D") || named === undefined) continue;
    try {
      const found = statSync(named);
      return found.ino === directory.ino && found.dev === directory.dev;
    } catch {
      // Renamed since, or closed to this user: it may still be the one.
      return null;
    }
  }
  return null;
}

function unseen(pid: number, dataDir: string): string {
  return `process ${pid} may be a Postgres of ${dataDir}, and the sidecar is not allowed to look; ${MAY_LOOK}`;
}

const MAY_LOOK =
  "install bash, give it the capability CAP_SYS_PTRACE (a container: `--cap-add SYS_PTRACE`), or run it as Postgres' user";

/**
 * A pg_rewind that outlived its sidecar still writes to the directory, and must end before the next start. A Postgres is called
 * `postmaster` if it was started by that link, as the units of some distributions do.
 */
const PROGRAMS: ReadonlySet<string> = new Set(["postgres", "postmaster", "pg_rewind"]);

function isPostgres(pid: number): boolean {
  // After an upgrade of the package /proc marks the program of a running Postgres as deleted.
  const program = readlinkSync(join(PROC, String(pid), "exe")).replace(/ \(deleted\)$/, "");
  return PROGRAMS.has(basename(program));
}

function byPidFile(dataDir: string): DataDirProcess[] {
  try {
    const first = readFileSync(join(dataDir, "postmaster.pid"), "latin1").split("\n")[0];
    const found = identify(Math.abs(Number(first)));
    return found === null ? [] : [{ ...found, parent: 0 }];
  } catch {
    return [];
  }
}

export interface Process {
  /** The program's name, or that of the script that it runs. */
  readonly name: string;
  readonly parent: number;
  /** The process that began its session, which may have ended. */
  readonly session: number;
  readonly args: readonly string[];
}

/** Null: it is gone, or there is no /proc. */
export function processOf(pid: number): Process | null {
  const stat = readStat(pid);
  const args = readArguments(pid);
  if (stat === null || args === null) return null;
  const { name, parent, session } = stat;
  return { name, parent, session, args: args.filter((arg) => arg !== "") };
}

/** The process title, as in `ps`; null: the process is gone. */
export function title(pid: number): string | null {
  return readArguments(pid)?.join(" ").trim() ?? null;
}

function readArguments(pid: number): string[] | null {
  try {
    return readFileSync(join(PROC, String(pid), "cmdline"), "latin1").split("\0");
  } catch {
    return null;
  }
}
