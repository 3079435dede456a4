/**
 * Gives the sidecar CPU time before PostgreSQL: design/detection.md#overload. Linux keeps a nice value per
 * thread, and children inherit it. The watchdog and the failsafe process keep it, as do short helpers.
 */
import { getPriority, setPriority } from "node:os";
import { HAS_PROC, listNewDescendants, listThreads } from "../process/proc_table.js";
import { hasCpuCgroup, usesAutogroups } from "./cgroup.js";

const RAISED = -20;
const NOT_PERMITTED_OR_GONE = ["EACCES", "EPERM", "ESRCH"];
/** Beside 150 busy sessions, the sidecar still gets a sixth of a CPU. Background work can go lower. */
const CONTAINER_CHILDREN = 15;

/** `raised`: the sidecar has a negative nice value. `postgres_lowered`: its children have a higher one. */
export type CpuProtection = "raised" | "postgres_lowered" | "none";

/** Null if children keep the nice value that they inherit. */
let childNice: number | null = null;

/** Must be called before root privileges are dropped. A sidecar that was started with a positive nice value keeps it. */
export function raisePriority(isContainerMain: () => boolean): void {
  if (!HAS_PROC || getPriority() > 0) return;
  for (const thread of listThreads(process.pid)) renice(thread, RAISED);
  if (getPriority() < 0) childNice = 0;
  // Outside a CPU cgroup, PostgreSQL would also yield to every other program on the host.
  else if (isContainerMain() && hasCpuCgroup()) childNice = CONTAINER_CHILDREN;
}

export function cpuProtection(): CpuProtection {
  // Each backend is a session, and so an autogroup, against which a nice value has no effect.
  if (childNice === null || (usesAutogroups() && !hasCpuCgroup())) return "none";
  return childNice === 0 ? "raised" : "postgres_lowered";
}

/** What `nice -n` must add for a child to have the ordinary priority. */
export function childNiceIncrement(): number {
  return childNice === null ? 0 : Math.max(0, childNice - getPriority());
}

/** Call this directly after the spawn. It also covers the threads and processes that the child has started by then. */
export function withOrdinaryPriority<Child extends { readonly pid?: number | undefined }>(child: Child): Child {
  const [{ pid }, nice] = [child, childNice];
  if (pid === undefined || nice === null) return child;
  renice(pid, nice);
  for (const thread of [pid, ...listNewDescendants(pid)].flatMap(listThreads)) renice(thread, nice);
  return child;
}

function renice(thread: number, nice: number): void {
  try {
    setPriority(thread, nice);
  } catch (error) {
    if (!NOT_PERMITTED_OR_GONE.includes((error as { info?: { code?: string } }).info?.code ?? "")) throw error;
  }
}
