import { accessSync, constants, existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const GROUPS = "/sys/fs/cgroup/cpu";
const PERIOD_US = 100_000;

/** Whether a test can limit CPU time on this machine. Requires root and cgroup v1. */
export function canRation(): boolean {
  try {
    accessSync(join(GROUPS, "cpu.cfs_quota_us"), constants.R_OK);
    accessSync(GROUPS, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** Limits processes and their children to a fraction of a CPU, as in a small container. */
export class PartOfACore {
  private readonly group: string;

  constructor(name: string, part: number) {
    this.group = join(GROUPS, `quorate-test-${process.pid}-${name}`);
    mkdirSync(this.group);
    writeFileSync(join(this.group, "cpu.cfs_period_us"), String(PERIOD_US));
    writeFileSync(join(this.group, "cpu.cfs_quota_us"), String(Math.round(part * PERIOD_US)));
  }

  take(pid: number): void {
    writeFileSync(join(this.group, "cgroup.procs"), String(pid));
  }

  /** Lifts the limit from any remaining processes and removes the cgroup. */
  giveBack(): void {
    if (!existsSync(this.group)) return;
    const members = join(this.group, "cgroup.procs");
    // A process may fork between listing the members and moving them.
    for (let pids = inside(members); pids.length > 0; pids = inside(members)) for (const pid of pids) moveOut(pid);
    rmdirSync(this.group);
  }
}

function inside(members: string): readonly string[] {
  return readFileSync(members, "utf8").split("\n").filter(Boolean);
}

function moveOut(pid: string): void {
  try {
    writeFileSync(join(GROUPS, "cgroup.procs"), pid);
  } catch (error) {
    // The process has exited in the meantime.
    if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
  }
}
