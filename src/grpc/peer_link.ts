/**
 * The connection to one peer, used for unary calls and a subscription to its status.
 *
 * The subscription has three states. *Waiting*: there is no stream, and a timer opens the next one. *Opened*: the
 * stream has delivered no message yet. *Up*: it has. It returns to waiting if the stream ends, delivers an invalid
 * message or is idle for `silenceMs`. An idle stream is the only sign of a half-open connection, so in that case the
 * connection is replaced too. It is also replaced as soon as a network outage has ended.
 */

import { isIP } from "node:net";
import type { Client, ClientReadableStream, ClientUnaryCall, StatusObject } from "@grpc/grpc-js";
import { connectivityState, Metadata, status } from "@grpc/grpc-js";
import type { NodeStatus } from "../core/messages/nodes.js";
import { probeTcp } from "../platform/tcp_probe.js";
import { type RawMethod, WATCH } from "./calls.js";
import type { Failure, Reply } from "./channel.js";
import {
  callUnary,
  failure,
  isNewFailure,
  isUnresolved,
  type KnownAddress,
  openChannel,
  parsePeerIp,
} from "./channel.js";
import { isLocal } from "./listening.js";
import { OutageDetector } from "./outage_detector.js";
import type { DialTls } from "./tls.js";
import type { PeerAddress } from "./wire/nodes.js";

export type { PeerAddress };

/** Compares literally, without resolving names. */
function sameAddress(a: Omit<PeerAddress, "id">, b: Omit<PeerAddress, "id">): boolean {
  return a.host === b.host && a.port === b.port;
}

/** A stale duplicate instance neither votes nor follows. A non-voter that follows is only catching up. */
function isIdle(lastInstance: Pick<NodeStatus, "voter" | "role"> | null): boolean {
  return lastInstance?.voter === false && lastInstance.role === "none";
}

export type ReadStatus = { readonly ok: true; readonly status: NodeStatus } | ({ readonly ok: false } & Failure);

interface DuplicateInstance extends Omit<PeerAddress, "id"> {
  readonly sidecarStart: string;
}

export interface PeerLinkOptions {
  readonly peer: PeerAddress;
  /** Called for each connection, because certificates can be reloaded. Null disables TLS. */
  readonly tls: () => DialTls | null;
  readonly silenceMs: number;
  /** Encodes the Watch request. Called for each new stream. */
  readonly subscription: () => Buffer;
  readonly read: (bytes: Buffer) => ReadStatus;
  readonly status: (status: NodeStatus) => void;
  /** Called when the IP address of the peer's host name becomes known or changes. */
  readonly addressChanged: () => void;
  /**
   * Called once per connection loss, and again if the peer starts or stops rejecting this node, or is untrusted for a
   * different reason.
   */
  readonly lost: (failure: Failure) => void;
}

const REOPEN_MIN_MS = 50;
const REOPEN_MAX_MS = 250;
/** Certificate errors are not fixed within a second, and each attempt costs both sides a handshake. */
const REOPEN_UNTRUSTED_MS = 2_000;

/** Consecutive failures at one address before the alternate address is tried. */
export const TRY_ALTERNATE_AFTER = 8;

/**
 * How long an unanswered connection attempt is kept. The kernel sends two SYNs in that time (at 0 and 1 s). Each
 * abandoned attempt leaves a socket behind for about two minutes, so with a shorter timeout they would pile up.
 */
const CONNECT_MS = 2_000;

export class PeerLink {
  private channel: Client;
  private channelOpenedMs = performance.now();
  private readonly calls = new Set<ClientUnaryCall>();
  private stream: ClientReadableStream<Buffer> | null = null;
  private up = false;
  private reported: Failure | null = null;
  private failures = 0;
  private timer: NodeJS.Timeout | null = null;
  /** The last message. Heartbeats repeat the same bytes and need not be decoded again. */
  private last: { readonly bytes: Buffer; readonly status: NodeStatus } | null = null;
  private closed = false;
  private preferredAddress: PeerAddress;
  /** The address that the peer advertises, if it differs from the one previously known. */
  private alternateAddress: PeerAddress | null = null;
  private usingAlternate = false;
  /** The address from which the last status was received. */
  private reached: PeerAddress | null = null;
  /** The host name and IP address of the connection that delivered the last status. */
  private lastContact: { readonly host: string; readonly ip: string } | null = null;
  /** The sidecar instance that sent the last status. */
  private lastInstance: NodeStatus | null = null;
  /**
   * The advertised address of another sidecar with the same node name, for example when the old host of a relocated
   * node is started again.
   */
  private duplicate: DuplicateInstance | null = null;
  /** Whether the channel uses the last known IP address instead of the host name. */
  private byIp = false;
  /** The last attempt may have failed to resolve the host name, so the next one uses the last known IP address. */
  private nameFailed = false;
  /** Failures since the last status. Unlike `failures`, not reset by `reconnectNow`. */
  private failuresSinceStatus = 0;
  private readonly outages: OutageDetector;

  constructor(private readonly options: PeerLinkOptions) {
    this.outages = new OutageDetector({
      silenceMs: options.silenceMs,
      probe: async (timeoutMs) =>
        this.lastContact === null || this.reached === null
          ? "refused"
          : probeTcp({ host: this.lastContact.ip, port: this.reached.port }, timeoutMs),
      onEnded: () => {
        this.dropStream();
        this.replaceChannel();
        this.open();
      },
    });
    this.preferredAddress = options.peer;
    this.channel = this.dial();
  }

  /**
   * Records the address that the peer advertises. It is tried only if the known address fails, which may be the only
   * one reachable from here. If the address comes from a different sidecar instance than the connected one, the link
   * stays with the instance that participates in the cluster.
   * @param by the start id of the advertising sidecar, or null if unknown.
   */
  learn(reported: Omit<PeerAddress, "id">, by: string | null): void {
    const { preferredAddress, lastInstance, up } = this;
    if (this.duplicate !== null && sameAddress(this.duplicate, reported)) this.duplicate = null;
    if (by !== null && by !== lastInstance?.sidecarStart && !sameAddress(this.currentAddress, reported)) {
      // Record it even while disconnected: the configured address may still lead to the stale instance.
      this.duplicate = { ...reported, sidecarStart: by };
      if (up && isIdle(lastInstance)) return this.switchInstance(this.duplicate);
      if (up) return;
    }
    if (this.alternateAddress !== null && sameAddress(this.alternateAddress, reported)) return;
    this.alternateAddress = sameAddress(preferredAddress, reported) ? null : { ...reported, id: preferredAddress.id };
    if (this.alternateAddress === null) this.usingAlternate = false;
    else if (!this.up && this.failuresSinceStatus >= TRY_ALTERNATE_AFTER) this.switchAddress();
  }

  /**
   * Replaces an address learned from other nodes with the one that the peer advertises. If the link is up at the old
   * address, it keeps using that.
   */
  correct({ host, port }: Omit<PeerAddress, "id">): void {
    const lastContact = this.up && !sameAddress(this.currentAddress, { host, port }) ? this.currentAddress : null;
    const same = sameAddress(this.currentAddress, { host, port });
    this.preferredAddress = { id: this.preferredAddress.id, host, port };
    this.alternateAddress = lastContact;
    this.usingAlternate = lastContact !== null;
    if (!same && lastContact === null) this.replaceChannel();
  }

  /** The address at which the peer was last reached, or null if it never was. */
  get reachedAt(): PeerAddress | null {
    return this.reached;
  }

  /**
   * The IP address of `host`, if the peer was last reached under that name or advertises it. A link can remain at the
   * old address of a peer that was given a new name. Null if `host` is already an IP address.
   */
  addressOf(host: string): KnownAddress | null {
    const { lastContact, lastInstance, up } = this;
    if (lastContact === null || isIP(host) !== 0) return null;
    return lastContact.host === host || lastInstance?.facts.host === host ? { ip: lastContact.ip, current: up } : null;
  }

  /** The address currently in use. */
  get currentAddress(): PeerAddress {
    return (this.usingAlternate ? this.alternateAddress : null) ?? this.preferredAddress;
  }

  get isUsingAlternate(): boolean {
    return this.usingAlternate;
  }

  call(method: RawMethod, bytes: Buffer, deadlineMs: number, done: (reply: Reply) => void): void {
    if (this.closed) return;
    const call = callUnary({ channel: this.channel, method, bytes, deadlineMs }, (reply) => {
      this.calls.delete(call);
      if (!this.closed) done(reply);
    });
    this.calls.add(call);
  }

  /** Starts the subscription. The stream is reopened whenever it ends. */
  open(): void {
    if (this.closed) return;
    this.stopTimer();
    // The peer's IP address may have changed, so try the name again after each attempt at the known address.
    if (this.byIp) this.nameFailed = false;
    const stream = this.channel.makeServerStreamRequest(
      WATCH.path,
      WATCH.requestSerialize,
      WATCH.responseDeserialize,
      this.options.subscription(),
      new Metadata(),
    );
    this.stream = stream;
    this.timer = setTimeout(() => this.onIdleTimeout(), this.options.silenceMs).unref();
    stream.on("data", (bytes: Buffer) => {
      if (this.stream === stream) this.message(bytes);
    });
    // Every end of the stream also emits "status". An unhandled error event would terminate the process.
    stream.on("error", () => {});
    stream.on("status", ({ code, details }: StatusObject) => {
      if (this.stream === stream) this.ended(code, details);
    });
  }

  /** Called when the peer is known to be running. Reconnects immediately instead of waiting for an earlier attempt. */
  reconnectNow(): void {
    if (this.closed || this.up) return;
    // Keep a stream that is waiting for its first message on a new or working connection. Otherwise two nodes would
    // restart each other's streams endlessly.
    const stuck = this.connectivity() === connectivityState.CONNECTING && !this.connectingFor(REOPEN_MAX_MS);
    if (this.stream !== null && !stuck) return;
    this.dropStream();
    this.failures = 0;
    this.refreshChannel(REOPEN_MAX_MS);
    this.open();
  }

  close(): void {
    if (this.closed) return;
    this.closed = true;
    this.outages.stop();
    this.stopTimer();
    this.dropStream();
    this.dropChannel();
  }

  private message(bytes: Buffer): void {
    this.timer?.refresh();
    this.outages.restart();
    let status = this.last?.bytes.equals(bytes) ? this.last.status : null;
    if (status === null) {
      const read = this.options.read(bytes);
      if (!read.ok) {
        this.handleFailure(read);
        return;
      }
      status = read.status;
      this.last = { bytes, status };
    }
    const addressChanged = !this.up && this.recordAddress();
    this.up = true;
    this.reached = this.currentAddress;
    this.reported = null;
    this.failures = 0;
    this.failuresSinceStatus = 0;
    this.lastInstance = status;
    this.options.status(status);
    if (addressChanged) this.options.addressChanged();
    // The supposed duplicate is this same instance. It connected from another address while its previous start still
    // appeared to be up.
    if (this.duplicate?.sidecarStart === status.sidecarStart) this.duplicate = null;
    if (isIdle(status) && this.duplicate !== null) this.switchInstance(this.duplicate);
  }

  /**
   * Records the peer's IP address and returns whether it changed. A literal IP address does not count as a change on
   * first contact.
   */
  private recordAddress(): boolean {
    const [{ host }, before] = [this.currentAddress, this.lastContact];
    const ip = parsePeerIp(this.stream?.getPeer() ?? "");
    if (ip === null) return false;
    this.lastContact = { host, ip };
    return before === null ? isIP(host) === 0 : before.host !== host || before.ip !== ip;
  }

  private ended(code: status, details: string): void {
    if (isUnresolved(details)) this.nameFailed = true;
    const stopped = "the sidecar closed the connection, probably because it is shutting down";
    this.handleFailure(code === status.OK ? { kind: "lost", reason: stopped } : failure(code, details));
  }

  private onIdleTimeout(): void {
    if (!this.up && !this.byIp) this.nameFailed = true;
    // Replace the connection even if it appears ready, in which case `refreshChannel` would keep it.
    if (!this.connectingFor(CONNECT_MS)) this.replaceChannel();
    this.handleFailure({ kind: "lost", reason: "heartbeats have stopped" });
  }

  /** The only transition into the *waiting* state. */
  private handleFailure(cause: Failure): void {
    // The cached IP address may now belong to another server. Then only the host name leads to the peer.
    const wrongServer = this.byIp && !this.up && cause.kind !== "lost";
    if (wrongServer) this.lastContact = null;
    const failure: Failure = wrongServer ? { kind: "lost", reason: cause.reason } : cause;
    this.stopTimer();
    this.dropStream();
    this.up = false;
    this.last = null;
    const untrusted = failure.kind === "untrusted";
    // The old channel would retry the handshake on its own schedule. A new one connects only when used.
    if (untrusted || wrongServer) this.replaceChannel();
    const maxMs = untrusted ? REOPEN_UNTRUSTED_MS : REOPEN_MAX_MS;
    const span = Math.min(maxMs, REOPEN_MIN_MS * 2 ** Math.min(this.failures, 8));
    this.failures += 1;
    this.failuresSinceStatus += 1;
    if (this.failuresSinceStatus % TRY_ALTERNATE_AFTER === 0) {
      if (this.duplicate !== null) this.useAddress(this.duplicate);
      else if (this.alternateAddress !== null) this.switchAddress();
    }
    // Add jitter, so that nodes that disconnected together do not retry in lockstep.
    const delayMs = Math.max(REOPEN_MIN_MS, span * (0.8 + 0.2 * Math.random()));
    this.timer = setTimeout(() => {
      this.refreshChannel(CONNECT_MS);
      this.open();
    }, delayMs).unref();
    if (!isNewFailure(failure, this.reported)) return;
    this.reported = failure;
    this.options.lost(failure);
  }

  /** A new channel connects immediately, whereas the old one would first wait for its backoff. */
  private refreshChannel(timeoutMs: number): void {
    if (this.connectivity() !== connectivityState.READY && !this.connectingFor(timeoutMs)) this.replaceChannel();
  }

  /** Whether a connection attempt is in progress that started less than `timeoutMs` ago. */
  private connectingFor(timeoutMs: number): boolean {
    return this.connectivity() === connectivityState.CONNECTING && performance.now() - this.channelOpenedMs < timeoutMs;
  }

  private connectivity(): connectivityState {
    return this.channel.getChannel().getConnectivityState(false);
  }

  private replaceChannel(): void {
    this.dropChannel();
    this.channel = this.dial();
    this.channelOpenedMs = performance.now();
  }

  /** Switches to the other address. */
  private switchAddress(): void {
    this.usingAlternate = !this.usingAlternate;
    this.replaceChannel();
  }

  private useAddress({ host, port }: DuplicateInstance): void {
    this.duplicate = null;
    this.usingAlternate = !sameAddress(this.preferredAddress, { host, port });
    if (this.usingAlternate) this.alternateAddress = { id: this.preferredAddress.id, host, port };
    this.replaceChannel();
  }

  /** Drops the current stream even if it is up, because the subscription and the calls must go to the same instance. */
  private switchInstance(duplicate: DuplicateInstance): void {
    this.dropStream();
    this.up = false;
    this.last = null;
    this.useAddress(duplicate);
    this.open();
  }

  private dial(): Client {
    const { host, port } = this.currentAddress;
    const known = this.nameFailed ? this.addressOf(host) : null;
    this.byIp = known !== null;
    return openChannel({ host: known?.ip ?? host, port, tls: this.options.tls(), fromOwnUser: isLocal(host) });
  }

  /** Cancels pending calls, which would otherwise wait for their deadlines on the closed channel. */
  private dropChannel(): void {
    for (const call of this.calls) call.cancel();
    this.calls.clear();
    this.channel.close();
  }

  private dropStream(): void {
    const { stream } = this;
    this.stream = null;
    stream?.cancel();
  }

  private stopTimer(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
  }
}
