import { NO_FINDINGS } from "../../../../src/core/messages/informational.js";
import type { NodeStatus } from "../../../../src/core/messages/nodes.js";
import { NEVER_PAUSED } from "../../../../src/core/messages/nodes.js";
import type { Snapshot } from "../../../../src/json_output/status_snapshot.js";
import type { LocalNodeView, View } from "../../../../src/sidecar/http/view.js";

/** View fixtures for n1 and n2 in a cluster of three: n1 leads term 3, and the others are streaming. */

export const STATUS: NodeStatus = {
  ...NO_FINDINGS,
  node: "n1",
  incarnation: "n1-a",
  sidecarStart: "b",
  systemIdentifier: "7000000000000000001",
  initial: "",
  promise: 3n,
  promises: [],
  seen: [],
  change: null,
  enforced: null,
  pause: NEVER_PAUSED,
  role: "leader",
  term: 3n,
  leader: "n1",
  established: true,
  checkpointed: true,
  awaitsCheckpoint: false,
  restoreTerm: 0n,
  interlocks: {},
  streaming: false,
  voter: true,
  whyNot: null,
  postgres: "running",
  room: { freeBytes: 50 * 2 ** 30, lacking: false },
  ledUntil: 0n,
  fencedUntil: 0n,
  suspects: 0n,
  electing: 0n,
  backWithinMs: 0,
  awaitsMs: 0,
  flushLsn: 0x3000400n,
  replayLsn: null,
  quorumLsn: 0x3000300n,
  blocked: null,
  leaseAsk: null,
  leaseGrant: null,
  position: { timeline: 3n, lsn: 0x3000400n },
  rulesets: [
    {
      number: { term: 3n, subterm: 0 },
      state: "proposed",
      writtenBy: "n1",
      ruleset: {
        policy: "majority",
        members: ["n1", "n2", "n3"].map((id) => ({ id, incarnation: `${id}-a`, labels: {}, eligible: true })),
      },
    },
  ],
  facts: {
    postgresVersion: "15.18",
    host: "10.0.0.1",
    postgresPort: 5432,
    labels: { zone: "a" },
    sidecarPid: 1,
    postmasterPid: 2,
    dataDir: "/data",
    phases: null,
    rejoin: null,
  },
};

const LEADER_STATE: LocalNodeView = {
  id: "n1",
  leads: true,
  alive: true,
  clientAccessOpen: true,
  standby: false,
  status: STATUS,
  leaseLeftMs: null,
  suspended: false,
  history: {
    timeline: 3n,
    ancestors: [
      { timeline: 1n, end: 0x2000000n },
      { timeline: 2n, end: 0x3000000n },
    ],
  },
};

const FOLLOWER_STATE: LocalNodeView = {
  ...LEADER_STATE,
  id: "n2",
  leads: false,
  standby: true,
  status: {
    ...STATUS,
    node: "n2",
    role: "follower",
    established: false,
    checkpointed: false,
    streaming: true,
    quorumLsn: null,
    flushLsn: 0x3000300n,
    replayLsn: 0x3000200n,
  },
};

type Row = Snapshot["nodes"][number];

export function row(id: string, change: Partial<Row> = {}): Row {
  const leads = id === "n1";
  return {
    id,
    role: leads ? "leader" : "follower",
    reachable: true,
    postgres: "running",
    version: "15.18",
    host: `10.0.0.${id.slice(1)}`,
    port: 5432,
    labels: {},
    term: 3,
    timeline: 3,
    promise: 3,
    flush_lsn: leads ? "0/3000400" : "0/3000300",
    replay_lsn: leads ? null : "0/3000200",
    lag_bytes: leads ? 0 : 256,
    replay_lag_bytes: leads ? null : 256,
    replay_lag_ms: leads ? null : 0,
    replay_bytes_per_s: null,
    free_bytes: 50 * 2 ** 30,
    ack_age_ms: leads ? null : 40,
    seen_age_ms: leads ? 0 : 100,
    streaming: !leads,
    voter: true,
    eligible: true,
    why_not: null,
    sidecar_pid: 1,
    quorate_version: "0.9.0",
    postmaster_pid: 2,
    data_dir: "/data",
    phases: null,
    rejoin: null,
    ...change,
  } as Row;
}

export const CLUSTER: Snapshot = {
  schema: "quorate.status/1",
  cluster: "shop",
  system_identifier: "7000000000000000001",
  term: 3,
  leader: "n1",
  established: true,
  poolers: [],
  restore_term: 0,
  paused: false,
  pause: { number: 0, by: null },
  quorum_lsn: "0/3000300",
  ruleset: {
    number: [3, 0],
    decided: true,
    durable_standby_reads: "all",
    policy: "majority",
    cohort: ["n1", "n2", "n3"],
    members: ["n1", "n2", "n3"].map((id) => ({ id, labels: {}, lead: true, priority: 1 })),
  },
  enforced_by: "native",
  survives: [["n2"], ["n3"]],
  failover_estimate: {
    candidate: "n2",
    total_ms: 1500,
    replay_ms: 0,
    replay_bytes: 256,
    rate_measured: false,
    replay_percent: null,
  },
  enforced: null,
  change: null,
  orders: [],
  spare: [["n2"], ["n3"]],
  timeline: { id: 3, parent: 2, switch_lsn: "0/3000100", ancestors: [{ id: 2, end_lsn: "0/3000100" }] },
  lease: null,
  blocked: null,
  uri: null,
  nodes: ["n1", "n2", "n3"].map((id) => row(id)),
};

export function view(own: LocalNodeView, cluster: Partial<Snapshot> = {}): View {
  return { local: own, cluster: () => ({ ...CLUSTER, ...cluster }) };
}

export function leader(change: Partial<LocalNodeView> = {}, cluster: Partial<Snapshot> = {}): View {
  return view({ ...LEADER_STATE, ...change }, cluster);
}

export function follower(change: Partial<LocalNodeView> = {}, cluster: Partial<Snapshot> = {}): View {
  return view({ ...FOLLOWER_STATE, ...change }, cluster);
}

/** A standby that has promised a term and stopped replication: in recovery, but without a leader. */
export function detachedStandby(): View {
  const status: NodeStatus = { ...FOLLOWER_STATE.status, role: "none", term: 0n, leader: null, streaming: false };
  return follower({ status }, { leader: null, established: false });
}
