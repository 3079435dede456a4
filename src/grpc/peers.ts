import { assert } from "../core/assert.js";
import { withHint } from "../core/failure.js";
import type { Request } from "../core/messages/effects.js";
import type { Unreachable } from "../core/messages/events.js";
import type { NodeStatus, Refusal, Sender } from "../core/messages/nodes.js";
import type { Credentials, Deliver } from "../core/ports.js";
import {
  describeUnsupportedVersion,
  isUnsupportedVersion,
  UNREPORTED_VERSION,
  UPGRADE_HINT,
} from "../core/releases.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { memberOf } from "../core/ruleset/ruleset.js";
import { TERM_NONE } from "../core/wal/position.js";
import type { TlsSource } from "../platform/tls/certificate_reloader.js";
import { type Call, NODE_CALLS } from "./calls.js";
import type { KnownAddress, Reply } from "./channel.js";
import type { ClusterIdentity, Envelope } from "./envelope.js";
import { checkCompatibility } from "./envelope.js";
import type { PeerAddress, ReadStatus } from "./peer_link.js";
import { PeerLink } from "./peer_link.js";
import type { Codec } from "./wire/codec.js";
import { WIRE_LIMITS } from "./wire/limits.js";
import { type StatusUpdate, type WatchingNode, watchRequest, watchUpdate } from "./wire/nodes.js";

/** The subset of pino's logger that the transport uses. */
export interface TransportLog {
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
}

export interface PeersOptions {
  readonly self: NodeId;
  readonly identity: ClusterIdentity;
  readonly peers: readonly PeerAddress[];
  /** How this node identifies itself in Watch requests. */
  readonly caller: WatchingNode;
  /** Null disables TLS. */
  readonly tls: TlsSource | null;
  readonly timings: { readonly rpcDeadlineMs: number; readonly recruitDeadlineMs: number; readonly silenceMs: number };
  readonly sender: () => Sender;
  readonly deliver: Deliver;
  /** Called when the IP address of a peer's host name becomes known or changes. */
  readonly addressChanged: (peer: NodeId) => void;
  readonly log: TransportLog;
}

type Refused = { readonly ok: false; readonly refusal: Refusal };

/** Keeps the addresses of nodes that are members of a ruleset in this status. */
function memberAddresses({ rulesets }: NodeStatus, addresses: readonly PeerAddress[]): PeerAddress[] {
  return addresses.filter(({ id }) =>
    rulesets.some(({ ruleset }) => ruleset !== null && memberOf(ruleset, id) !== undefined),
  );
}

/** The client side of the transport, with one link per peer. Every request produces exactly one result. */
export class Peers {
  private readonly links = new Map<NodeId, PeerLink>();
  /** Peers whose address was learned only from other nodes. */
  private readonly learnedIndirectly = new Set<NodeId>();
  /** The version of each peer whose last status came from a release that is too old. */
  private readonly unsupported = new Map<NodeId, string>();
  private closed = false;

  constructor(private readonly options: PeersOptions) {
    for (const peer of options.peers) {
      assert(peer.id !== options.self, `${options.self} must not be its own peer`);
      this.links.set(peer.id, this.link(peer));
    }
  }

  open(): void {
    for (const link of this.links.values()) link.open();
  }

  /**
   * A peer has subscribed to this node, so it is running. A peer missing from the configuration is contacted at its
   * advertised address, which is how a joining node is discovered. For a known peer that address is an alternate, in
   * case it was relocated.
   */
  watchedBy(peer: NodeId, { address, sidecarStart }: WatchingNode): void {
    const known = this.links.get(peer);
    if (known !== undefined) {
      if (address !== null && this.learnedIndirectly.delete(peer)) known.correct(address);
      else if (address !== null) known.learn(address, sidecarStart);
      return known.reconnectNow();
    }
    if (address !== null && this.hasCapacity()) this.dial({ id: peer, ...address });
  }

  /**
   * Learns the addresses of members from a peer's update. Two nodes that joined later need not appear in each other's
   * configuration: each learns the other's address from a node that knows both, and verifies the name on connecting. An
   * address from the configuration or from the node itself is kept. Otherwise a newly learned address is tried
   * alternately with the old one.
   */
  private learnAddresses({ status, others }: StatusUpdate): void {
    for (const address of memberAddresses(status, others)) {
      if (address.id === this.options.self || address.id === status.node) continue;
      const known = this.links.get(address.id);
      if (known !== undefined && this.learnedIndirectly.has(address.id)) known.learn(address, null);
      if (known !== undefined || !this.hasCapacity()) continue;
      this.learnedIndirectly.add(address.id);
      this.options.log.info(
        { peer: address.id, by: status.node },
        `connecting to ${address.id} at the address reported by ${status.node}`,
      );
      this.dial(address);
    }
  }

  /** The addresses at which this node reached the members of the status's rulesets, to be shared with peers. */
  reachedBy(status: NodeStatus): PeerAddress[] {
    const reached = [...this.links.values()].flatMap((link) => (link.reachedAt === null ? [] : [link.reachedAt]));
    return memberAddresses(status, reached).slice(0, WIRE_LIMITS.members);
  }

  reachedAt(peer: NodeId): PeerAddress | null {
    return this.links.get(peer)?.reachedAt ?? null;
  }

  /** Why no request is sent to this peer or accepted from it. Null also before its first status. */
  whyUnsupported(peer: NodeId): string | null {
    const version = this.unsupported.get(peer);
    return version === undefined ? null : withHint(describeUnsupportedVersion(peer, version), UPGRADE_HINT, "open");
  }

  private hasCapacity(): boolean {
    return !this.closed && this.links.size < WIRE_LIMITS.members;
  }

  private dial(peer: PeerAddress): void {
    const link = this.link(peer);
    this.links.set(peer.id, link);
    link.open();
  }

  isUsingAlternate(peer: NodeId): boolean {
    return this.links.get(peer)?.isUsingAlternate ?? false;
  }

  addressOf(peer: NodeId, host: string): KnownAddress | null {
    return this.links.get(peer)?.addressOf(host) ?? null;
  }

  /** Uses the long deadline for requests whose response waits for replication to stop or for WAL to arrive. */
  send(sent: Request, credentials: Credentials | null): void {
    const { deliver, timings } = this.options;
    const { to: peer, kind } = sent;
    const { rpcDeadlineMs, recruitDeadlineMs } = timings;
    switch (kind) {
      case "send_recruit":
        return this.exchange(peer, NODE_CALLS.recruit, sent.request, recruitDeadlineMs, (result) =>
          deliver({ kind: "recruit_result", peer, request: sent.request, result }),
        );
      case "send_catch_up":
        return this.exchange(peer, NODE_CALLS.catchUp, sent.request, recruitDeadlineMs, (result) =>
          deliver({ kind: "catch_up_result", peer, request: sent.request, result }),
        );
      case "send_promote":
        return this.exchange(peer, NODE_CALLS.promote, sent.request, rpcDeadlineMs, (result) =>
          deliver({ kind: "promote_result", peer, request: sent.request, result }),
        );
      case "send_follow":
        return this.exchange(peer, NODE_CALLS.follow, { request: sent.request, credentials }, rpcDeadlineMs, (result) =>
          deliver({ kind: "follow_result", peer, request: sent.request, result }),
        );
    }
  }

  close(): void {
    this.closed = true;
    for (const link of this.links.values()) link.close();
  }

  private exchange<Q, A>(
    to: NodeId,
    { method, request, response }: Call<Q, A>,
    body: Q,
    deadlineMs: number,
    done: (result: A | Refused | Unreachable) => void,
  ): void {
    assert(to !== this.options.self, `${to} must not send a request to itself; the main loop handles those`);
    const link = this.links.get(to);
    const unsupported = this.whyUnsupported(to);
    if (link === undefined || unsupported !== null) {
      const reason =
        unsupported ?? `address of ${to} is unknown; add the node to the configuration of ${this.options.self}`;
      // Deliver the result asynchronously, because the main loop is in the middle of a step.
      setImmediate(() => {
        if (!this.closed) done({ ok: "unreachable", reason });
      });
      return;
    }
    const bytes = request.encode(this.envelope(to), body);
    link.call(method, bytes, deadlineMs, (reply) => done(this.result(to, response, reply)));
  }

  private result<A>(from: NodeId, codec: Codec<A>, reply: Reply): A | Refused | Unreachable {
    if (!reply.ok && reply.kind === "refused") {
      return {
        ok: false,
        refusal: {
          code: "foreign_cluster",
          reason: `${from} rejected the request: ${reply.reason}`,
          promise: TERM_NONE,
        },
      };
    }
    if (!reply.ok) return { ok: "unreachable", reason: `${from}: ${reply.reason}` };
    const decoded = codec.decode(reply.bytes);
    if (!decoded.ok) return { ok: "unreachable", reason: `${from} sent a ${decoded.reason}` };
    const problem = this.checkResponder(from, decoded.value.envelope);
    if (problem !== undefined) return { ok: "unreachable", reason: problem };
    return decoded.value.body;
  }

  private link(peer: PeerAddress): PeerLink {
    const { timings, deliver, log, tls, identity } = this.options;
    return new PeerLink({
      peer,
      tls: () => (tls === null ? null : { cluster: identity.cluster, expected: peer.id, material: tls.current() }),
      silenceMs: timings.silenceMs,
      subscription: () => watchRequest.encode(this.envelope(peer.id), this.options.caller),
      read: (bytes) => this.readStatus(peer.id, bytes),
      status: (status) => deliver({ kind: "peer_status", peer: peer.id, status }),
      addressChanged: () => this.options.addressChanged(peer.id),
      lost: ({ kind, reason, unsupportedVersion }) => {
        const fields = { peer: peer.id, reason };
        if (unsupportedVersion !== undefined) log.warn(fields, `${peer.id} is treated as unreachable: ${reason}`);
        else if (kind === "refused")
          log.warn(fields, `${peer.id} rejected the connection from this node, so its status is unknown`);
        else if (kind === "untrusted")
          log.warn(
            { mark: "untrusted", ...fields },
            withHint(
              `could not establish a trusted connection to ${peer.id}`,
              "check the TLS certificates of both nodes",
            ),
          );
        else log.info(fields, `not receiving status updates from ${peer.id}`);
        const version = unsupportedVersion === undefined ? {} : { unsupportedVersion };
        deliver({ kind: "peer_lost", peer: peer.id, reason, refused: kind === "refused", ...version });
      },
    });
  }

  private readStatus(peer: NodeId, bytes: Buffer): ReadStatus {
    const decoded = watchUpdate.decode(bytes);
    if (!decoded.ok) return { ok: false, kind: "lost", reason: `${peer} sent a ${decoded.reason}` };
    const { envelope, body } = decoded.value;
    const problem = this.checkResponder(peer, envelope);
    if (problem !== undefined) return { ok: false, kind: "refused", reason: problem };
    const { status } = body;
    if (status.node !== peer) return { ok: false, kind: "lost", reason: `${peer} sent the status of ${status.node}` };
    const version = status.facts.quorateVersion ?? UNREPORTED_VERSION;
    if (isUnsupportedVersion(version)) this.unsupported.set(peer, version);
    else this.unsupported.delete(peer);
    const reason = this.whyUnsupported(peer);
    if (reason !== null) return { ok: false, kind: "refused", reason, unsupportedVersion: version };
    this.learnAddresses(body);
    return { ok: true, status };
  }

  /**
   * Returns an error if a response is not from the expected node. The server checks the recipient of each request, so
   * only a proxy or a bug can cause this.
   */
  private checkResponder(expected: NodeId, envelope: Envelope): string | undefined {
    const from = envelope.sender?.node;
    if (from !== expected) return `${from ?? "an unidentified server"} responded at the address of ${expected}`;
    const reason = checkCompatibility(envelope, this.options.identity);
    return reason === undefined ? undefined : `invalid response from ${expected}: ${reason}`;
  }

  private envelope(to: NodeId): Envelope {
    return { ...this.options.identity, sender: this.options.sender(), to };
  }
}
