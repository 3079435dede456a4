/** Leaves the primary's host little memory for file pages, and few reads per second to bring them back. */

import { execFile } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { readEntry, sendSignal } from "../../src/local_cluster/proc_files.js";
import { pause, until } from "../../src/local_cluster/waiting.js";
import { unlessExited } from "../../test/cluster/harness/cpu_quota.js";
import { cgroupDirectories, FilePageLimit } from "../../test/cluster/harness/file_page_limit.js";
import type { Build } from "../build.js";
import type { NamespaceCluster, Node } from "../rto/cluster.js";
import type { Fault } from "./fault.js";
import type { System } from "./systems.js";

const CGROUP = `quorate-test-${process.pid}`;
/** Unlike the directory of the clusters, this is on a disk. */
const DISK = "/var/tmp";
/** The previous failsafe process has exited by then, and the new processes have reached their size. */
const SETTLE_MS = 10_000;

interface RunningSystem {
  readonly system: System;
  readonly cluster: NamespaceCluster;
  readonly build: Build;
}

/** One host's memory and disk, in cgroup v1. */
export class MemoryPressure {
  readonly #groups = cgroupDirectories(CGROUP);
  #dir: string | null = null;

  async prepare(deployment: RunningSystem, primary: Node): Promise<Fault> {
    for (const group of this.#groups) mkdirSync(group, { recursive: true });
    for (const { pid } of primary.host.processes())
      for (const group of this.#groups) unlessExited(pid, () => writeFileSync(join(group, "cgroup.procs"), `${pid}`));
    await this.#restartWithOwnFiles(deployment, primary);
    await pause(SETTLE_MS, deployment.cluster.bench.signal);
    const limit = new FilePageLimit(CGROUP, DISK);
    return {
      begin: () => limit.begin(),
      async end() {
        await limit.end();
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
  async #restartWithOwnFiles({ system, cluster, build }: RunningSystem, node: Node): Promise<void> {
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
