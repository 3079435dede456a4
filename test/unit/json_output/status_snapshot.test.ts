import { describe, expect, test } from "vitest";
import type { NodeStatus } from "../../../src/core/messages/nodes.js";
import { isOnlyWarning } from "../../../src/core/messages/status_codes.js";
import type { RulesetRecord } from "../../../src/core/ruleset/ruleset.js";
import { initialDurable } from "../../../src/core/state/durable.js";
import type { Leading } from "../../../src/core/state/leading.js";
import type { LocalPostgres } from "../../../src/core/state/postgres.js";
import { initialState } from "../../../src/core/state/state.js";
import { timingsFrom } from "../../../src/core/timings.js";
import { buildSnapshot } from "../../../src/json_output/status_snapshot.js";
import { ReplayMeter } from "../../../src/sidecar/event_loop/replay_meter.js";
import { makeLeader, nodeAt } from "../core/term/lease_nodes.js";
import { STATUS } from "../sidecar/http/fake_view.js";

const NOW_MS = 60_000;

interface SnapshotOptions {
  readonly lastContactMsAgo?: number;
  readonly rulesets?: readonly RulesetRecord[];
  readonly observers?: readonly string[];
  readonly rates?: ReplayMeter;
  readonly server?: Partial<LocalPostgres>;
}

/** Builds the snapshot of n1 from the statuses of its peers and its own rulesets. */
function snapshotWith(
  reported: Readonly<Record<string, Partial<NodeStatus> | null>>,
  { lastContactMsAgo = 0, rulesets = [], observers = [], rates = new ReplayMeter(), server }: SnapshotOptions = {},
) {
  const ids = ["n1", ...Object.keys(reported)];
  const config = {
    self: "n1",
    sidecarStart: "n1.1",
    initial: { policy: "majority", nodes: ids.map((id) => ({ id, labels: {} })) } as const,
    timings: timingsFrom(1500),
    host: "n1",
    postgresPort: 1,
    postgresVersion: null,
    quorateVersion: "0.9.0",
    dataDir: "data",
    sidecarPid: 1,
    unixOffsetMs: 0,
    admitObservers: false,
    observers,
  };
  const data = { present: false, previousDataKept: false };
  const state = initialState(config, initialDurable("shop", "n1", "n1-a"), data, NOW_MS);
  const peers = Object.fromEntries(
    Object.entries(reported).map(([id, overrides]) => {
      const status = overrides === null ? null : { ...STATUS, node: id, ...overrides };
      return [id, { id, status, connected: lastContactMsAgo === 0, lost: "it closed the connection" }];
    }),
  ) as unknown as typeof state.volatile.peers;
  const lastContactMs = Object.fromEntries(Object.keys(reported).map((id) => [id, NOW_MS - lastContactMsAgo]));
  const postgres = { ...state.volatile.postgres, rulesets, ...server };
  const addresses = ids.map((id) => ({ id, host: id, postgresPort: 1, labels: {}, dataDir: "data" }));
  const observed = { ...state, volatile: { ...state.volatile, peers, lastContactMs, postgres } };
  return buildSnapshot(observed, { cluster: "shop", addresses, superuser: "postgres" }, rates);
}

/** Returns the `why_not` field that n1 reports for n2. */
function whyNot(
  reported: Partial<NodeStatus>,
  lastContactMsAgo = 0,
  rulesets: readonly RulesetRecord[] = [],
  observers: readonly string[] = [],
) {
  return snapshotWith({ n2: reported }, { lastContactMsAgo, rulesets, observers }).nodes[1]?.why_not;
}

test("each node has the version that it reports, and null if it was never reachable", () => {
  const { nodes } = snapshotWith({ n2: { facts: { ...STATUS.facts, quorateVersion: "0.8.0" } }, n3: null });
  expect(nodes.map((node) => node.quorate_version)).toEqual(["0.9.0", "0.8.0", null]);
});

test("a node whose authentication rules differ has a warning, unless it or the other node reports no digest", () => {
  const digests = (facts: Partial<NodeStatus["facts"]>) => ({ facts: { ...STATUS.facts, ...facts } });
  const { nodes } = snapshotWith({
    n2: digests({ hbaDigest: "a" }),
    n3: digests({ hbaDigest: "a", identDigest: "x" }),
    n4: digests({ hbaDigest: "b", identDigest: "y" }),
    n5: {},
  });
  const codes = nodes.map(({ troubles }) => troubles?.map(({ code }) => code));
  expect(codes).toEqual([[], [], [], ["hba_differs", "ident_differs"], []]);
  expect(nodes[3]?.troubles?.every(isOnlyWarning)).toBe(true);
});

test("a sidecar that announced a restart is reported as restarting until its deadline", {
  tags: ["wording"],
}, () => {
  const reported = { backWithinMs: 9_000 };
  expect(whyNot(reported, 2_000)).toBe(
    "sidecar is restarting and is expected back within 7 s; PostgreSQL is still running",
  );
  expect(whyNot(reported, 9_000)).toBe("sidecar is unreachable: it closed the connection");
});

test("a configured observer is not reported as waiting for a join, and shows its own reason", {
  tags: ["wording"],
}, () => {
  const rulesets = [
    {
      number: { term: 2n, subterm: 0 },
      state: "proposed",
      ruleset: { policy: "majority", members: [{ id: "n1", incarnation: "n1-a", labels: {}, eligible: true }] },
      writtenBy: "n1",
    },
  ] as const;
  const reported = { whyNot: "no space left for a clone", position: { timeline: 0n, lsn: 0n }, streaming: false };
  expect(whyNot(reported, 0, rulesets)).toBe("node is not a member and is waiting for `quorate join n2`");
  expect(whyNot(reported, 0, rulesets, ["n2"])).toBe(reported.whyNot);
});

test("a member that returns without its state reports the wipe, or the old data that it found", {
  tags: ["wording"],
}, () => {
  const members = ["n1", "n2"].map((id) => ({ id, incarnation: `${id}-a`, labels: {}, eligible: true }));
  const ruleset = { policy: "majority", members } as const;
  const rulesets = [{ number: { term: 2n, subterm: 0 }, state: "proposed", ruleset, writtenBy: "n1" }] as const;
  const wiped = { incarnation: "n2-b", whyNot: "it holds a Postgres that its state file does not know" };
  expect(whyNot({ ...wiped, whyNot: null }, 0, rulesets)).toMatch(/^node was wiped .* automatically readmitted it$/);
  const full = "no space left for a clone";
  expect(whyNot({ ...wiped, whyNot: full }, 0, rulesets)).toMatch(
    new RegExp(`^node was wiped .* automatically readmitted it; current state: ${full}$`),
  );
  const inspected = { systemIdentifier: "1", position: { timeline: 2n, lsn: 3n }, highestTimeline: 2n };
  const unmanaged = { ...inspected, running: false, primary: false, sample: null, compared: [], objections: [] };
  expect(whyNot({ ...wiped, unmanaged }, 0, rulesets)).toBe(wiped.whyNot);
});

test("losing the leader is not tolerated while the standby is behind the WAL that the witness retains", () => {
  const member = (id: string) => ({ id, incarnation: `${id}-a`, labels: {}, eligible: id !== "n4" });
  const members = [member("n2"), member("n3"), { ...member("n4"), witness: true as const }];
  const record: RulesetRecord = {
    number: { term: 2n, subterm: 0 },
    state: "proposed",
    ruleset: { policy: "majority", members },
    writtenBy: "n2",
  };
  const reported = (id: string, flushLsn: bigint) => ({
    incarnation: `${id}-a`,
    term: 2n,
    leader: "n2",
    rulesets: [record],
    role: id === "n2" ? ("leader" as const) : ("follower" as const),
    streaming: id !== "n2",
    flushLsn,
  });
  const survives = (flushLsn: bigint) =>
    snapshotWith({
      n2: reported("n2", 90n),
      n3: reported("n3", flushLsn),
      n4: { ...reported("n4", 90n), witness: { from: 50n } },
    }).survives;
  expect(survives(50n)).toContainEqual(["n2"]);
  expect(survives(49n)).not.toContainEqual(["n2"]);
});

test("a witness that was never reachable is identified from the ruleset", () => {
  const members = ["n1", "n2", "n3"].map((id) => ({ id, incarnation: `${id}-a`, labels: {}, eligible: id !== "n3" }));
  const ruleset = { policy: "majority", members: members.map((m) => (m.id === "n3" ? { ...m, witness: true } : m)) };
  const rulesets = [{ number: { term: 2n, subterm: 0 }, state: "proposed", ruleset, writtenBy: "n1" }];
  const { nodes } = snapshotWith({ n2: {}, n3: null }, { rulesets: rulesets as readonly RulesetRecord[] });
  expect(nodes.map((node) => ["wal_from" in node, node.wal_from])).toEqual([
    [false, undefined],
    [false, undefined],
    [true, null],
  ]);
});

describe("replay lag and the expected failover time", () => {
  const MB = 2 ** 20;
  const at = (flushed: number, replayed: number) => ({
    flushLsn: BigInt(flushed * MB),
    replayLsn: BigInt(replayed * MB),
  });

  /** n2 leads n3 and n4. The snapshot is that of the observer n1. */
  function clusterSnapshot(change: Record<string, Partial<NodeStatus>>, rates = new ReplayMeter(), notEligible = "") {
    const members = ["n2", "n3", "n4"].map((id) => ({
      id,
      incarnation: `${id}-a`,
      labels: {},
      eligible: id !== notEligible,
    }));
    const ruleset = { policy: "majority", members } as const;
    const rulesets = [{ number: { term: 2n, subterm: 0 }, state: "proposed", ruleset, writtenBy: "n2" }] as const;
    const reported = members.map(({ id, incarnation }) => {
      const role = id === "n2" ? {} : { role: "follower", established: false, streaming: true };
      return [id, { incarnation, term: 2n, leader: "n2", rulesets, ...role, ...change[id] }];
    });
    return snapshotWith(Object.fromEntries(reported), { rulesets, rates });
  }

  test("a lagging standby does not delay a failover while another has the same WAL", () => {
    const { nodes, failover_estimate } = clusterSnapshot({ n3: at(1001, 1), n4: at(1001, 1001) });
    expect(nodes.map((node) => node.replay_lag_bytes)).toEqual([null, null, 1000 * MB, 0]);
    expect(nodes[2]).toMatchObject({ replay_lag_ms: 20_000, replay_bytes_per_s: null });
    expect(failover_estimate).toMatchObject({ candidate: "n4", total_ms: 2200, replay_percent: null });
  });

  test("the candidate also has to replay the WAL that only another standby has flushed", () => {
    const estimate = clusterSnapshot({ n3: at(1001, 1), n4: at(901, 901) }).failover_estimate;
    expect(estimate).toMatchObject({ candidate: "n4", replay_bytes: 100 * MB, total_ms: 4200 });
  });

  test("a lagging standby delays a failover if no other node may lead", () => {
    const slow = { candidate: "n3", total_ms: 22_200, rate_measured: false };
    expect(clusterSnapshot({ n3: at(1001, 1), n4: at(1001, 1001) }, undefined, "n4").failover_estimate).toMatchObject(
      slow,
    );
  });

  test("there is no estimate if the cluster would not survive the loss of the leader", () => {
    expect(clusterSnapshot({ n3: at(9, 9), n4: { ...at(9, 9), voter: false } }).failover_estimate).toBeNull();
  });

  test("an election shows the progress of replay at the measured rate", () => {
    const rates = new ReplayMeter();
    rates.record("n3", at(1000, 0), 0);
    rates.record("n3", at(1000, 250), 2000);
    const none = { role: "none", term: 0n, leader: null, established: false, streaming: false } as const;
    const electing = (replayed: number) =>
      clusterSnapshot({ n2: none, n3: { ...none, ...at(1000, replayed) }, n4: { ...none, ...at(1000, 100) } }, rates);
    expect(electing(250).failover_estimate).toEqual({
      candidate: "n3",
      total_ms: 6000,
      replay_ms: 6000,
      replay_bytes: 750 * MB,
      rate_measured: true,
      replay_percent: 25,
    });
    expect(electing(1000).failover_estimate).toBeNull();
  });
});

test("does not advise starting a running node that an election is waiting for", () => {
  const blocked = { code: "founding_incomplete", reason: "waiting", missing: ["n3"], nextStep: "START" } as const;
  const empty = { role: "none", leader: null, established: false, systemIdentifier: null } as const;
  const n3 = { ...empty, postgres: "failed", whyNot: "FAULT" } as const;
  expect(snapshotWith({ n2: { ...empty, blocked }, n3 }).blocked?.next_step).toContain("FAULT");
  expect(snapshotWith({ n2: { ...empty, blocked }, n3: null }).blocked?.next_step).toBe("START");
});

test("an established leader reports that it rejects clients until its client access is open", () => {
  const ctx = nodeAt("n1", NOW_MS);
  makeLeader(ctx, NOW_MS);
  const more = {
    syncStandbyNames: "",
    senders: {},
    displaced: {},
    request: {},
    history: null,
    relays: [],
    quorumLsn: null,
  };
  ctx.set({ leading: { ...ctx.volatile.leading, ...more } as unknown as Leading });
  const options = { cluster: "shop", addresses: [], superuser: "postgres" };
  const rejectsClients = () => buildSnapshot(ctx.state(), options, new ReplayMeter()).rejects_clients;
  expect(rejectsClients()).toBe(true);
  ctx.setPostgres({ clientAccess: "open" });
  expect(rejectsClients()).toBeUndefined();
});

test("pending restarts are unknown until the sidecar has checked the running server", () => {
  const pendingAfterCheckOf = (postmasterPid: number | null) => {
    const settings = postmasterPid === null ? null : { postmasterPid, pending: [], held: [] };
    return snapshotWith({}, { server: { process: "running", postmasterPid: 7, settings } }).nodes[0]?.pending_restart;
  };
  expect([null, 6, 7].map(pendingAfterCheckOf)).toEqual([null, null, []]);
  expect(snapshotWith({}).nodes[0]?.pending_restart).toEqual([]);
});
