import { spawnSync } from "node:child_process";
import { readFileSync, readlinkSync, rmSync, statSync } from "node:fs";
import { hasCode } from "../../../src/platform/errors.js";
import { listSegments, type Segment } from "../../../src/platform/server_memory.js";

const nameOf = ({ id, key, creatorPid }: Segment) => `${id} ${key} ${creatorPid}`;

/**
 * The shared memory of the servers in a run's directory. Tests kill servers and delete their data, after which
 * nothing shows whose a segment was. It is therefore recorded while its server runs.
 */
export class RunSegments {
  readonly #own = new Set<string>();
  /** The inode numbers of POSIX segments, by path. */
  readonly #files = new Map<string, number>();

  constructor(private readonly directory: string) {}

  record(): void {
    for (const segment of (listSegments() ?? []).filter(({ attached }) => attached > 0)) {
      const maps = this.#mapsOf(segment.creatorPid);
      // The PID may have been reused. The inode number of a mapped segment is its ID.
      if (!new RegExp(` ${segment.id} +/SYSV`).test(maps)) continue;
      this.#own.add(nameOf(segment));
      for (const [, inode, path = ""] of maps.matchAll(/ (\d+) +(\/dev\/shm\/PostgreSQL\.\d+)$/gm))
        this.#files.set(path, Number(inode));
    }
  }

  /** Removes the recorded segments that still exist. The kernel frees each when its last process has exited. */
  release(): void {
    for (const segment of listSegments() ?? [])
      if (this.#own.has(nameOf(segment))) spawnSync("ipcrm", ["-m", String(segment.id)], { stdio: "inherit" });
    for (const [path, inode] of this.#files)
      if (statSync(path, { throwIfNoEntry: false })?.ino === inode) rmSync(path, { force: true });
  }

  /** Empty unless the process works in the run's directory. */
  #mapsOf(pid: number): string {
    try {
      const isOwn = readlinkSync(`/proc/${pid}/cwd`).startsWith(`${this.directory}/`);
      return isOwn ? readFileSync(`/proc/${pid}/maps`, "latin1") : "";
    } catch (error) {
      if (hasCode(error, "ENOENT", "ESRCH", "EACCES", "EPERM")) return "";
      throw error;
    }
  }
}
