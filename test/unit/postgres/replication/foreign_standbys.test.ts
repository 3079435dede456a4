import { describe, expect, it, onTestFinished } from "vitest";
import type { Problem } from "../../../../src/core/messages/postgres_facts.js";
import { sendersOf } from "../../../../src/postgres/monitoring/observer.js";
import { ForeignStandbys, REPORT_FOR_MS } from "../../../../src/postgres/replication/foreign_standbys.js";
import type { LeaderView } from "../../../../src/postgres/replication/observe.js";
import type { SqlRunner } from "../../../../src/postgres/session/runner.js";
import { TERMINATE_BACKENDS } from "../../../../src/postgres/sql/replication.js";

interface Connection {
  readonly pid: number;
  readonly name: string;
  readonly role: string;
  readonly slot: string | null;
}

const NAMES = 'ANY 1 ("n2@7")';
const MEMBER: Connection = { pid: 1, name: "n2@7", role: "replicator", slot: "quorate_n2_8f3a" };
const OUTSIDER: Connection = { pid: 2, name: "n2@7", role: "dr", slot: null };

function viewOf(connections: readonly Connection[], names = NAMES): LeaderView {
  const lsns = { sentLsn: 1n, writeLsn: 1n, flushLsn: 1n, replayLsn: 1n };
  const walsenders = connections.map(({ pid, name, slot }) => ({
    applicationName: name,
    backendPid: pid,
    state: "streaming",
    slot,
    ...lsns,
  }));
  return { kind: "leader", names, flushLsn: 1n, walsenders };
}

/** A primary whose queries return `responses` first, and then its `connections`. */
function primary(connections: Connection[], responses: Connection[][] = []) {
  const state = { connections, nowMs: 0, queries: 0, terminated: [] as number[], problems: [] as readonly Problem[] };
  const query = async (sql: string, [values]: readonly (readonly unknown[])[]) => {
    state.queries++;
    if (sql !== TERMINATE_BACKENDS)
      return (responses.shift() ?? state.connections).filter(({ name }) => values?.includes(name.toLowerCase()));
    state.terminated.push(...(values as number[]));
    state.connections = state.connections.filter(({ pid }) => !values?.includes(pid));
    return [];
  };
  const shutdown = new AbortController();
  onTestFinished(() => shutdown.abort());
  const monitor = new ForeignStandbys({
    replicationUser: "replicator",
    followers: () => ["n2", "n3"].map((id) => ({ id, incarnation: "8f3a" })),
    session: () => ({ query }) as unknown as SqlRunner,
    reportProblems: (_, problems) => {
      state.problems = problems;
    },
    warn: () => undefined,
    nowMs: () => state.nowMs,
    shutdownSignal: shutdown.signal,
  });
  return { state, observe: (names?: string) => monitor.observe(viewOf(state.connections, names)) };
}

describe("standbys with a member's name", () => {
  it("checks a member's connection once, and accepts it while it exits", async () => {
    const { state, observe } = primary([MEMBER]);
    await observe();
    state.connections = [{ ...MEMBER, slot: null }];
    await observe();
    expect(state).toMatchObject({ queries: 1, terminated: [], problems: [] });
  });

  it("accepts a member whose slot appears only in the second query", async () => {
    const { state, observe } = primary([MEMBER], [[{ ...MEMBER, slot: null }]]);
    await observe();
    expect(state).toMatchObject({ terminated: [], problems: [] });
  });

  it.each<Partial<Connection>>([
    { slot: null },
    { slot: "dr" },
    { slot: "quorate_n3_8f3a" },
    { slot: "quorate_n2_x_8f3a" },
    { role: "dr" },
    { name: "n3@7", slot: null },
  ])("terminates a connection with %o", async (difference) => {
    const { state, observe } = primary([MEMBER, { ...MEMBER, pid: 2, ...difference }]);
    await observe();
    expect(state).toMatchObject({ terminated: [2], problems: [{ code: "foreign_standby" }] });
  });

  it("accepts the connection with which a single member acknowledges its commits", async () => {
    const { state, observe } = primary([{ pid: 3, name: "n1/own@7", role: "quorate_sidecar", slot: null }]);
    await observe('ANY 1 ("n1/own@7")');
    expect(state).toMatchObject({ terminated: [], problems: [] });
  });

  it("finds a returning standby between observations, and reports it until it has stayed away", async () => {
    const { state, observe } = primary([OUTSIDER]);
    await observe();
    state.nowMs = REPORT_FOR_MS;
    state.connections = [{ ...OUTSIDER, pid: 3 }];
    await expect.poll(() => state.terminated).toEqual([2, 3]);
    state.nowMs = 2 * REPORT_FOR_MS;
    const { queries } = state;
    await expect.poll(() => state.queries).toBeGreaterThan(queries);
    expect(state.problems).toMatchObject([{ code: "foreign_standby" }]);
    state.nowMs++;
    await expect.poll(() => state.problems).toEqual([]);
  });

  it("counts only a connection on the member's own slot toward the quorum LSN", () => {
    const view = viewOf([{ ...OUTSIDER, slot: "dr" }, OUTSIDER, MEMBER]);
    expect(sendersOf(view).map(({ pid }) => pid)).toEqual([MEMBER.pid]);
  });
});
