import { describe, expect, test } from "vitest";
import { requireConfirmation } from "../../../../../src/admin_client/confirmation.js";
import { typeClusterName } from "../../../../../src/features/restore/command/commit.js";
import {
  type CommitAction,
  outcomeOf,
  planCommit,
  type StateResponse,
} from "../../../../../src/features/restore/decide.js";
import type { RestoreStateJson } from "../../../../../src/features/restore/schema.js";
import { formatCommitPlan } from "../../../../../src/features/restore/text/commit.js";
import type { RestoreRecordJson } from "../../../../../src/json_output/restore.js";

const NOW = new Date("2026-03-01T12:00:00Z");
const COPY = {
  id: "a1",
  target: "LSN 0/3000000",
  position: { timeline: 2, lsn: "0/3000000" },
  last_commit_at: "2026-03-01T11:00:00.000000Z",
  shared_lsn: "0/3000000",
};
const RECORD: RestoreRecordJson = {
  term: 5,
  kind: "restore",
  node: "n2",
  at: "2026-03-01T11:30:00.000Z",
  cause: "restore",
  target: COPY.target,
  position: COPY.position,
  previous: { timeline: 4, lsn: "0/4000000" },
  abandoned_timelines: [4],
  disabled_subscriptions: [],
};

function database(more: Partial<NonNullable<RestoreStateJson["database"]>> = {}): RestoreStateJson["database"] {
  const position = { timeline: 4, lsn: "0/4000000" };
  return { position, physical_slots: [], logical_slots: [], subscriptions: [], last_restore: null, ...more };
}

function node(id: string, more: Partial<RestoreStateJson> = {}): RestoreStateJson {
  const idle = { restore_term: 0, is_empty: false, leads_term: null };
  return { node: id, ...idle, copy: COPY, previous: [], database: database(), ...more };
}

function plan(action: CommitAction, states: readonly RestoreStateJson[], only?: string, more: StateResponse[] = []) {
  return planCommit(
    action,
    [...states.map((state) => ({ id: state.node, state })), ...more],
    { nodes: only === undefined ? undefined : [only] },
    NOW,
  );
}

describe("the plan of a commit", () => {
  const leader = node("n2", { leads_term: 4, database: database({ logical_slots: ["cdc"], subscriptions: ["in"] }) });
  const states = [node("n1", { database: database({ physical_slots: ["own"] }) }), leader, node("n3", { copy: null })];

  test.for([
    { loaded: [], masks: true, missing: ["n1", "n2"] },
    { loaded: ["n2"], masks: false, missing: ["n1"] },
    { loaded: ["n1", "n2"], masks: true, missing: undefined },
    { loaded: [], masks: false, missing: undefined },
  ])("refuses a copy that $missing would not mask", ({ loaded, masks, missing }) => {
    const responses = ["n1", "n2"].map((id) => {
      const codes = ["copy_of_other_cluster", ...(loaded.some((each) => each === id) ? ["masking"] : [])];
      return { id, state: node(id, { copy: { ...COPY, notes: codes.map((code) => ({ code, text: "" })) } }) };
    });
    expect(planCommit("commit", responses, { masks }, NOW)).toMatchObject(
      missing === undefined ? { plan: { action: "commit" } } : { refusal: { code: "masking_not_loaded", missing } },
    );
  });

  test("prefers the leader, and lists what is discarded on any node", () => {
    expect(plan("commit", states)).toMatchObject({
      plan: {
        candidates: [{ node: "n2" }, { node: "n1" }],
        cloned: ["n3"],
        discarded: {
          after: COPY.last_commit_at,
          wal_bytes: 2 ** 24,
          logical_slots: ["cdc"],
          physical_slots: ["own"],
          subscriptions: ["in"],
        },
      },
    });
  });

  test("is confirmed with the time, the amount of WAL and the names", { tags: ["wording"] }, () => {
    const planned = plan("commit", states);
    const text = "plan" in planned ? formatCommitPlan(planned.plan, "shop", "n2") : "";
    for (const part of [COPY.last_commit_at, "16 MB", ": cdc", ": own", ": in", "n3"]) expect(text).toContain(part);
  });

  test("is a bootstrap only if every node is empty", () => {
    const empty = (id: string) => node(id, { is_empty: true, database: null });
    expect(plan("commit", [empty("n1"), empty("n2")])).toMatchObject({ plan: { discarded: null } });
    expect(plan("commit", [empty("n1"), node("n2")])).toMatchObject({ plan: { discarded: expect.any(Object) } });
  });

  test("is refused without a copy, and with different copies", () => {
    const differing = [node("n1"), node("n2", { copy: { ...COPY, id: "b2" } })];
    expect(plan("commit", states, "n3")).toMatchObject({ refusal: { code: "no_restored_copy" } });
    expect(plan("commit", differing)).toMatchObject({ refusal: { code: "copies_differ" } });
    expect(plan("commit", differing, "n2")).toMatchObject({ plan: { source: { id: "b2" } } });
  });
});

describe("the plan of an undo", () => {
  const restored = (id: string, undoes: boolean, last_restore: RestoreRecordJson | null = RECORD) =>
    node(id, {
      previous: [{ id: "5", term: 5, directory: "pgdata.previous.5", bytes: 1, undoes }],
      database: database({ last_restore }),
    });

  test("uses only a directory that has the last acknowledged commit", () => {
    expect(plan("undo", [restored("n1", false), restored("n2", true)])).toMatchObject({
      plan: { candidates: [{ node: "n2" }], source: { kind: "previous", term: 5n }, discarded: { after: RECORD.at } },
    });
    expect(plan("undo", [restored("n1", false)])).toMatchObject({ refusal: { code: "no_previous_data" } });
  });

  test.for([null, { ...RECORD, previous: null }])("is refused if nothing was replaced", (record) => {
    expect(plan("undo", [restored("n1", true, record)])).toMatchObject({ refusal: { code: "nothing_to_undo" } });
  });
});

test.for([
  ["no leader", null, RECORD, null],
  ["the leader from before the request", 4, null, null],
  ["a later leader without the record", 6, null, { ok: false, changed: false }],
  ["a later leader with an earlier record", 6, { ...RECORD, term: 3 }, { ok: false, changed: false }],
  ["a leader with the record", 6, RECORD, { ok: true, changed: true, leader: "n1", restore: RECORD }],
  ["a leader with another node's record", 6, { ...RECORD, node: "n3" }, { ok: false, changed: null }],
] as const)("the outcome with %s", ([, leads_term, last_restore, expected]) => {
  const states = [node("n1", { leads_term, database: database({ last_restore }) }), node("n2", { restore_term: 5 })];
  const outcome = outcomeOf(states, { asked: "n2", action: "commit", before: 3, deadlineMs: 0 });
  expect(outcome).toEqual(expected === null ? null : expect.objectContaining(expected));
});

test.for([
  [{ yes: true, isTty: false, typed: "" }, null],
  [{ yes: false, isTty: false, typed: "shop" }, "confirmation_required"],
  [{ yes: false, isTty: true, typed: "y" }, "not_confirmed"],
  [{ yes: false, isTty: true, typed: " shop " }, null],
] as const)("the confirmation with %j", async ([{ yes, isTty, typed }, code]) => {
  const prompter = { isTty, readLine: async () => typed, confirm: async () => true };
  const confirmed = requireConfirmation({ prompter }, { yes }, typeClusterName("shop", "replace the data"));
  expect(
    await confirmed.then(
      () => null,
      (error: { code: string }) => error.code,
    ),
  ).toBe(code);
});
