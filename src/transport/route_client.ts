/** The pooler agent's client for one sidecar: it subscribes to routing updates and sends responses. */
import type { Client, ClientReadableStream, StatusObject } from "@grpc/grpc-js";
import { Metadata, status } from "@grpc/grpc-js";
import { NO_ANSWER, type PoolerAnswer } from "../core/messages/poolers.js";
import type { Trouble } from "../core/messages/postgres_facts.js";
import type { Route } from "../core/view/route.js";
import type { TlsMaterial } from "../tls/material.js";
import { HELD, ROUTE } from "./calls.js";
import { callUnary, type Failure, failure, isNews, openChannel } from "./channel.js";
import { PROTOCOL, strangeness } from "./envelope.js";
import { type SidecarPlace, whoMayTake } from "./listening.js";
import { ROUTE_HEARTBEAT_MS } from "./pooler_desk.js";
import type { PoolerName } from "./wire/poolers.js";

export type { PoolerName };

export interface RouteFrom extends SidecarPlace {
  readonly node: string;
  readonly port: number;
  readonly cluster: string;
  /** Called for each connection, because certificates can be reloaded. Null disables TLS. */
  readonly tls: () => TlsMaterial | null;
  /** Identifies this agent. */
  readonly pooler: PoolerName;
  readonly heard: (route: Route) => void;
  /** Called when the subscription fails. `news` is null if the same failure has already been reported. */
  readonly lost: (news: string | null) => void;
}

/** Three missed heartbeats indicate a frozen or disconnected host. */
const SILENCE_MS = 3 * ROUTE_HEARTBEAT_MS;
const REOPEN_MS = 100;
/** A certificate or version mismatch is not fixed within a second. */
const REOPEN_REFUSED_MS = 2_000;
const ANSWER_MS = 2_000;

/** Resubscribes whenever the stream ends. */
export class RouteClient {
  private channel: Client | null = null;
  private stream: ClientReadableStream<Buffer> | null = null;
  private timer: NodeJS.Timeout | null = null;
  private told: Failure | null = null;
  private closed = false;
  /**
   * Whether the node has sent an update on the current stream. The node keeps responses and problems only while that
   * stream lasts.
   */
  private isListening = false;
  private answer = NO_ANSWER;
  private problems: readonly Trouble[] = [];

  constructor(private readonly from: RouteFrom) {
    this.open();
  }

  /** Responds to the node's request. A lost response counts as none, and the next one replaces it. */
  say(answer: PoolerAnswer): void {
    const { channel, problems } = this;
    if (channel === null) return;
    this.answer = answer;
    const bytes = HELD.request.encode(this.envelope(), { ...this.from.pooler, answer, problems });
    callUnary({ channel, method: HELD.method, bytes, deadlineMs: ANSWER_MS }, () => undefined);
  }

  /** Replaces the problems that the node shows for this pooler. */
  report(problems: readonly Trouble[]): void {
    this.problems = problems;
    if (this.isListening) this.say(this.answer);
  }

  close(): void {
    this.closed = true;
    this.drop();
  }

  private envelope() {
    const { cluster, node } = this.from;
    return { cluster, protocol: PROTOCOL, sender: null, to: node };
  }

  private open(): void {
    const { host, port, dataDir, cluster, node, pooler } = this.from;
    const material = this.from.tls();
    const tls = material === null ? null : { cluster, expected: node, material };
    this.channel = openChannel({ host, port, tls, ...whoMayTake(host, dataDir) });
    const stream = this.channel.makeServerStreamRequest(
      ROUTE.method.path,
      ROUTE.method.requestSerialize,
      ROUTE.method.responseDeserialize,
      ROUTE.request.encode(this.envelope(), pooler),
      new Metadata(),
    );
    this.stream = stream;
    this.timer = setTimeout(() => {
      this.lose({ kind: "lost", reason: `no heartbeat received for ${SILENCE_MS} ms` });
    }, SILENCE_MS);
    stream.on("data", (bytes: Buffer) => {
      if (this.stream === stream) this.message(bytes);
    });
    // Every end of the stream also emits "status". An unhandled error event would terminate the process.
    stream.on("error", () => {});
    stream.on("status", ({ code, details }: StatusObject) => {
      if (this.stream === stream) this.lose(ended(code, details));
    });
  }

  private message(bytes: Buffer): void {
    this.timer?.refresh();
    const read = ROUTE.answer.decode(bytes);
    const reason = read.ok ? strangeness(read.value.envelope, this.envelope()) : read.reason;
    if (!read.ok || reason !== undefined) return this.lose({ kind: "refused", reason: reason ?? "" });
    this.told = null;
    if (!this.isListening && this.problems.length > 0) this.say(this.answer);
    this.isListening = true;
    this.from.heard(read.value.body);
  }

  private lose(failure: Failure): void {
    this.drop();
    const news = isNews(failure, this.told);
    if (news) this.told = failure;
    if (!this.closed)
      this.timer = setTimeout(() => this.open(), failure.kind === "lost" ? REOPEN_MS : REOPEN_REFUSED_MS);
    this.from.lost(news ? failure.reason : null);
  }

  private drop(): void {
    if (this.timer !== null) clearTimeout(this.timer);
    this.timer = null;
    const { stream, channel } = this;
    this.stream = null;
    this.channel = null;
    this.isListening = false;
    this.answer = NO_ANSWER;
    stream?.cancel();
    channel?.close();
  }
}

function ended(code: status, details: string): Failure {
  if (code === status.OK)
    return { kind: "lost", reason: "the sidecar closed the connection, probably because it is shutting down" };
  const met = failure(code, details);
  return met.unimplemented
    ? {
        kind: "refused",
        reason: "the sidecar runs an older Quorate version without pooler support. Hint: upgrade Quorate on that node.",
      }
    : met;
}
