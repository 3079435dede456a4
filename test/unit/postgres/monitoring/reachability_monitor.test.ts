import { DatabaseError } from "pg";
import { expect, test } from "vitest";
import type { PostgresReport } from "../../../../src/core/messages/postgres.js";
import type { Problem } from "../../../../src/core/messages/postgres_facts.js";
import { Duties } from "../../../../src/platform/duties.js";
import { ReachabilityMonitor } from "../../../../src/postgres/monitoring/reachability_monitor.js";

/** Simulates two other nodes. `refuses` holds the connection error for each node. */
function createMonitor() {
  const reports: PostgresReport[] = [];
  const state = { running: ["n2", "n3"], refuses: new Map<string, Error>(), problems: [] as readonly Problem[] };
  const monitor = new ReachabilityMonitor(
    {
      others: () => state.running,
      tryConnect: async (node) => {
        const error = state.refuses.get(node);
        if (error !== undefined) throw error;
      },
      report: (report) => reports.push(report),
      duties: new Duties(() => undefined),
      reportProblems: (_, problems) => {
        state.problems = problems;
      },
    },
    new AbortController().signal,
  );
  const checkTimes = async (count: number) => {
    for (let i = 0; i < count; i++) await monitor.check();
  };
  return { state, reports, checkTimes };
}

const CLOSED = new Error("connect ECONNREFUSED 10.0.0.3:5432");

test("reports a node that repeatedly refuses connections, until it accepts one", async () => {
  const { state, reports, checkTimes } = createMonitor();
  state.refuses.set("n3", CLOSED);
  await checkTimes(2);
  expect([reports, state.problems]).toEqual([[], []]);
  await checkTimes(2);
  expect(reports).toEqual([{ kind: "reachability_observed", unreached: ["n3"] }]);
  expect(state.problems).toMatchObject([{ code: "could_not_follow", text: expect.stringContaining("ECONNREFUSED") }]);
  state.refuses.clear();
  await checkTimes(1);
  expect(reports.at(-1)).toEqual({ kind: "reachability_observed", unreached: [] });
  expect(state.problems).toEqual([]);
});

test("does not report a PostgreSQL that is starting up or known to be stopped", async () => {
  const { state, reports, checkTimes } = createMonitor();
  const starting = new DatabaseError("the database system is starting up", 0, "error");
  starting.code = "57P03";
  state.refuses.set("n2", starting);
  state.refuses.set("n3", CLOSED);
  state.running = ["n2"];
  await checkTimes(4);
  expect(reports).toEqual([]);
});

test("suggests the firewall only if the server is unreachable or pg_hba.conf rejects this node", async () => {
  const hintFor = async (error: Error) => {
    const { state, checkTimes } = createMonitor();
    state.refuses.set("n3", error);
    await checkTimes(3);
    return state.problems[0]?.next;
  };
  const byServer = (code: string) => Object.assign(new DatabaseError("refused", 0, "error"), { code });
  const unreachable = await hintFor(CLOSED);
  const refused = await hintFor(byServer("42501"));
  expect(await hintFor(byServer("28000"))).toBe(unreachable);
  expect(refused).toContain("n3");
  expect(refused).not.toBe(unreachable);
});
