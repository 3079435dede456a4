import { NO_FINDINGS } from "../../../src/core/messages/informational.js";
import type { NodeStatus, RecruitRequest, Sender } from "../../../src/core/messages/nodes.js";
import { NEVER_PAUSED } from "../../../src/core/messages/nodes.js";
import type { Credentials, IncomingEvent } from "../../../src/core/ports.js";
import type { NodeId } from "../../../src/core/ruleset/ruleset.js";
import { POSITION_EMPTY } from "../../../src/core/wal/position.js";
import { PROTOCOL } from "../../../src/grpc/envelope.js";
import type { PeerAddress } from "../../../src/grpc/peer_link.js";
import type { Transport, TransportOptions } from "../../../src/grpc/transport.js";
import { createTransport } from "../../../src/grpc/transport.js";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { waitFor } from "../../cluster/harness/waiting.js";

/** The transports in this file are real, listen on loopback, and record everything they receive. */

export const HOST = "127.0.0.1";
export const TIMINGS = { heartbeatMs: 50, rpcDeadlineMs: 1_000, recruitDeadlineMs: 5_000, silenceMs: 400 };
/** Timeouts that never expire, however busy the machine is. */
export const LONG_TIMEOUTS = { ...TIMINGS, rpcDeadlineMs: 600_000, silenceMs: 600_000 };

/** The received events, by kind. */
type Arrivals = { readonly [A in IncomingEvent as A["kind"]]: A };
type Kind = keyof Arrivals;

export interface Recorded<K extends Kind = Kind> {
  readonly arrival: Arrivals[K];
  readonly credentials: Credentials | null;
}

export interface TestPeer {
  readonly id: string;
  readonly transport: Transport;
  readonly recorded: readonly Recorded[];
  of<K extends Kind>(kind: K): readonly Recorded<K>[];
  /** Returns the first event of this kind, and throws if there is none. */
  first<K extends Kind>(kind: K): Arrivals[K];
}

const open = new Set<Transport>();

export async function closeAll(): Promise<void> {
  await Promise.all([...open].map((transport) => transport.close()));
  open.clear();
}

/** `deliver` is called with each event after it has been recorded. */
export type TestPeerOptions = Partial<TransportOptions> & {
  readonly id: string;
  readonly port: number;
  readonly peers: readonly PeerAddress[];
};

export function createPeer({ id, port, peers, deliver = () => {}, ...rest }: TestPeerOptions): TestPeer {
  const recorded: Recorded[] = [];
  const transport = createTransport({
    rpcs: [],
    self: id,
    cluster: "shop",
    protocol: PROTOCOL,
    listen: { host: HOST, port },
    peers,
    address: { host: HOST, port },
    sidecarStart: "b1",
    tls: null,
    timings: TIMINGS,
    sender: () => senderOf(id),
    membership: () => "member",
    snapshot: () => `{"asked":"${id}"}`,
    history: () => Promise.reject(new Error("it keeps none")),
    configuration: () => Promise.reject(new Error("it has none")),
    report: () => Promise.reject(new Error("no report is available")),
    reload: () => Promise.reject(new Error("it has none")),
    deliver: (arrival, credentials = null) => {
      recorded.push({ arrival, credentials });
      deliver(arrival, credentials);
    },
    log: { info: () => {}, warn: () => {} },
    ...rest,
  });
  open.add(transport);
  const of = <K extends Kind>(kind: K) => recorded.filter((entry): entry is Recorded<K> => entry.arrival.kind === kind);
  const first = <K extends Kind>(kind: K) => {
    const [entry] = of(kind);
    if (entry === undefined) throw new Error(`${id} has received no ${kind} event`);
    return entry.arrival;
  };
  return { id, transport, recorded, of, first };
}

export const RECRUIT: RecruitRequest = {
  term: 7n,
  acceptsUnreplayed: true,
  attempt: { node: "n1", nonce: "x1" },
  seen: { node: "n2", incarnation: "inc-n2", term: 6n, sidecarStart: "b1", end: { sidecarStart: "b2", lsn: 1n } },
};

export function recruit({ transport }: TestPeer, to: NodeId): void {
  transport.send({ kind: "send_recruit", to, request: RECRUIT }, null);
}

export function senderOf(node: string): Sender {
  return { node, incarnation: `inc-${node}`, systemIdentifier: null };
}

export function address(id: string, port: number): PeerAddress {
  return { id, host: HOST, port };
}

/** Returns a free port that an outgoing connection of another test cannot take. */
export async function freePort(): Promise<number> {
  const [port] = await freePorts(1);
  if (port === undefined) throw new Error("could not allocate a port");
  return port;
}

/** Waits for a condition and returns the elapsed time in ms. Throws on timeout. */
export async function until(what: string, condition: () => boolean, deadlineMs = 15_000): Promise<number> {
  const startedMs = performance.now();
  await waitFor(what, deadlineMs, condition, 2);
  return performance.now() - startedMs;
}

export function sampleStatus(node: string, change: Partial<NodeStatus> = {}): NodeStatus {
  return {
    ...NO_FINDINGS,
    node,
    incarnation: `inc-${node}`,
    sidecarStart: "b1",
    systemIdentifier: null,
    initial: "majority; n1{} n2{} n3{}",
    promise: 0n,
    promises: [],
    role: "none",
    term: 0n,
    leader: null,
    established: false,
    checkpointed: false,
    awaitsCheckpoint: false,
    restoreTerm: 0n,
    interlocks: {},
    streaming: false,
    position: POSITION_EMPTY,
    rulesets: [],
    voter: true,
    whyNot: null,
    postgres: "stopped",
    ledUntil: 0n,
    suspects: 0n,
    electing: 0n,
    flushLsn: null,
    replayLsn: null,
    quorumLsn: null,
    blocked: null,
    fencedUntil: 0n,
    backWithinMs: 0,
    awaitsMs: 0,
    leaseAsk: null,
    leaseGrant: null,
    seen: [],
    pause: NEVER_PAUSED,
    change: null,
    enforced: null,
    facts: {
      postgresVersion: null,
      host: HOST,
      postgresPort: 5432,
      labels: {},
      sidecarPid: 1,
      postmasterPid: null,
      dataDir: "data",
      phases: null,
      rejoin: null,
      quorateVersion: "0.9.0",
    },
    ...change,
  };
}
