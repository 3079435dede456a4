import { expect, test } from "vitest";
import { cancelClone } from "../../../../src/core/acceptor/acceptor.js";
import { initialCopyProgress } from "../../../../src/core/messages/postgres_facts.js";
import { statusOf } from "../../../../src/core/status/status.js";
import { nodeAt } from "../term/lease_nodes.js";

test("removes a cancelled clone from the status", () => {
  const ctx = nodeAt("n2", 0);
  const clone = { op: 7, leader: "n1", source: "n1", term: 3n, startedMs: 0, percent: 40, ready: null };
  ctx.setPostgres({ clone });
  const work = { source: "n1", attempt: 1, reason: "has no data", ...initialCopyProgress("waiting") };
  ctx.set({ rejoin: { term: 3n, method: "clone", ms: 0, percent: 40, work } });
  expect(statusOf(ctx.state()).facts.rejoin?.percent).toBe(40);
  cancelClone(ctx);
  expect(statusOf(ctx.state()).facts.rejoin).toBeNull();
});
