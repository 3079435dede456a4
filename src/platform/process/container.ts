import { readFileSync } from "node:fs";

/**
 * Container init processes, which only forward signals and exit with their child. There can be two: Docker's and the
 * image's.
 */
const INIT_PROCESSES: readonly string[] = ["tini", "docker-init", "dumb-init", "catatonit"];

export interface Parent {
  readonly name: string;
  /** 0 if the parent is outside the container's PID namespace. */
  readonly ppid: number;
}

/** Whether the parent is bin/quorate-supervisor. The sidecar's own children inherit the variable too. */
export function hasSupervisor(ppid = process.ppid, env = process.env): boolean {
  return env.QUORATE_SUPERVISOR_PID === String(ppid);
}

/** Whether this process or its supervisor is the main process of a container, whose stop also ends PostgreSQL. */
export function isContainerMainProcess(ppid = process.ppid, readProcess = readParent, env = process.env): boolean {
  if (hasSupervisor(ppid, env)) return true;
  for (let pid = ppid; pid !== 0;) {
    const parent = readProcess(pid);
    if (parent === null || !INIT_PROCESSES.includes(parent.name)) return false;
    pid = parent.ppid;
  }
  return true;
}

function readParent(pid: number): Parent | null {
  try {
    const [, name = "", ppid = ""] = /\((.*)\) \S (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, "utf8")) ?? [];
    return { name, ppid: Number(ppid) };
  } catch {
    // Only Linux has /proc, and only Linux has containers.
    return null;
  }
}
