import { expect, test } from "vitest";
import { trackKnownPositions } from "../../../../src/core/standby/lost_wal.js";
import type { LocalPostgres } from "../../../../src/core/state/postgres.js";
import type { Following, Peer } from "../../../../src/core/state/state.js";
import { nodeAt } from "../term/lease_nodes.js";

const SEGMENT_END = 0x200_0000n;
const BEFORE_TARGET = { timeline: 2n, lsn: 400n };
const AFTER_TARGET = { timeline: 2n, lsn: 9000n };
const REJOINED = { committed: AFTER_TARGET, fork: 500n, quorumLsn: SEGMENT_END, established: true, streaming: true };

test.each([
  ["becomes the quorum LSN", { quorumLsn: 700n }, { timeline: 4n, lsn: 700n }],
  ["becomes the start of the timeline if the WAL ends with a segment", {}, { timeline: 4n, lsn: 500n }],
  ["becomes the start of a timeline that begins with a page", { fork: 8192n }, { timeline: 4n, lsn: 8192n }],
  ["stays until the node streams", { streaming: false }, AFTER_TARGET],
  ["stays until the leader is established", { established: false }, AFTER_TARGET],
  ["stays if the leader's history contains it", { committed: BEFORE_TARGET }, BEFORE_TARGET],
])("after a restore, the committed bound %s", (_, change, expected) => {
  const { committed, fork, quorumLsn, established, streaming } = { ...REJOINED, ...change };
  const history = { timeline: 4n, ancestors: [{ timeline: 2n, end: fork }] };
  const ctx = nodeAt("n2", 0);
  ctx.persist({ restoreTerm: 4n });
  ctx.set({
    following: { term: 4n, leader: "n1", ready: { history, systemIdentifier: "1" } } as unknown as Following,
    peers: { n1: { status: { term: 4n, established, quorumLsn } } as Peer },
  });
  const receiver = { term: 4n } as LocalPostgres["receiver"];
  ctx.setPostgres({ known: { flushed: null, committed }, flushLsn: quorumLsn, streaming, receiver });
  trackKnownPositions(ctx);
  expect(ctx.postgres.known.committed).toEqual(expected);
});
