import { describe, expect, test } from "vitest";
import type { Effect } from "../../../../src/core/messages/effects.js";
import type { PostgresAction } from "../../../../src/core/messages/postgres.js";
import { initialDurable } from "../../../../src/core/state/durable.js";
import { earlyOperation } from "../../../../src/sidecar/event_loop/loop.js";

const DURABLE = initialDurable("shop", "n1", "n1-a");
const REVOKE: PostgresAction = { kind: "revoke", syncStandbyNames: null, followers: [] };
const promotion = (bootstrapping: boolean): PostgresAction => ({
  kind: "promote",
  term: 3n,
  position: { timeline: 2n, lsn: 8n },
  syncStandbyNames: 'ANY 1 ("n2@3")',
  followers: [],
  bootstrapping,
});
const effects = (...actions: PostgresAction[]): Effect[] =>
  actions.map((action, op) => ({ kind: "postgres", op, action }));

describe("operations that start while the state file is being written", () => {
  test.each([
    ["include stopping replication", effects({ kind: "cancel_clone" }, REVOKE), 1],
    ["include preparing a promotion", effects(promotion(false)), 0],
    ["exclude a bootstrap, which replaces the data directory", effects(promotion(true)), undefined],
    ["exclude stopping replication after a fence", effects({ kind: "emergency_fence" }, REVOKE), undefined],
    ["exclude opening client access", effects({ kind: "set_client_access", open: true }), undefined],
  ] as const)("%s", (_, after, op) => {
    expect(earlyOperation(DURABLE, after)?.op).toBe(op);
  });

  test("exclude stopping replication on a server that is being adopted", () => {
    expect(earlyOperation({ ...DURABLE, adopting: { systemIdentifier: "7" } }, effects(REVOKE))).toBeUndefined();
  });
});
