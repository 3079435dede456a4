import { expect } from "vitest";
import { type ProcEntry, stillRuns } from "../../../src/local_cluster/proc_files.js";
import type { TestCluster } from "./cluster.js";

/** Checks that the sidecar fenced the server that was already running and started a new one. */
export function expectFencedAnew(cluster: TestCluster, id: string, found: readonly ProcEntry[]): void {
  expect(found.length).toBeGreaterThan(0);
  expect(found.filter(stillRuns).map(({ pid, args }) => `${pid} ${args.join(" ")}`)).toEqual([]);
  expect(cluster.postgresOf(id).length).toBeGreaterThan(0);
}
