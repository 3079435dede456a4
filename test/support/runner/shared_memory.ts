import { spawnSync } from "node:child_process";
import { readFileSync, readlinkSync } from "node:fs";
import { hasCode } from "../../../src/platform/errors.js";
import { listSegments, type Segment } from "../../../src/platform/server_memory.js";

const nameOf = ({ id, key, creatorPid }: Segment) => `${id} ${key} ${creatorPid}`;

/**
 * The System V shared memory of the servers in a run's directory. Tests kill servers and delete their data, after which
 * nothing shows whose a segment was. It is therefore recorded while its server runs.
 */
export class RunSegments {
  readonly #own = new Set<string>();

  constructor(private readonly directory: string) {}

  record(): void {
    for (const segment of listSegments() ?? [])
      if (segment.attached > 0 && !this.#own.has(nameOf(segment)) && this.#isOwn(segment))
        this.#own.add(nameOf(segment));
  }

  /** Removes the recorded segments that still exist. The kernel frees each when its last process has exited. */
  release(): void {
    for (const segment of listSegments() ?? [])
      if (this.#own.has(nameOf(segment))) spawnSync("ipcrm", ["-m", String(segment.id)], { stdio: "inherit" });
  }

  #isOwn({ id, creatorPid }: Segment): boolean {
    try {
      if (!readlinkSync(`/proc/${creatorPid}/cwd`).startsWith(`${this.directory}/`)) return false;
      // The PID may have been reused. The inode number of a mapped segment is its ID.
      return new RegExp(` ${id} +/SYSV`).test(readFileSync(`/proc/${creatorPid}/maps`, "latin1"));
    } catch (error) {
      if (hasCode(error, "ENOENT", "ESRCH", "EACCES", "EPERM")) return false;
      throw error;
    }
  }
}
