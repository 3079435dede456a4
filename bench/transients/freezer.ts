import { mkdtemp, readFile, rmdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { waitFor } from "../../test/cluster/harness/waiting.js";
import type { Host } from "../rto/network.js";

const EXIT_MS = 10_000;

/**
 * Pauses hosts with the freezer of cgroup v2. SIGCONT would also resume the processes that a sidecar has suspended.
 * The kernel of a paused host still acknowledges packets.
 */
export class Freezer {
  readonly #groups = new Map<Host, string>();

  /** Moves the host's processes into its cgroup, which is slow. Returns a function that pauses or resumes them at once. */
  async prepare(host: Host): Promise<(frozen: boolean) => Promise<void>> {
    const group = this.#groups.get(host) ?? (await mkdtemp(join(await ownCgroup(), "quorate-bench-")));
    this.#groups.set(host, group);
    const members = join(group, "cgroup.procs");
    // The second pass finds the children that were forked before their parent was moved.
    for (let pass = 0; pass < 2; pass++) {
      const moved = new Set((await readFile(members, "utf8")).split("\n").map(Number));
      const outside = host.processes().filter(({ pid }) => !moved.has(pid));
      if (outside.length === 0) break;
      for (const { pid } of outside)
        await writeFile(members, String(pid)).catch((error: NodeJS.ErrnoException) => {
          if (error.code !== "ESRCH") throw error;
        });
    }
    return (frozen) => writeFile(join(group, "cgroup.freeze"), frozen ? "1" : "0");
  }

  /** Call this after killing the processes. */
  async remove(): Promise<void> {
    for (const group of this.#groups.values()) {
      const isEmpty = async () => (await readFile(join(group, "cgroup.events"), "utf8")).includes("populated 0");
      await waitFor(`the processes in ${group} to exit`, EXIT_MS, isEmpty);
      await rmdir(group);
    }
  }
}

async function ownCgroup(): Promise<string> {
  const mount = /^\S+ (\S+) cgroup2 rw/m.exec(await readFile("/proc/mounts", "utf8"))?.[1];
  const path = /^0::(.*)$/m.exec(await readFile("/proc/self/cgroup", "utf8"))?.[1];
  if (mount === undefined || path === undefined) throw new Error("could not pause a host: cgroup v2 is not writable");
  return join(mount, path);
}
