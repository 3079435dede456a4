import { assert } from "../core/assert.js";
import type { ReloadRequest, ReloadResult } from "../core/messages/admin_requests.js";
import type { SettingsService } from "../core/messages/cluster_settings.js";
import type { Sender } from "../core/messages/nodes.js";
import type { Pooler } from "../core/messages/poolers.js";
import type { Deliver, TransportPort } from "../core/ports.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import type { Route } from "../core/view/route.js";
import type { TlsSource } from "../platform/tls/certificate_reloader.js";
import type { Membership } from "./authorizer.js";
import type { JsonHandler } from "./calls.js";
import type { KnownAddress } from "./channel.js";
import type { DuplicateNode } from "./duplicate_detector.js";
import type { ProtocolRange } from "./envelope.js";
import { isLocal, type ListenAddress } from "./listening.js";
import type { PeerAddress } from "./peer_link.js";
import type { TransportLog } from "./peers.js";
import { Peers } from "./peers.js";
import { PeerServer } from "./server.js";
import type { Address } from "./wire/nodes.js";

export interface TransportTimings {
  readonly heartbeatMs: number;
  readonly rpcDeadlineMs: number;
  /** Long, because the response waits for fencing and WAL replay. */
  readonly recruitDeadlineMs: number;
  /** A stream is abandoned after this long without a message. Spans several heartbeats. */
  readonly silenceMs: number;
}

export interface TransportOptions {
  readonly self: NodeId;
  readonly cluster: string;
  readonly protocol: ProtocolRange;
  readonly listen: ListenAddress;
  /** The configured peers. Others are discovered when they connect and advertise their address. */
  readonly peers: readonly PeerAddress[];
  /** The address that this node advertises. */
  readonly address: Address;
  /** Same as `NodeStatus.sidecarStart`. */
  readonly sidecarStart: string;
  /** This node's certificate and trusted CAs. Null disables TLS. */
  readonly tls: TlsSource | null;
  readonly timings: TransportTimings;
  /** Called for each message, because the system identifier is known only once the node has data. */
  readonly sender: () => Sender;
  /** This node's view of the cluster, as JSON for the CLI. */
  readonly snapshot: () => string;
  /** The leadership history, as JSON for the CLI. Rejects if it cannot be read at the moment. */
  readonly history: () => Promise<string>;
  /** The loaded configuration without passwords, as JSON for the CLI. */
  readonly configuration: () => Promise<string>;
  /** Diagnostics of this node and its host without secrets, as JSON for `quorate support-bundle`. */
  readonly report: () => Promise<string>;
  /** The RPCs of the features. A method without a handler is unimplemented. */
  readonly rpcs: readonly JsonHandler[];
  /** Reloads the node's configuration. Rejects if the configuration cannot be evaluated. */
  readonly reload: (request: ReloadRequest) => Promise<ReloadResult>;
  /** If absent, the calls for cluster-wide settings are unimplemented. */
  readonly settings?: SettingsService;
  /** Used for authorization: among node certificates, only those of data members may run administrative commands. */
  readonly membership: (node: NodeId) => Membership;
  readonly deliver: Deliver;
  /** Called when the IP address of a peer's host name becomes known or changes. */
  readonly addressChanged?: (peer: NodeId) => void;
  /** Called whenever the set of nodes with duplicate instances changes. */
  readonly onDuplicates?: (nodes: readonly DuplicateNode[]) => void;
  /** Called with all subscribed poolers whenever they or their responses change. */
  readonly poolers?: (poolers: readonly Pooler[]) => void;
  readonly log: TransportLog;
}

export interface Transport extends TransportPort {
  /** Starts listening, then connects to the peers. Rejects with a hint if the port is in use. */
  start(): Promise<void>;
  /** Publishes the route to the poolers. Called after each step of the core. */
  route(route: Route): void;
  /** Whether the peer is contacted at its advertised address instead of the configured one. */
  isUsingAlternate(peer: NodeId): boolean;
  /** The IP address of a peer's host name. Null if unknown, or if `host` is already an IP address. */
  addressOf(peer: NodeId, host: string): KnownAddress | null;
  /** The address at which the peer was last reached, or null if it never was. */
  reachedAt(peer: NodeId): Address | null;
  /** The bound port, which differs from the configured one only if that is 0. */
  port(): number;
  /** Completes in bounded time. No events are delivered after this call. */
  close(): Promise<void>;
}

export function createTransport(options: TransportOptions): Transport {
  const { self, timings, deliver, log, sender, snapshot, history, configuration, report, reload, tls } = options;
  const identity = { cluster: options.cluster, protocol: options.protocol };
  const peers = new Peers({
    self,
    identity,
    peers: options.peers,
    caller: { address: options.address, sidecarStart: options.sidecarStart },
    tls,
    timings,
    sender,
    deliver,
    addressChanged: (peer) => options.addressChanged?.(peer),
    log,
  });
  const server = new PeerServer({
    self,
    identity,
    tls,
    local: isLocal(options.listen.host),
    membership: options.membership,
    log,
    heartbeatMs: timings.heartbeatMs,
    sender,
    snapshot,
    history,
    configuration,
    report,
    rpcs: options.rpcs,
    reload,
    settings: options.settings,
    deliver,
    whyUnsupported: (peer) => peers.whyUnsupported(peer),
    watched: (peer, caller) => peers.watchedBy(peer, caller),
    onDuplicates: (nodes) => options.onDuplicates?.(nodes),
    poolers: (poolers) => options.poolers?.(poolers),
  });
  let port: number | undefined;
  return {
    async start() {
      port = await server.listen(options.listen);
      peers.open();
    },
    port() {
      assert(port !== undefined, "the transport must be started first");
      return port;
    },
    async close() {
      peers.close();
      await server.close();
    },
    isUsingAlternate: (peer) => peers.isUsingAlternate(peer),
    addressOf: (peer, host) => peers.addressOf(peer, host),
    reachedAt: (peer) => peers.reachedAt(peer),
    send: (request, credentials) => peers.send(request, credentials),
    answer: (reply) => server.answer(reply),
    route: (route) => server.route(route),
    publish: (status) => server.publish({ status, others: peers.reachedBy(status) }),
  };
}
