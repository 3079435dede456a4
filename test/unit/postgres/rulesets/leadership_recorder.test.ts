import { describe, expect, test } from "vitest";
import type { TermEvidence } from "../../../../src/core/status/term_evidence.js";
import { LeadershipRecorder } from "../../../../src/postgres/rulesets/leadership_recorder.js";
import type { Instance } from "../../../../src/postgres/server/instance.js";
import { SCHEMA_STATE } from "../../../../src/postgres/sql/ruleset_schema.js";

const EVIDENCE: TermEvidence = {
  term: 2n,
  leader: "n1",
  coordinator: "n2",
  cause: "gone",
  recruited: ["n1", "n2"],
  bootstrapping: false,
  startedUnixMs: 1,
  detectMs: 2,
  recruitMs: 3,
  promoteMs: 4,
  establishMs: 5,
};

/** One for each of the three tables, and one that checks whether the table of restores exists. */
const QUERIES_PER_READ = 4;

/** A fake PostgreSQL that records statements and fails those that contain a given word. */
function fakePostgres() {
  const statements: string[] = [];
  let failing: string | null = null;
  let gate: Promise<void> = Promise.resolve();
  const query = async (text: string) => {
    if (text === SCHEMA_STATE) return [{ present: true, untrusted_owner: null, has_rulesets: true }];
    statements.push(text.trim().split("\n")[0] ?? "");
    if (failing !== null && text.includes(failing)) throw new Error(`no ${failing}`);
    await gate;
    if (text.includes("pg_current_wal_flush_lsn")) return [{ flush_lsn: "0/1" }];
    return text.includes("as present") ? [{ present: true }] : [];
  };
  const session = { query };
  const instance = { background: session, withSession: <T>(use: (s: typeof session) => Promise<T>) => use(session) };
  return {
    instance: instance as unknown as Instance,
    count: (word: string) => statements.filter((text) => text.includes(word)).length,
    fail: (word: string | null) => (failing = word),
    /** Delays all responses until the returned function is called. */
    hold: () => {
      let release: () => void = () => undefined;
      gate = new Promise((resolve) => {
        release = resolve;
      });
      return release;
    },
  };
}

function createRecorder(
  postgres: ReturnType<typeof fakePostgres>,
  evidence: () => TermEvidence | null = () => EVIDENCE,
) {
  const warnings: string[] = [];
  let running = true;
  let nowMs = 0;
  const recorder = new LeadershipRecorder({
    instance: () => (running ? postgres.instance : null),
    evidence,
    warn: (text) => warnings.push(text),
    nowMs: () => nowMs,
  });
  const advance = (ms: number) => {
    nowMs += ms;
  };
  return { recorder, warnings, advance, stop: () => (running = false) };
}

describe("term details", () => {
  test("are written once per term, and only when available", async () => {
    const postgres = fakePostgres();
    let known: TermEvidence | null = null;
    const { recorder } = createRecorder(postgres, () => known);
    await recorder.record(postgres.instance);
    expect(postgres.count("insert")).toBe(0);
    known = EVIDENCE;
    await recorder.record(postgres.instance);
    await recorder.record(postgres.instance);
    expect(postgres.count("insert")).toBe(1);
    known = { ...EVIDENCE, term: 3n };
    await recorder.record(postgres.instance);
    expect(postgres.count("insert")).toBe(2);
  });

  test("are written again after a failure, which is reported once", async () => {
    const postgres = fakePostgres();
    const { recorder, warnings } = createRecorder(postgres);
    postgres.fail("insert");
    await recorder.record(postgres.instance);
    await recorder.record(postgres.instance);
    expect(warnings).toEqual([expect.stringContaining("no insert")]);
    expect(postgres.count("rollback")).toBe(2);
    postgres.fail(null);
    await recorder.record(postgres.instance);
    await recorder.record(postgres.instance);
    expect(postgres.count("insert")).toBe(3);
    expect(warnings).toHaveLength(1);
  });
});

describe("reading the history", () => {
  test("shares one query per table among concurrent callers, however slow the response", async () => {
    const postgres = fakePostgres();
    const { recorder, advance } = createRecorder(postgres);
    const release = postgres.hold();
    const first = recorder.read();
    advance(10_000);
    const second = recorder.read();
    release();
    expect(await first).toEqual({ records: [], evidence: [] });
    expect(await second).toBe(await first);
    expect(await recorder.read()).not.toBe(await first);
    expect(await recorder.read()).not.toBe(await first);
    expect(postgres.count("select")).toBe(2 * QUERIES_PER_READ);
  });

  test("returns the leader's last copy after PostgreSQL has stopped, which a new term refreshes at once", async () => {
    const postgres = fakePostgres();
    const { recorder, advance, stop } = createRecorder(postgres);
    await recorder.refreshCopy();
    await recorder.record(postgres.instance);
    const before = postgres.count("select");
    await recorder.refreshCopy();
    advance(59_000);
    await recorder.refreshCopy();
    expect(postgres.count("select") - before).toBe(QUERIES_PER_READ);
    postgres.fail("select");
    advance(1000);
    await recorder.refreshCopy();
    await expect(recorder.read()).rejects.toThrow("no select");
    stop();
    advance(1000);
    expect(await recorder.read()).toEqual({ records: [], evidence: [], cachedAt: expect.any(String) });
  });

  test("reports a failed refresh of the copy once, and again after a success", async () => {
    const postgres = fakePostgres();
    const { recorder, warnings, advance } = createRecorder(postgres);
    const counts = [];
    for (const failing of ["select", "select", null, "select"]) {
      postgres.fail(failing);
      await recorder.refreshCopy();
      advance(60_000);
      counts.push(warnings.length);
    }
    expect(counts).toEqual([1, 1, 1, 2]);
  });

  test("fails without a copy while PostgreSQL is not running", async () => {
    const { recorder, stop } = createRecorder(fakePostgres());
    stop();
    await expect(recorder.read()).rejects.toMatchObject({ code: "postgres_not_running" });
  });
});
