import { expect, test } from "vitest";
import type { History } from "../../../../../../src/core/wal/history.js";
import { branchPoint } from "../../../../../../src/features/quorum_loss/service/lost/save_report.js";

/** The ends of timelines 4, 5 and so on. */
const history = (...ends: bigint[]): History => ({
  timeline: BigInt(4 + ends.length),
  ancestors: ends.map((end, i) => ({ timeline: BigInt(4 + i), end })),
});

test.each([
  ["is ahead on the last shared timeline", history(), 900n, history(100n), 100n],
  ["is behind", history(), 50n, history(100n), 50n],
  ["began a timeline with the same number later", history(200n), 900n, history(100n), 100n],
  ["began a timeline with the same number earlier", history(80n), 900n, history(100n), 80n],
  ["began a timeline with the same number at the same LSN", history(100n), 900n, history(100n), 100n],
  ["did so, and the cluster has failed over since", history(100n), 900n, history(100n, 500n), 100n],
])("finds the branch point of a node, removed in term 5, that %s", (_, own, end, cluster, lsn) => {
  expect(branchPoint(own, { timeline: own.timeline, lsn: end }, cluster, 5n)).toEqual({ timeline: 4n, lsn });
});
