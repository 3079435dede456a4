/**
 * The connection to one peer, used for unary calls and a subscription to its status.
 *
 * An idle stream is the only sign of a half-open connection, so the connection is replaced together with such a stream.
 * It is also replaced as soon as a network outage has ended.
 */

import { isIP } from "node:net";
import type { Client, ClientReadableStream, ClientUnaryCall, StatusObject } from "@grpc/grpc-js";
import { connectivityState, Metadata, status } from "@grpc/grpc-js";
import type { NodeStatus } from "../core/messages/nodes.js";
import { reportsVote } from "../core/view/peers.js";
import { probeTcp } from "../platform/tcp_probe.js";
import { AddressChoice, sameAddress } from "./address_choice.js";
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

/** A stale duplicate instance neither votes nor follows. A non-voter that follows is only catching up. */
function isIdle(lastInstance: NodeStatus | null): boolean {
  return lastInstance?.role === "none" && !reportsVote(lastInstance);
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

type Stream = ClientReadableStream<Buffer>;

/**
 * The state of the status subscription.
 *
 * - `waiting` → `opened`: the timer expires, or the peer is known to be running.
 * - `opened` → `up`: the stream delivers a valid status.
 * - `opened` or `up` → `waiting`: the stream ends, delivers an invalid message or is idle for `silenceMs`, or the link
 *   switches to another instance of the peer.
 * - Any state → `closed`.
 *
 * Only the stream of the current state is read. Every earlier one has been cancelled, and its events are ignored.
 */
type Subscription =
  /** There is no stream. After a failure, the timer opens the next one. */
  | { readonly state: "waiting" }
  /** The stream has delivered nothing yet. The timer is its idle timeout. */
  | { readonly state: "opened"; readonly stream: Stream }
  /**
   * The peer is reachable: no failure is counted or reported, and `reached` and `lastInstance` are set. The timer is the
   * idle timeout. Heartbeats repeat the `bytes` of the last `status`, and need not be decoded again.
   */
  | { readonly state: "up"; readonly stream: Stream; readonly bytes: Buffer; readonly status: NodeStatus }
  /** Final. There is no stream and no timer, and no call is started or completed. */
  | { readonly state: "closed" };

/** The failures since the last status. */
interface Failures {
  readonly count: number;
  /** Determines the delay of the next attempt. At most `count`, because `reconnectNow` resets it. */
  readonly backoffStep: number;
  /** The last failure that was passed to `lost`. */
  readonly reported: Failure | null;
}

const NO_FAILURES: Failures = { count: 0, backoffStep: 0, reported: null };

export class PeerLink {
  private subscription: Subscription = { state: "waiting" };
  private timer: NodeJS.Timeout | null = null;
  private failures = NO_FAILURES;
  private readonly outages: OutageDetector;

  private channel: Client;
  private channelOpenedMs = performance.now();
  /** The pending calls, all of which use `channel`. */
  private readonly calls = new Set<ClientUnaryCall>();
  /** Whether the channel uses the last known IP address instead of the host name. */
  private byIp = false;
  /** The last attempt may have failed to resolve the host name, so the next one uses the last known IP address. */
  private nameFailed = false;

  private readonly addresses: AddressChoice;
  /**
   * The advertised address of another sidecar with the same node name, for example when the old host of a relocated
   * node is started again.
   */
  private duplicate: DuplicateInstance | null = null;

  /** The address from which the last status was received. */
  private reached: PeerAddress | null = null;
  /** The host name and IP address of the connection that delivered the last status. */
  private lastContact: { readonly host: string; readonly ip: string } | null = null;
  /** The sidecar instance that sent the last status. */
  private lastInstance: NodeStatus | null = null;

  constructor(private readonly options: PeerLinkOptions) {
    this.outages = new OutageDetector({
      silenceMs: options.silenceMs,
      probe: async (timeoutMs) =>
        this.lastContact === null || this.reached === null
          ? "refused"
          : probeTcp({ host: this.lastContact.ip, port: this.reached.port }, timeoutMs),
      onEnded: () => this.onOutageEnded(),
    });
    this.addresses = new AddressChoice(options.peer);
    this.channel = this.dial();
  }

  /**
   * Records the address that the peer advertises. It is tried only if the known address fails, which may be the only
   * one reachable from here. If the address comes from a different sidecar instance than the connected one, the link
   * stays with the instance that participates in the cluster.
   * @param by the start id of the advertising sidecar, or null if unknown.
   */
  learn(reported: Omit<PeerAddress, "id">, by: string | null): void {
    const { lastInstance, isUp } = this;
    if (this.duplicate !== null && sameAddress(this.duplicate, reported)) this.duplicate = null;
    if (by !== null && by !== lastInstance?.sidecarStart && !sameAddress(this.currentAddress, reported)) {
      // Record it even while disconnected: the configured address may still lead to the stale instance.
      this.duplicate = { ...reported, sidecarStart: by };
      if (isUp && isIdle(lastInstance)) return this.switchInstance(this.duplicate);
      if (isUp) return;
    }
    const isNewAlternate = this.addresses.offer(reported);
    if (isNewAlternate && !isUp && this.failures.count >= TRY_ALTERNATE_AFTER) this.switchAddress();
  }

  /**
   * Replaces an address learned from other nodes with the one that the peer advertises. If the link is up at the old
   * address, it keeps using that.
   */
  correct(advertised: Omit<PeerAddress, "id">): void {
    const before = this.currentAddress;
    this.addresses.reset(advertised);
    if (this.isUp) this.addresses.use(before);
    else if (!sameAddress(before, advertised)) this.replaceChannel();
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
    const { lastContact, lastInstance, isUp: current } = this;
    if (lastContact === null || isIP(host) !== 0) return null;
    return lastContact.host === host || lastInstance?.facts.host === host ? { ip: lastContact.ip, current } : null;
  }

  /** The address currently in use. */
  get currentAddress(): PeerAddress {
    return this.addresses.current;
  }

  get isUsingAlternate(): boolean {
    return this.addresses.isUsingAlternate;
  }

  call(method: RawMethod, bytes: Buffer, deadlineMs: number, done: (reply: Reply) => void): void {
    if (this.isClosed) return;
    const call = callUnary({ channel: this.channel, method, bytes, deadlineMs }, (reply) => {
      this.calls.delete(call);
      if (!this.isClosed) done(reply);
    });
    this.calls.add(call);
  }

  /** Starts the subscription. The stream is reopened whenever it ends. */
  open(): void {
    if (this.isClosed) return;
    this.enter({ state: "opened", stream: this.openStream() });
  }

  /** Called when the peer is known to be running. Reconnects immediately instead of waiting for an earlier attempt. */
  reconnectNow(): void {
    if (this.isClosed || this.isUp) return;
    // Keep a stream that is waiting for its first message on a new or working connection. Otherwise two nodes would
    // restart each other's streams endlessly.
    const stuck = this.connectivity() === connectivityState.CONNECTING && !this.connectingFor(REOPEN_MAX_MS);
    if (this.subscription.state === "opened" && !stuck) return;
    this.enter({ state: "waiting" });
    this.failures = { ...this.failures, backoffStep: 0 };
    this.refreshChannel(REOPEN_MAX_MS);
    this.open();
  }

  close(): void {
    if (this.isClosed) return;
    this.enter({ state: "closed" });
    this.outages.stop();
    this.stopTimer();
    this.dropChannel();
  }

  private get isUp(): boolean {
    return this.subscription.state === "up";
  }

  private get isClosed(): boolean {
    return this.subscription.state === "closed";
  }

  private get stream(): Stream | null {
    return "stream" in this.subscription ? this.subscription.stream : null;
  }

  /** Performs every transition. A callback may have closed the link in the meantime. */
  private enter(next: Subscription): void {
    if (this.isClosed) return;
    const before = this.stream;
    this.subscription = next;
    if (before !== this.stream) before?.cancel();
  }

  private openStream(): Stream {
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
    this.timer = setTimeout(() => this.onIdleTimeout(), this.options.silenceMs).unref();
    stream.on("data", (bytes: Buffer) => {
      if (this.stream === stream) this.onMessage(stream, bytes);
    });
    // Every end of the stream also emits "status". An unhandled error event would terminate the process.
    stream.on("error", () => {});
    stream.on("status", ({ code, details }: StatusObject) => {
      if (this.stream === stream) this.onStreamEnded(code, details);
    });
    return stream;
  }

  /** A link that is still up stays up with the new stream, because no loss was reported. */
  private onOutageEnded(): void {
    const before = this.subscription;
    this.enter({ state: "waiting" });
    this.replaceChannel();
    if (before.state === "up") this.enter({ ...before, stream: this.openStream() });
    else this.open();
  }

  private decode(bytes: Buffer): ReadStatus {
    const last = this.subscription;
    if (last.state === "up" && last.bytes.equals(bytes)) return { ok: true, status: last.status };
    return this.options.read(bytes);
  }

  private onMessage(stream: Stream, bytes: Buffer): void {
    this.timer?.refresh();
    this.outages.restart();
    const read = this.decode(bytes);
    if (!read.ok) return this.handleFailure(read);
    const { status } = read;
    const addressChanged = !this.isUp && this.recordAddress();
    this.enter({ state: "up", stream, bytes, status });
    this.failures = NO_FAILURES;
    this.reached = this.currentAddress;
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

  private onStreamEnded(code: status, details: string): void {
    if (isUnresolved(details)) this.nameFailed = true;
    const stopped = "the sidecar closed the connection, probably because it is shutting down";
    this.handleFailure(code === status.OK ? { kind: "lost", reason: stopped } : failure(code, details));
  }

  private onIdleTimeout(): void {
    if (!this.isUp && !this.byIp) this.nameFailed = true;
    // Replace the connection even if it appears ready, in which case `refreshChannel` would keep it.
    if (!this.connectingFor(CONNECT_MS)) this.replaceChannel();
    this.handleFailure({ kind: "lost", reason: "heartbeats have stopped" });
  }

  /** Enters `waiting`, and schedules the next attempt. */
  private handleFailure(cause: Failure): void {
    // The cached IP address may now belong to another server. Then only the host name leads to the peer.
    const wrongServer = this.byIp && !this.isUp && cause.kind !== "lost" && cause.unsupportedVersion === undefined;
    if (wrongServer) this.lastContact = null;
    const failure: Failure = wrongServer ? { kind: "lost", reason: cause.reason } : cause;
    this.stopTimer();
    this.enter({ state: "waiting" });
    const untrusted = failure.kind === "untrusted";
    // The old channel would retry the handshake on its own schedule. A new one connects only when used.
    if (untrusted || wrongServer) this.replaceChannel();
    const maxMs = untrusted ? REOPEN_UNTRUSTED_MS : REOPEN_MAX_MS;
    const { count, backoffStep, reported } = this.failures;
    const span = Math.min(maxMs, REOPEN_MIN_MS * 2 ** Math.min(backoffStep, 8));
    this.failures = { count: count + 1, backoffStep: backoffStep + 1, reported };
    if (this.failures.count % TRY_ALTERNATE_AFTER === 0) {
      if (this.duplicate !== null) this.useAddress(this.duplicate);
      else this.switchAddress();
    }
    // Add jitter, so that nodes that disconnected together do not retry in lockstep.
    const delayMs = Math.max(REOPEN_MIN_MS, span * (0.8 + 0.2 * Math.random()));
    this.timer = setTimeout(() => {
      this.refreshChannel(CONNECT_MS);
      this.open();
    }, delayMs).unref();
    if (!isNewFailure(failure, reported)) return;
    this.failures = { ...this.failures, reported: failure };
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

  private switchAddress(): void {
    if (this.addresses.toggle()) this.replaceChannel();
  }

  private useAddress(duplicate: DuplicateInstance): void {
    this.duplicate = null;
    this.addresses.use(duplicate);
    this.replaceChannel();
  }

  /** Drops the current stream even if it is up, because the subscription and the calls must go to the same instance. */
  private switchInstance(duplicate: DuplicateInstance): void {
    this.enter({ state: "waiting" });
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

  private stopTimer(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
  }
}
