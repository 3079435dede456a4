/** The pooler agent's client for one sidecar: it subscribes to routing updates and sends responses. */

import type { Client, ClientReadableStream, StatusObject } from "@grpc/grpc-js";
import { Metadata, status } from "@grpc/grpc-js";
import { NO_POOLER_RESPONSE, type PoolerProblem, type PoolerResponse } from "../core/messages/poolers.js";
import { cpuWaits } from "../platform/progress.js";
import { STARVED_MAX_MS } from "../platform/scheduling/starvation.js";
import type { TlsMaterial } from "../platform/tls/material.js";
import { HELD, ROUTE } from "./calls.js";
import { callUnary, type Failure, failure, isNewFailure, isUnresolved, openChannel } from "./channel.js";
import { checkCompatibility, PROTOCOL } from "./envelope.js";
import { type SidecarLocation, trustedServerUsers } from "./listening.js";
import { ROUTE_HEARTBEAT_MS } from "./pooler_registry.js";
import type { PeerAddress } from "./wire/nodes.js";
import type { PoolerIdentity, RouteUpdate } from "./wire/poolers.js";

export type { PeerAddress, PoolerIdentity, RouteUpdate };

export interface RouteClientOptions extends SidecarLocation {
  readonly node: string;
  readonly port: number;
  readonly cluster: string;
  /** Called for each connection, because certificates can be reloaded. Null disables TLS. */
  readonly tls: () => TlsMaterial | null;
  /** Identifies this agent. */
  readonly pooler: PoolerIdentity;
  readonly onRoute: (route: RouteUpdate) => void;
  /** Called when the subscription fails. `newFailure` is null if the same failure has already been reported. */
  readonly lost: (newFailure: string | null) => void;
}

/** Three missed heartbeats indicate a frozen or disconnected host. */
const SILENCE_MS = 3 * ROUTE_HEARTBEAT_MS;
const REOPEN_MS = 100;
/** A certificate or version mismatch is not fixed within a second. */
const REOPEN_REFUSED_MS = 2_000;
/** Each attempt is several DNS queries, and the name of a removed node never resolves again. */
const REOPEN_UNRESOLVED_MS = 1_000;
const RESPONSE_TIMEOUT_MS = 2_000;

/** Resubscribes whenever the stream ends. */
export class RouteClient {
  private channel: Client | null = null;
  private stream: ClientReadableStream<Buffer> | null = null;
  private timer: NodeJS.Timeout | null = null;
  private reported: Failure | null = null;
  private closed = false;
  /**
   * Whether the node has sent an update on the current stream. The node keeps responses and problems only while that
   * stream lasts.
   */
  private isListening = false;
  private answer = NO_POOLER_RESPONSE;
  private problems: readonly PoolerProblem[] = [];
  private successorTerm: bigint | undefined;

  constructor(private readonly options: RouteClientOptions) {
    this.open();
  }

  /** Responds to the node's request. A lost response counts as none, and the next one replaces it. */
  respond(answer: PoolerResponse): void {
    const { channel, problems, successorTerm } = this;
    if (channel === null) return;
    this.answer = answer;
    const bytes = HELD.request.encode(this.envelope(), { ...this.options.pooler, answer, problems, successorTerm });
    callUnary({ channel, method: HELD.method, bytes, deadlineMs: RESPONSE_TIMEOUT_MS }, () => undefined);
  }

  /** Replaces the problems that the node shows for this pooler. */
  report(problems: readonly PoolerProblem[]): void {
    this.problems = problems;
    if (this.isListening) this.respond(this.answer);
  }

  /** Notifies a suspended leader of its successor's term. Undefined withdraws that. */
  reportSuccessor(term: bigint | undefined): void {
    if (term === this.successorTerm || !this.isListening) return;
    this.successorTerm = term;
    this.respond(this.answer);
  }

  close(): void {
    this.closed = true;
    this.drop();
  }

  private envelope() {
    const { cluster, node } = this.options;
    return { cluster, protocol: PROTOCOL, sender: null, to: node };
  }

  private open(): void {
    const { host, port, dataDir, cluster, node, pooler } = this.options;
    const material = this.options.tls();
    const tls = material === null ? null : { cluster, expected: node, material };
    this.channel = openChannel({ host, port, tls, ...trustedServerUsers(host, dataDir) });
    const stream = this.channel.makeServerStreamRequest(
      ROUTE.method.path,
      ROUTE.method.requestSerialize,
      ROUTE.method.responseDeserialize,
      ROUTE.request.encode(this.envelope(), pooler),
      new Metadata(),
    );
    this.stream = stream;
    const [openedMs, cpuWaitMs] = [performance.now(), cpuWaits(() => [process.pid])];
    cpuWaitMs();
    this.timer = setTimeout(() => {
      // On a saturated host, another attempt would only repeat the handshake.
      const isConnecting = !this.isListening && performance.now() - openedMs < STARVED_MAX_MS;
      if (isConnecting && cpuWaitMs() > SILENCE_MS / 4) this.timer?.refresh();
      else this.handleFailure({ kind: "lost", reason: `no heartbeat received for ${SILENCE_MS} ms` });
    }, SILENCE_MS);
    stream.on("data", (bytes: Buffer) => {
      if (this.stream === stream) this.message(bytes);
    });
    // Every end of the stream also emits "status". An unhandled error event would terminate the process.
    stream.on("error", () => {});
    stream.on("status", ({ code, details }: StatusObject) => {
      if (this.stream !== stream) return;
      this.handleFailure(ended(code, details), isUnresolved(details) ? REOPEN_UNRESOLVED_MS : REOPEN_MS);
    });
  }

  private message(bytes: Buffer): void {
    this.timer?.refresh();
    const read = ROUTE.response.decode(bytes);
    const reason = read.ok ? checkCompatibility(read.value.envelope, this.envelope()) : read.reason;
    if (!read.ok || reason !== undefined) return this.handleFailure({ kind: "refused", reason: reason ?? "" });
    this.reported = null;
    if (!this.isListening && this.problems.length > 0) this.respond(this.answer);
    this.isListening = true;
    this.options.onRoute(read.value.body);
  }

  private handleFailure(failure: Failure, reopenMs = REOPEN_MS): void {
    this.drop();
    const newFailure = isNewFailure(failure, this.reported);
    if (newFailure) this.reported = failure;
    if (!this.closed)
      this.timer = setTimeout(() => this.open(), failure.kind === "lost" ? reopenMs : REOPEN_REFUSED_MS);
    this.options.lost(newFailure ? failure.reason : null);
  }

  private drop(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    const { stream, channel } = this;
    this.stream = null;
    this.channel = null;
    this.isListening = false;
    this.answer = NO_POOLER_RESPONSE;
    this.successorTerm = undefined;
    stream?.cancel();
    channel?.close();
  }
}

function ended(code: status, details: string): Failure {
  if (code === status.OK)
    return { kind: "lost", reason: "the sidecar closed the connection, probably because it is shutting down" };
  return failure(code, details);
}
