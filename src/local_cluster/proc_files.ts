import { readdirSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { basename } from "node:path";
import type { Owner } from "../platform/look_as.js";
import { type Inside, seenAs } from "./seen_as.js";

/** One running process as /proc shows it. Without /proc, as on macOS, none is found. */
export interface ProcEntry {
  readonly pid: number;
  readonly parent: number;
  /** Start time in clock ticks since boot. Together with the process id it is unique: ids are used again. */
  readonly startTicks: string;
  /** Name of the program. Linux cuts it to 15 characters if this user may not look at the file. */
  readonly program: string;
  /** Working directory; empty if this user may not look at it. */
  readonly cwd: string;
  readonly args: readonly string[];
  /** Its variables `QUORATE_*`, if only its own user can read them. Null: /proc is read when they are needed. */
  readonly variables: readonly string[] | null;
}

/** PF_KTHREAD, in the flags of a process. */
const KERNEL_THREAD = 0x200000;

/** All running processes, without zombies and kernel threads. Synchronous, so that as few as possible start or end meanwhile. */
export function listProc(): readonly ProcEntry[] {
  let names: readonly string[];
  try {
    names = readdirSync("/proc");
  } catch {
    return [];
  }
  return withHidden(names.flatMap((name) => (/^\d+$/.test(name) ? (readEntry(Number(name)) ?? []) : [])));
}

/** Fills in what root may not see of other users' processes, in a container without CAP_SYS_PTRACE. */
function withHidden(entries: readonly ProcEntry[]): readonly ProcEntry[] {
  if (process.geteuid?.() !== 0) return entries;
  const owners = new Map<string, Owner & { readonly pids: number[] }>();
  for (const { pid } of entries.filter(({ cwd, args }) => cwd === "" && args.length > 0)) {
    const owner = statSync(`/proc/${pid}`, { throwIfNoEntry: false });
    if (owner === undefined || owner.uid === 0) continue;
    const key = `${owner.uid}:${owner.gid}`;
    const group = owners.get(key) ?? { uid: owner.uid, gid: owner.gid, pids: [] };
    group.pids.push(pid);
    owners.set(key, group);
  }
  const seen = new Map<number, Inside>([...owners.values()].flatMap((group) => [...seenAs(group, group.pids)]));
  return seen.size === 0 ? entries : entries.map((entry) => ({ ...entry, ...seen.get(entry.pid) }));
}

export function readEntry(pid: number): ProcEntry | null {
  const stat = readText(pid, "stat");
  // The second field is the command in parentheses and may hold blanks and parentheses of its own.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  const [state, parent] = fields;
  const name = stat.slice(stat.indexOf("(") + 1, stat.lastIndexOf(")"));
  const startTicks = fields[19];
  if (parent === undefined || startTicks === undefined || state === "Z" || state === "X") return null;
  if ((Number(fields[6]) & KERNEL_THREAD) !== 0) return null;
  return {
    pid,
    parent: Number(parent),
    startTicks,
    program: basename(readLink(pid, "exe")) || name,
    cwd: readLink(pid, "cwd"),
    args: readText(pid, "cmdline").split("\0").filter(Boolean),
    variables: null,
  };
}

/** Whether the process was started with this environment variable. */
export function hasVariable({ pid, variables }: ProcEntry, name: string, value: string): boolean {
  return (variables ?? readText(pid, "environ").split("\0")).includes(`${name}=${value}`);
}

export function stillRuns({ pid, startTicks }: Pick<ProcEntry, "pid" | "startTicks">): boolean {
  return readEntry(pid)?.startTicks === startTicks;
}

/** Signals exactly this process, never a later one with the same id. */
export function sendSignal(process_: Pick<ProcEntry, "pid" | "startTicks">, name: NodeJS.Signals): void {
  if (!stillRuns(process_)) return;
  try {
    process.kill(process_.pid, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}

function readText(pid: number, file: string): string {
  try {
    return readFileSync(`/proc/${pid}/${file}`, "latin1");
  } catch {
    return "";
  }
}

function readLink(pid: number, file: string): string {
  try {
    return readlinkSync(`/proc/${pid}/${file}`).replace(/ \(deleted\)$/, "");
  } catch {
    return "";
  }
}
