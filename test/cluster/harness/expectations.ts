import { expect } from "vitest";
import { isStillRunning, type ProcEntry } from "../../../src/local_cluster/proc_files.js";
import type { TestCluster } from "./cluster.js";

/** Checks that the sidecar fenced the server that was already running and started a new one. */
export function expectFencedAndRestarted(cluster: TestCluster, id: string, oldProcesses: readonly ProcEntry[]): void {
  expect(oldProcesses.length).toBeGreaterThan(0);
  expect(oldProcesses.filter(isStillRunning).map(({ pid, args }) => `${pid} ${args.join(" ")}`)).toEqual([]);
  expect(cluster.postgresOf(id).length).toBeGreaterThan(0);
}
