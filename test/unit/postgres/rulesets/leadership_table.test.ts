import { expect, test } from "vitest";
import { readLeadershipLog } from "../../../../src/postgres/rulesets/leadership_table.js";
import type { SqlRunner } from "../../../../src/postgres/session/runner.js";
import { SCHEMA_STATE } from "../../../../src/postgres/sql/ruleset_schema.js";

const TERMS = 2_000;
const PHASES = { started_unix_ms: null, detect_ms: null, recruit_ms: null, promote_ms: 1, establish_ms: 1 };
const EVIDENCE = { coordinator: "n1", cause: "failover", recruited: ["n1"], founding: false, ...PHASES };
const OUTAGE = { served_term: 1, term: 2, reason: "no_leader", from_unix_ms: 1, to_unix_ms: 2, upper_bound: false };

test("the event loop runs while a long history is parsed", async () => {
  let turn = 0;
  const rowsByTurn = new Map<number, Set<number>>();
  const rows = Array.from({ length: TERMS }, (_, i) => ({
    term: String(TERMS - i),
    leader: "n1",
    get evidence() {
      rowsByTurn.getOrInsert(turn, new Set()).add(i);
      return JSON.stringify(TERMS - i === OUTAGE.term ? { ...EVIDENCE, outages: [OUTAGE] } : EVIDENCE);
    },
  }));
  const query = async (sql: string) => {
    if (sql === SCHEMA_STATE) return [{ present: true, untrusted_owner: null }];
    if (sql.includes("to_regclass")) return [{ present: false }];
    return sql.includes("from quorate.leadership_history") ? rows : [];
  };
  let immediate = setImmediate(function count() {
    turn++;
    immediate = setImmediate(count);
  });
  const log = await readLeadershipLog({ query } as SqlRunner).finally(() => clearImmediate(immediate));
  expect(log.evidence).toHaveLength(TERMS);
  expect(log.outages).toEqual([OUTAGE]);
  expect(Math.max(...rowsByTurn.values().map(({ size }) => size))).toBeLessThanOrEqual(TERMS / 4);
});
