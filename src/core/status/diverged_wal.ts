/** How nodes handled WAL that a later timeline lacks, for display only: docs/operations/monitoring.md#leader-changes-and-downtime */

import type { State } from "../state/state.js";
import { formatLsn } from "../wal/lsn.js";

/** As it is stored, and printed by `quorate history -o json`. */
export interface DivergedWalRecord {
  readonly node: string;
  readonly timeline: number;
  readonly end_lsn: string;
  /** `truncated`, or why the node needed a rewind or a clone. */
  readonly code: string;
  readonly detail: string;
}

/** The last of this node, and of each peer. */
export function reportedDivergedWal({ config, volatile }: State): DivergedWalRecord[] {
  const peers = Object.entries(volatile.peers).map(([id, { status }]) => [id, status?.facts.divergedWal] as const);
  return [[config.self, volatile.postgres.tail.lastDiverged] as const, ...peers].flatMap(([node, diverged]) => {
    if (diverged == null) return [];
    const { end, code, detail } = diverged;
    return [{ node, timeline: Number(end.timeline), end_lsn: formatLsn(end.lsn), code, detail }];
  });
}

export function divergedWalKey({ node, timeline, end_lsn }: DivergedWalRecord): string {
  return `${node} ${timeline} ${end_lsn}`;
}

/** Keeps the first record of each case: after a restart, a node reports only that it has replayed the WAL. */
export function distinctDivergedWal(records: readonly DivergedWalRecord[]): DivergedWalRecord[] {
  const byKey = new Map(records.toReversed().map((record) => [divergedWalKey(record), record]));
  return [...byKey.values()].sort((a, b) => a.timeline - b.timeline);
}
