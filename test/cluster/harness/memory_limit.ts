import { accessSync, constants, existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const V2_CONTROLLERS = "/sys/fs/cgroup/cgroup.subtree_control";
const IS_V2 = existsSync(V2_CONTROLLERS);
const CGROUP_ROOT = IS_V2 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory";

/** Requires root and the cgroup controller `memory`. */
export function canLimitMemory(): boolean {
  try {
    accessSync(CGROUP_ROOT, constants.W_OK);
    return !IS_V2 || /\bmemory\b/.test(readFileSync(V2_CONTROLLERS, "utf8"));
  } catch {
    return false;
  }
}

/** Limits the memory of processes and their children, without swap, as in a container. */
export class MemoryLimit {
  private readonly group: string;

  constructor(name: string, bytes: number) {
    this.group = join(CGROUP_ROOT, `quorate-test-${process.pid}-${name}`);
    mkdirSync(this.group);
    writeFileSync(join(this.group, IS_V2 ? "memory.max" : "memory.limit_in_bytes"), `${bytes}`);
    const swap = join(this.group, IS_V2 ? "memory.swap.max" : "memory.swappiness");
    if (existsSync(swap)) writeFileSync(swap, "0");
  }

  add(pid: number): void {
    writeFileSync(join(this.group, "cgroup.procs"), `${pid}`);
  }

  /** The number of processes that the OOM killer has ended. */
  kills(): number {
    const events = readFileSync(join(this.group, IS_V2 ? "memory.events" : "memory.oom_control"), "utf8");
    return Number(/^oom_kill (\d+)$/m.exec(events)?.[1]);
  }

  /** Call this after the processes have exited. */
  release(): void {
    rmdirSync(this.group);
  }
}
