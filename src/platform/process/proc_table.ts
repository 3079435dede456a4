/**
 * Finds and signals processes through /proc. Fencing depends on a complete list of a data directory's processes, so a
 * process that may belong to it but cannot be inspected is an error and is never ignored.
 */

import {
  type BigIntStats,
  closeSync,
  constants,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  readSync,
  statSync,
} from "node:fs";
import { basename, isAbsolute, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { hasCode } from "../errors.js";
import { isHiddenFromProcess } from "../mounts.js";
import { listProcessesAs, type Owner } from "./run_as_user.js";
import { type LockedBy, listSegments, parseLock, runsOnDirectory } from "./server_memory.js";
import { type Directory, lookUpDirectory, worksIn } from "./working_directory.js";

/** Identifies a process. A later process that reuses the PID has different `startTicks`. */
export interface ProcessId {
  readonly pid: number;
  /** Field 22 of /proc/PID/stat, in clock ticks since boot. Null without /proc. */
  readonly startTicks: string | null;
}

interface ProcStat {
  /** The executable name, which is not affected by the process title. */
  readonly name: string;
  readonly state: string;
  readonly parent: number;
  readonly session: number;
  readonly flags: number;
  readonly cpuTicks: number;
  readonly majorFaults: number;
  readonly startTicks: string;
}

/**
 * Listing is synchronous so that no event can run between listing processes and signaling them during fencing.
 * /proc never waits for a disk, and scanning a few hundred processes takes a few milliseconds.
 */
const PROC = "/proc";
/** A `stat` line has about 52 numbers and one name. */
const STAT = Buffer.alloc(2048);

export const HAS_PROC = process.platform === "linux" && readStat(process.pid) !== null;

/** Avoids `readFileSync`, which needs twice as many system calls: a full scan reads hundreds of these files. */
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
  // The second field is the command in parentheses, which can itself contain spaces and parentheses.
  const nameEnd = text.lastIndexOf(")");
  const fields = text.slice(nameEnd + 2).split(" ");
  const [state, parent, , session, , , flags] = fields;
  const startTicks = fields[19];
  if (state === undefined || parent === undefined || startTicks === undefined) return null;
  const name = text.slice(text.indexOf("(") + 1, nameEnd);
  const cpuTicks = Number(fields[11]) + Number(fields[12]);
  const ids = { parent: Number(parent), session: Number(session) };
  return { name, state, ...ids, flags: Number(flags), cpuTicks, majorFaults: Number(fields[9]), startTicks };
}

/** An unreaped zombie, as in a container without an init process, still appears alive to kill(pid, 0). */
function isLive(stat: ProcStat): boolean {
  return stat.state !== "Z" && stat.state !== "X";
}

/** Returns the identity of a running process, or null if it has exited or is a zombie. */
export function identify(pid: number): ProcessId | null {
  if (!Number.isSafeInteger(pid) || pid <= 0) return null;
  if (HAS_PROC) {
    const stat = readStat(pid);
    return stat !== null && isLive(stat) ? { pid, startTicks: stat.startTicks } : null;
  }
  return pidExists(pid) ? { pid, startTicks: null } : null;
}

/** Takes about a microsecond. Also true for a zombie, so use it only for processes that their parent reaps. */
export function pidExists(pid: number): boolean {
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

/** Whether the process waits for an event, rather than for a CPU or a disk. */
export function isSleeping(pid: number): boolean {
  return readStat(pid)?.state === "S";
}

/** Whether this process is stopped by a signal or a debugger. */
export function isStopped({ pid, startTicks }: ProcessId): boolean {
  const stat = readStat(pid);
  return stat?.startTicks === startTicks && stat.state.toUpperCase() === "T";
}

const PF_EXITING = 0x4;

/**
 * A killed process closes its files a few milliseconds before it becomes a zombie. Only `isRunning` proves that it has
 * exited.
 */
export function isDying(id: ProcessId): boolean {
  return !isRunning(id) || isExiting(id.pid);
}

function isExiting(pid: number): boolean {
  return ((readStat(pid)?.flags ?? 0) & PF_EXITING) !== 0;
}

/**
 * Signals exactly this process; returns false if it has exited. Process groups are of no use: each backend has its own.
 */
export function signal(id: ProcessId, name: NodeJS.Signals): boolean {
  if (!isRunning(id)) return false;
  try {
    process.kill(id.pid, name);
    return true;
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ESRCH") return false;
    throw new Failure("SIGNAL_FAILED", `could not send ${name} to process ${id.pid}`, {
      hint: "run the sidecar as the PostgreSQL OS user or as root",
      cause: error,
    });
  }
}

/** For a PID that PostgreSQL has just reported. Ignores 0 and negative values, which `kill` takes for process groups. */
export function signalPid(pid: number, name: NodeJS.Signals): boolean {
  const id = identify(pid);
  return id !== null && signal(id, name);
}

function pids(): number[] {
  return readdirSync(PROC).flatMap((name) => (/^\d+$/.test(name) ? [Number(name)] : []));
}

/** Lists the running children of a process. Empty without /proc. */
export function listChildren(pid: number): ProcessId[] {
  if (!HAS_PROC) return [];
  return pids().flatMap((child) => {
    const stat = readStat(child);
    return stat !== null && stat.parent === pid && isLive(stat) ? [{ pid: child, startTicks: stat.startTicks }] : [];
  });
}

/** Each call lists the children that have started since the previous one, and reads no process twice. */
export function newChildrenOf(parent: number): () => number[] {
  let known = new Set<number>();
  return () => {
    const before = known;
    known = new Set(HAS_PROC ? pids() : []);
    return [...known].filter((pid) => !before.has(pid) && readStat(pid)?.parent === parent);
  };
}

/** @param sinceMs in milliseconds since boot. */
export function listStartedSince(sinceMs: number): number[] {
  return HAS_PROC ? pids().filter((pid) => Number(readStat(pid)?.startTicks) * MS_PER_TICK >= sinceMs) : [];
}

/** Lists the processes that have one of these names. */
export function listNamed(names: readonly string[]): number[] {
  return HAS_PROC ? pids().filter((pid) => names.includes(readStat(pid)?.name ?? "")) : [];
}

/** Lists the children of these processes, their children, and so on. */
export function listDescendants(roots: readonly number[]): number[] {
  return HAS_PROC ? descendantsAmong(pids(), roots) : [];
}

/** Like `listDescendants` for a process that has just been started, which needs no scan of the older ones. */
export function listNewDescendants(root: number): number[] {
  if (!HAS_PROC) return [];
  const last = Number(readFileSync(`${PROC}/loadavg`, "latin1").split(" ").at(-1));
  if (last === root) return [];
  // Process IDs wrap around, and some container runtimes report a constant.
  const all = pids();
  return descendantsAmong(last > root ? all.filter((pid) => pid > root) : all, [root]);
}

function descendantsAmong(candidates: readonly number[], roots: readonly number[]): number[] {
  const all = candidates.map((pid) => ({ pid, parent: readStat(pid)?.parent }));
  const found = new Set(roots);
  for (const each of found) for (const { pid, parent } of all) if (parent === each) found.add(pid);
  return [...found].filter((pid) => !roots.includes(pid));
}

/** Empty if the process has exited, and without /proc. */
export function listThreads(pid: number): number[] {
  try {
    return readdirSync(`${PROC}/${pid}/task`).map(Number);
  } catch (error) {
    if (hasCode(error, "ENOENT", "ESRCH", "EACCES", "EPERM")) return [];
    throw error;
  }
}

export function listOwnThreads(): number[] {
  return listThreads(process.pid);
}

export interface Scheduling {
  /** As in `ps`: R is running or waiting for a CPU, D waiting for a disk, S sleeping, T stopped. */
  readonly state: string;
  readonly cpuMs: number;
  /** The time in the run queue. 0 if the kernel has no scheduler statistics. */
  readonly cpuWaitMs: number;
  /** The pages that it had to read back from a file or from swap. */
  readonly majorFaults: number;
}

export interface Usage extends Omit<Scheduling, "majorFaults"> {
  /** Read and written, also through the page cache. Null if the kernel does not show it to this user. */
  readonly ioBytes: number | null;
}

const MS_PER_TICK = 10;

/** Takes a process or thread ID. Returns null if it has exited. */
export function readScheduling(id: number): Scheduling | null {
  const stat = readStat(id);
  if (stat === null || !isLive(stat)) return null;
  // Clock ticks miss the short runs between two disk requests, but not every kernel has scheduler statistics.
  const [ranNs = 0, waitedNs = 0] = (readProcFile(id, "schedstat") ?? "").split(" ").map(Number);
  return {
    state: stat.state.toUpperCase(),
    cpuMs: ranNs / 1e6 || stat.cpuTicks * MS_PER_TICK,
    cpuWaitMs: waitedNs / 1e6,
    majorFaults: stat.majorFaults,
  };
}

/** Whether the process sleeps on a semaphore, as a backend does for a lightweight lock. False if the kernel hides that. */
export function waitsOnSemaphore(pid: number): boolean {
  return /futex|semtimedop/.test(readProcFile(pid, "wchan") ?? "");
}

/** Lists the other children of this process's parent. */
export function listSiblings(pid: number): number[] {
  const parent = readStat(pid)?.parent;
  return parent === undefined ? [] : listChildren(parent).flatMap((child) => (child.pid === pid ? [] : child.pid));
}

export function readUsage(id: number): Usage | null {
  const scheduling = readScheduling(id);
  if (scheduling === null) return null;
  const [, read, written] = /^rchar: (\d+)\nwchar: (\d+)/.exec(readProcFile(id, "io") ?? "") ?? [];
  return { ...scheduling, ioBytes: read === undefined ? null : Number(read) + Number(written) };
}

export interface DataDirProcess extends ProcessId {
  readonly parent: number;
}

/** See `dataDirLister`. */
export async function listByDataDir(dataDir: string): Promise<DataDirProcess[]> {
  return (await dataDirLister(dataDir))();
}

/** Returns this process if `listByDataDir` would list it, without inspecting any other. */
export async function findByDataDir(dataDir: string, pid: number): Promise<DataDirProcess | null> {
  return (await dataDirLister(dataDir, () => [pid]))().find((found) => found.pid === pid) ?? null;
}

/**
 * Looks up the data directory, and returns a function that lists all PostgreSQL processes whose working directory it is,
 * including the postmaster. The path can be spelled differently or renamed. A hung or failed disk blocks neither step.
 * @throws in either step if a possible match cannot be inspected: an empty list would be mistaken for a fenced server.
 */
export async function dataDirLister(dataDir: string, candidates = pids): Promise<() => DataDirProcess[]> {
  if (!HAS_PROC) return () => listByPidFile(dataDir);
  const directory = await lookUpDirectory(dataDir);
  return () => (directory === null ? [] : listIn(directory, dataDir, candidates()));
}

function listIn(directory: Directory, dataDir: string, candidates: readonly number[]): DataDirProcess[] {
  const { stats, responds } = directory;
  const uid = Number(stats.uid);
  // By group: a child sees only the processes that have its own.
  const visibleToOwner = new Map<number, ReadonlySet<number> | null>();
  return candidates.flatMap((pid) => {
    // Most processes belong to root. Letting `readlink` throw for each would take several times as long as this check.
    if (!existsSync(join(PROC, String(pid), "exe")) && maybeOwnerOf(pid, uid) === null) return [];
    try {
      if (!isPostgres(pid) || !worksIn(pid, directory)) return [];
    } catch (error) {
      // Ignore a process that has exited, is a zombie, is not PostgreSQL, or does not run as the directory's owner,
      // which PostgreSQL requires.
      const owner = hasCode(error, "ENOENT", "ESRCH") ? null : maybeOwnerOf(pid, uid);
      if (owner === null) return [];
      if (!isDenied(error)) {
        if (isExiting(pid) || identify(pid) === null) return [];
        throw error;
      }
      if (!visibleToOwner.has(owner.gid))
        visibleToOwner.set(owner.gid, responds && process.geteuid?.() === 0 ? listProcessesAs(owner, dataDir) : null);
      const belongs =
        visibleToOwner.get(owner.gid)?.has(pid) ??
        decideHidden({ pid, uid, dataDir, cause: error }, () => {
          if (!responds) return hasMemoryOf(pid, uid, stats.ino, null);
          // In a container, the same path can be a different directory.
          if (isHiddenFromProcess(pid, dataDir)) return false;
          return hasMemoryOf(pid, uid, stats.ino, readLock(dataDir)) ?? isStartedFor(pid, stats);
        });
      if (!belongs) return [];
    }
    const stat = readStat(pid);
    return stat !== null && isLive(stat) ? [{ pid, startTicks: stat.startTicks, parent: stat.parent }] : [];
  });
}

function isDenied(error: unknown): boolean {
  return error instanceof Error && "code" in error && (error.code === "EACCES" || error.code === "EPERM");
}

/**
 * Returns the owner of a process that may be this user's PostgreSQL, otherwise null. The owner of /proc/PID is of no use:
 * it is root for every non-dumpable process.
 */
function maybeOwnerOf(pid: number, uid: number): Owner | null {
  const stat = readStat(pid);
  if (stat === null || !isLive(stat) || !POSTGRES_EXECUTABLES.has(stat.name)) return null;
  const status = readProcFile(pid, "status") ?? "";
  const effective = (field: string) => Number(new RegExp(`^${field}:\\s+\\d+\\s+(\\d+)`, "m").exec(status)?.[1]);
  return effective("Uid") === uid ? { uid, gid: effective("Gid") } : null;
}

/** A process of the directory's owner whose working directory the kernel hides, as it does if the group differs. */
interface Hidden {
  readonly pid: number;
  readonly uid: number;
  readonly dataDir: string;
  readonly cause: unknown;
}

/** How long to wait for a process that is exiting and has lost its command line, or is starting and has no memory yet. */
const UNDECIDED_WAIT_MS = 50;
const UNDECIDED_POLL_MS = 5;

/**
 * Whether the process belongs to the directory. Blocks, because the caller needs the result to continue. On a busy host
 * an exit can take longer, but an exiting process runs no more code of its own.
 * @param evidence returns null if it proves neither. @throws if it still does after the wait.
 */
function decideHidden(hidden: Hidden, evidence: () => boolean | null): boolean {
  const { pid, uid } = hidden;
  const step = new Int32Array(new SharedArrayBuffer(4));
  for (let leftMs = UNDECIDED_WAIT_MS; ; leftMs -= UNDECIDED_POLL_MS) {
    const belongs = evidence();
    if (belongs !== null) return belongs;
    if (maybeOwnerOf(pid, uid) === null || isExiting(pid)) return false;
    if (leftMs <= 0) throw inspectionDenied(hidden);
    Atomics.wait(step, 0, 0, UNDECIDED_POLL_MS);
  }
}

/** Whether the shared memory of this process's postmaster is that of the directory; null if that is unknown. */
function hasMemoryOf(pid: number, uid: number, inode: bigint, lock: LockedBy | null): boolean | null {
  const stat = readStat(pid);
  if (stat === null || stat.name === "pg_rewind") return null;
  // Only a postmaster, or a child just forked, has the command line. A backend may create segments too, with random keys.
  const isPostmaster = (each: number) =>
    maybeOwnerOf(each, uid) !== null && title(each)?.startsWith("postgres: ") === false;
  const segments = listSegments() ?? [];
  const results = [pid, stat.parent]
    .filter(isPostmaster)
    .map((each) => runsOnDirectory(each, segments, { inode, lock }));
  return results.find((result) => result !== null) ?? null;
}

/** Null if there is no complete postmaster.pid, which is then no evidence. */
function readLock(dataDir: string): LockedBy | null {
  try {
    // Without blocking, since a FIFO at this path would hang the read forever.
    const file = openSync(join(dataDir, "postmaster.pid"), constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      return parseLock(readFileSync(file, "latin1"));
    } finally {
      closeSync(file);
    }
  } catch (error) {
    if (hasCode(error, "ENOENT", "EACCES", "EIO", "EAGAIN")) return null;
    throw error;
  }
}

/** Options with which `postgres` only prints a text and exits. */
const INFO_OPTIONS: ReadonlySet<string | undefined> = new Set(["--version", "-V", "--help", "-?"]);

/** Whether the command line of this process or its postmaster specifies the directory; null if that is unknown. */
function isStartedFor(pid: number, directory: BigIntStats): boolean | null {
  if (INFO_OPTIONS.has(readArguments(pid)?.[1])) return false;
  for (const candidate of [pid, readStat(pid)?.parent ?? 0]) {
    const args = readArguments(candidate) ?? [];
    const dataDirArgument = args[args.indexOf("-D") + 1];
    if (!args.includes("-D") || dataDirArgument === undefined) continue;
    // The directory in which the process started is unknown, and need not be the working directory of this one.
    if (!isAbsolute(dataDirArgument)) return null;
    try {
      const stats = statSync(dataDirArgument, { bigint: true });
      return stats.ino === directory.ino && stats.dev === directory.dev;
    } catch {
      // The directory was renamed or is inaccessible to this user, so it may still be a match.
      return null;
    }
  }
  return null;
}

const COMMAND_LINE_CHARS_MAX = 200;

function inspectionDenied({ pid, uid, dataDir, cause }: Hidden): Error {
  const commandLine = JSON.stringify(title(pid)?.slice(0, COMMAND_LINE_CHARS_MAX) ?? "");
  const hint =
    process.geteuid?.() === 0
      ? "install bash, or grant this process CAP_SYS_PTRACE (`--cap-add SYS_PTRACE` for a container)"
      : `as root, readlink /proc/${pid}/cwd shows its data directory. If it is this one, stop the process. Otherwise ` +
        `stop it or restart it with an absolute path after -D, or with group ${process.getegid?.()}`;
  return new Failure(
    "process_not_inspectable",
    `could not inspect process ${pid} (group ${maybeOwnerOf(pid, uid)?.gid}, command line ${commandLine}), which ` +
      `may be a PostgreSQL process for ${dataDir}: permission denied`,
    { hint, cause },
  );
}

/**
 * A pg_rewind that outlived its sidecar still writes to the directory and must exit before the next start. The server
 * is named `postmaster` when started through that symbolic link, as the units of some distributions do.
 */
const POSTGRES_EXECUTABLES: ReadonlySet<string> = new Set(["postgres", "postmaster", "pg_rewind"]);

function isPostgres(pid: number): boolean {
  // After a package upgrade, /proc marks the executable of a running server as deleted.
  const executable = readlinkSync(join(PROC, String(pid), "exe")).replace(/ \(deleted\)$/, "");
  return POSTGRES_EXECUTABLES.has(basename(executable));
}

function listByPidFile(dataDir: string): DataDirProcess[] {
  try {
    const first = readFileSync(join(dataDir, "postmaster.pid"), "latin1").split("\n")[0];
    const postmaster = identify(Math.abs(Number(first)));
    return postmaster === null ? [] : [{ ...postmaster, parent: 0 }];
  } catch {
    return [];
  }
}

export interface Process {
  /** The name of the executable or script. */
  readonly name: string;
  readonly parent: number;
  /** The PID of the session leader, which may have exited. */
  readonly session: number;
}

/** Returns null if the process has exited or there is no /proc. For its command line, see titles.ts. */
export function readProcess(pid: number): Process | null {
  const stat = readStat(pid);
  return stat && { name: stat.name, parent: stat.parent, session: stat.session };
}

function title(pid: number): string | null {
  return readArguments(pid)?.join(" ").trim() ?? null;
}

/** This can wait for the process. It is only for a hidden one, about which a listing must decide without a pause. */
function readArguments(pid: number): string[] | null {
  return readProcFile(pid, "cmdline")?.split("\0") ?? null;
}

/** Returns null if the process has exited or there is no /proc. */
function readProcFile(pid: number, name: string): string | null {
  try {
    return readFileSync(join(PROC, String(pid), name), "latin1");
  } catch {
    return null;
  }
}
