/** Leaves the primary's host little memory for file pages, and few reads per second to bring them back. */

import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { readEntry, sendSignal } from "../../src/local_cluster/proc_files.js";
import { pause, until } from "../../src/local_cluster/waiting.js";
import { hasCode } from "../../src/platform/errors.js";
import { Periodic } from "../../src/platform/periodic.js";
import { unlessExited } from "../../test/cluster/harness/cpu_quota.js";
import { MB } from "../rto/bulk_load.js";
import type { Node } from "../rto/cluster.js";
import type { Deployment, Roles } from "./deployment.js";
import type { Fault } from "./faults.js";

const [MEMORY, BLKIO] = ["/sys/fs/cgroup/memory", "/sys/fs/cgroup/blkio"];
const FILE_PAGES_BYTES = 20 * MB;
const ADJUST_INTERVAL_MS = 100;
const READS_PER_SECOND = 3000;
/** Unlike the directory of the clusters, this is on a disk. */
const DISK = "/var/tmp";
/** The previous failsafe process has exited by then, and the new processes have reached their size. */
const SETTLE_MS = 10_000;

export function canLimitMemory(): boolean {
  return existsSync(join(MEMORY, "memory.limit_in_bytes")) && existsSync(BLKIO);
}

/** One host's memory and disk, in cgroup v1. */
export class MemoryPressure {
  readonly #groups = [MEMORY, BLKIO].map((root) => join(root, `quorate-test-${process.pid}`));
  #dir: string | null = null;

  async prepare(deployment: Deployment, { primary }: Roles): Promise<Fault> {
    for (const group of this.#groups) mkdirSync(group, { recursive: true });
    const [memory = "", blkio = ""] = this.#groups;
    for (const { pid } of primary.host.processes())
      for (const group of this.#groups) unlessExited(pid, () => writeFileSync(join(group, "cgroup.procs"), `${pid}`));
    await this.#restartWithOwnFiles(deployment, primary);
    await pause(SETTLE_MS, deployment.cluster.bench.signal);
    const { dev } = statSync(DISK);
    const throttle = (reads: number) =>
      writeFileSync(join(blkio, "blkio.throttle.read_iops_device"), `${(dev >> 8) & 0xfff}:${dev & 0xff} ${reads}`);
    const limit = (bytes: number) => writeFileSync(join(memory, "memory.limit_in_bytes"), `${bytes}`);
    // The limit follows the processes' own use. One that outruns it waits for the next adjustment, and is not killed.
    writeFileSync(join(memory, "memory.oom_control"), "1");
    let failure: unknown = null;
    const adjustments = new Periodic(() => limit(unreclaimableBytes(memory) + FILE_PAGES_BYTES), {
      intervalMs: ADJUST_INTERVAL_MS,
      // The kernel refuses a lower limit if it cannot reclaim enough at once.
      onError: (error) => (failure ??= hasCode(error, "EBUSY") ? null : error),
    });
    return {
      begin() {
        throttle(READS_PER_SECOND);
        adjustments.start();
      },
      async end() {
        await adjustments.stop();
        limit(-1);
        throttle(0);
        if (failure !== null) throw failure;
        if (deployment.system.sidecar?.pid(primary) === null) throw new Error("the leader's sidecar has exited");
      },
    };
  }

  /** Call this after the processes have exited. */
  release(): void {
    for (const group of this.#groups.filter(existsSync)) rmdirSync(group);
    if (this.#dir !== null) rmSync(this.#dir, { recursive: true });
    this.#dir = null;
  }

  /** A page counts toward the cgroup that used it first, so the sidecar needs its own copy of Node.js. */
  async #restartWithOwnFiles({ system, cluster, build }: Deployment, node: Node): Promise<void> {
    const [{ sidecar }, { signal }] = [system, cluster.bench];
    if (system.switchOver === undefined || sidecar === undefined) return;
    this.#dir ??= mkdtempSync(join(DISK, "quorate-bench-"));
    const launcher = join(mkdtempSync(join(this.#dir, "round-")), "launcher");
    const binary = join(dirname(launcher), "node");
    const joinGroups = this.#groups.map((group) => `echo $$ >${group}/cgroup.procs`).join("; ");
    writeFileSync(launcher, `#!/bin/sh\n${joinGroups}\nexec ${binary} "${build.program}" "$@"\n`, { mode: 0o755 });
    const copy = `cp "$0" ${binary} && sync ${binary} && dd if=${binary} iflag=nocache count=0`;
    await promisify(execFile)("sh", ["-c", copy, process.execPath]);
    const entry = readEntry(sidecar.pid(node) ?? 0);
    if (entry === null) throw new Error(`the sidecar of ${node.id} is not running`);
    sendSignal(entry, "SIGTERM");
    await until(() => sidecar.pid(node) === null || null, { what: "the sidecar to exit", deadlineMs: 60_000, signal });
    await cluster.start([node], launcher);
  }
}

function unreclaimableBytes(group: string): number {
  const read = (file: string) => readFileSync(join(group, file), "utf8");
  const stat = read("memory.stat");
  const bytes = (name: string) => Number(new RegExp(`^${name} (\\d+)`, "m").exec(stat)?.[1]);
  return bytes("rss") + bytes("shmem") + bytes("unevictable") + Number(read("memory.kmem.usage_in_bytes"));
}
