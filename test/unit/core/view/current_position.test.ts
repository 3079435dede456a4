import { expect, it } from "vitest";
import { currentPosition } from "../../../../src/core/view/postgres.js";
import { freshState } from "../../sidecar/event_loop/scripted_ports.js";

it("attributes WAL received between two polls to its leader's timeline, even if the stream has ended", () => {
  const state = freshState();
  const receiver = { leader: "n2", term: 3n, connectStartedMs: 0, streamsSinceMs: null };
  const positionAt = (flushLsn: bigint) => {
    const postgres = { ...state.volatile.postgres, receiver, position: { timeline: 2n, lsn: 100n }, flushLsn };
    return currentPosition({ ...state, volatile: { ...state.volatile, postgres } });
  };
  expect(positionAt(100n)).toEqual({ timeline: 2n, lsn: 100n });
  expect(positionAt(120n)).toEqual({ timeline: 3n, lsn: 120n });
});
