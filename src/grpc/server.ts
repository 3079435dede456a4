import {
  type handleUnaryCall,
  Server,
  ServerCredentials,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  status,
} from "@grpc/grpc-js";
import type { ReloadRequest, ReloadResult } from "../core/messages/admin_requests.js";
import type { SettingsService } from "../core/messages/cluster_settings.js";
import type { Reply } from "../core/messages/effects.js";
import type { Sender } from "../core/messages/nodes.js";
import type { Pooler } from "../core/messages/poolers.js";
import type { CallId, Deliver } from "../core/ports.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import type { Route } from "../core/view/route.js";
import type { TlsSource } from "../platform/tls/certificate_reloader.js";
import type { Identity } from "../platform/tls/identity.js";
import { Authorizer, type Caller, type Membership, RejectionLog } from "./authorizer.js";
import {
  ADMIN_CALLS,
  ADMIN_QUERIES,
  type AdminCall,
  type Call,
  type JsonHandler,
  jsonCall,
  NODE_CALLS,
  type NodeCall,
  type RawMethod,
  REPLY_CODECS,
  SIDECAR_CALLS,
  WATCH,
} from "./calls.js";
import { parsePeerIp } from "./channel.js";
import type { DuplicateNode } from "./duplicate_detector.js";
import { type ClusterIdentity, checkCompatibility, checkRecipient, type Envelope } from "./envelope.js";
import { type ListenAddress, listenError, listenFirst } from "./listening.js";
import type { TransportLog } from "./peers.js";
import { PlainListener } from "./plain_listener.js";
import { PoolerRegistry } from "./pooler_registry.js";
import { TlsListener } from "./tls_listener.js";
import { soleRecipient, Watchers } from "./watchers.js";
import type { Codec, Enveloped } from "./wire/codec.js";
import { WIRE_LIMITS } from "./wire/limits.js";
import type { Decoded } from "./wire/malformed.js";
import { type StatusUpdate, type WatchingNode, watchRequest, watchUpdate } from "./wire/nodes.js";

export interface PeerServerOptions {
  readonly self: NodeId;
  readonly identity: ClusterIdentity;
  /** Null disables TLS. Every client is then trusted, unless `local` is set. */
  readonly tls: TlsSource | null;
  /** The port is reachable only over loopback. Without TLS, other local users are then limited to queries. */
  readonly local: boolean;
  readonly membership: (node: NodeId) => Membership;
  readonly log: TransportLog;
  readonly heartbeatMs: number;
  readonly sender: () => Sender;
  readonly snapshot: () => string;
  readonly history: () => Promise<string>;
  readonly configuration: () => Promise<string>;
  readonly report: () => Promise<string>;
  readonly reload: (request: ReloadRequest) => Promise<ReloadResult>;
  readonly rpcs: readonly JsonHandler[];
  readonly settings: SettingsService | undefined;
  readonly deliver: Deliver;
  /** Why the requests of this peer are rejected, or null. It may still subscribe, which shows where it can be reached. */
  readonly whyUnsupported: (peer: NodeId) => string | null;
  /** Called when a peer subscribes, with its advertised address if any, so that this node can connect back. */
  readonly watched: (peer: NodeId, by: WatchingNode) => void;
  /** Called whenever the set of nodes with duplicate instances changes. */
  readonly onDuplicates: (nodes: readonly DuplicateNode[]) => void;
  /** Called with all subscribed poolers whenever they or their responses change. */
  readonly poolers: (poolers: readonly Pooler[]) => void;
}

/** Time allowed for final responses and stream ends before connections are destroyed. */
const CLOSE_MS = 300;

const SERVER_OPTIONS = Object.freeze({
  "grpc.max_concurrent_streams": WIRE_LIMITS.streamsPerConnection,
  "grpc.max_receive_message_length": WIRE_LIMITS.messageBytes,
  "grpc.max_send_message_length": WIRE_LIMITS.messageBytes,
  // Frees the streams of a peer whose host has crashed or become unreachable.
  "grpc.keepalive_time_ms": 15_000,
  "grpc.keepalive_timeout_ms": 3_000,
  "grpc.enable_channelz": 0,
});

export const stopping = (self: NodeId): string => `${self} is shutting down`;

type WatchStream = ServerWritableStream<Buffer, Buffer>;

type Scope = "cluster" | "sidecar" | "reader" | "holder";

interface RpcError {
  readonly code: status;
  readonly details: string;
}

type Admitted<T> =
  { readonly ok: true; readonly from: Sender; readonly body: T } | { readonly ok: false; readonly fault: RpcError };

/**
 * The server side of the transport. It authorizes calls, matches responses to them by id, and publishes the status to
 * watchers.
 */
export class PeerServer {
  private readonly server = new Server({ ...SERVER_OPTIONS });
  private readonly calls = new OpenCalls();
  private readonly watchers: Watchers;
  private readonly listener: TlsListener | PlainListener;
  private readonly authorizer: Authorizer;
  private readonly poolers: PoolerRegistry;
  private published: StatusUpdate | null = null;
  private closed = false;

  constructor(private readonly options: PeerServerOptions) {
    this.watchers = new Watchers(options.heartbeatMs, { onDuplicates: options.onDuplicates });
    const rejections = new RejectionLog(options.log);
    const { self, identity, tls } = options;
    for (const call of Object.values(NODE_CALLS)) this.serve(call, this.nodeHandler(call));
    for (const call of Object.values(ADMIN_CALLS)) this.serve(call, this.adminHandler(call));
    this.serve(ADMIN_QUERIES.status, this.queryHandler(ADMIN_QUERIES.status, options.snapshot));
    this.serve(ADMIN_QUERIES.history, this.queryHandler(ADMIN_QUERIES.history, options.history));
    this.serve(ADMIN_QUERIES.configuration, this.queryHandler(ADMIN_QUERIES.configuration, options.configuration));
    this.serve(ADMIN_QUERIES.report, this.queryHandler(ADMIN_QUERIES.report, options.report, "admin_only"));
    for (const { method, handle, scope, admits } of options.rpcs) {
      const call = jsonCall(method);
      this.serve(call, this.sidecarHandler(call, handle, scope ?? "cluster", admits));
    }
    this.serve(
      SIDECAR_CALLS.reload,
      this.sidecarHandler(SIDECAR_CALLS.reload, (request) => options.reload(request)),
    );
    if (options.settings !== undefined) this.serveSettings(options.settings);
    this.server.addService({ watch: WATCH }, { watch: (stream: WatchStream) => this.watch(stream) });
    const { cluster } = identity;
    const injector = this.server.createConnectionInjector(ServerCredentials.createInsecure());
    const refused = (address: string, reason: string) => rejections.record(address, reason);
    this.listener =
      tls === null
        ? new PlainListener(injector, options.local)
        : new TlsListener({ self, cluster, source: tls, injector, refused });
    const unencrypted = options.local ? "by_user" : "not";
    const known = tls === null ? unencrypted : "by_certificate";
    this.authorizer = new Authorizer({
      self,
      cluster,
      authentication: known,
      rejections,
      membership: options.membership,
    });
    this.poolers = new PoolerRegistry({
      refusal: (call, envelope) =>
        checkCompatibility(envelope, identity) ?? checkRecipient(envelope, self) ?? this.authorizer.checkPooler(call),
      envelope: () => this.envelope(),
      changed: options.poolers,
    });
    this.poolers.serve(this.server);
  }

  /** Resolves with the bound port, which differs from the requested one only if that is 0. */
  async listen(listenAddress: ListenAddress): Promise<number> {
    try {
      return await listenFirst(listenAddress, (at) => this.listener.listen(at));
    } catch (error) {
      throw listenError(error, listenAddress.host, listenAddress.port, this.options.self);
    }
  }

  answer({ kind, call, result }: Reply): void {
    const codec = REPLY_CODECS[kind] as Codec<unknown>;
    this.calls.answer(call, () => codec.encode(this.envelope(), result));
  }

  publish(newest: StatusUpdate): void {
    if (this.closed) return;
    const recipient = this.published === null ? null : soleRecipient(this.published, newest);
    this.published = newest;
    this.watchers.publish(watchUpdate.encode(this.envelope(), newest), recipient);
    this.poolers.publishMembers(newest.others);
  }

  /** Publishes the route to the poolers. */
  route(newest: Route): void {
    if (!this.closed) this.poolers.publish(newest);
  }

  /**
   * Ends streams and calls with a reason, so that peers notice immediately, and destroys the remaining connections
   * after `CLOSE_MS`.
   */
  async close(): Promise<void> {
    if (this.closed) return;
    this.closed = true;
    this.calls.failAll(stopping(this.options.self));
    this.watchers.close();
    this.poolers.close();
    const ended = this.listener.close();
    // The callback does not wait for injected connections, whose responses may still be unsent.
    this.server.tryShutdown(() => undefined);
    const force = setTimeout(() => {
      this.server.forceShutdown();
      this.listener.destroyConnections();
    }, CLOSE_MS);
    await ended;
    clearTimeout(force);
  }

  private envelope(): Envelope {
    return { ...this.options.identity, sender: this.options.sender(), to: null };
  }

  private admit<T>(call: Caller, decoded: Decoded<Enveloped<T>>): Admitted<T> {
    if (!decoded.ok) return { ok: false, fault: { code: status.INVALID_ARGUMENT, details: decoded.reason } };
    const { envelope, body } = decoded.value;
    const reason = checkCompatibility(envelope, this.options.identity) ?? checkRecipient(envelope, this.options.self);
    if (reason !== undefined) return { ok: false, fault: { code: status.FAILED_PRECONDITION, details: reason } };
    if (envelope.sender === null) {
      return {
        ok: false,
        fault: { code: status.INVALID_ARGUMENT, details: "malformed envelope: the sender is missing" },
      };
    }
    const senderError = this.authorizer.checkSender(call, envelope.sender.node);
    if (senderError !== undefined)
      return { ok: false, fault: { code: status.FAILED_PRECONDITION, details: senderError } };
    return { ok: true, from: envelope.sender, body };
  }

  private serve({ method }: { readonly method: RawMethod }, handler: handleUnaryCall<Buffer, Buffer>): void {
    this.server.addService({ call: method }, { call: handler });
  }

  private serveSettings({ read, validate, change }: SettingsService): void {
    const { readSettings, validateSettings, changeSettings } = SIDECAR_CALLS;
    this.serve(readSettings, this.sidecarHandler(readSettings, read, "reader"));
    this.serve(validateSettings, this.sidecarHandler(validateSettings, validate, "cluster"));
    this.serve(changeSettings, this.sidecarHandler(changeSettings, change, "cluster"));
  }

  /** Handles a request from another node. */
  private nodeHandler({ read }: Pick<NodeCall, "read">): handleUnaryCall<Buffer, Buffer> {
    return (call, answer) => {
      const admitted = this.admit(call, read(call.request));
      if (!admitted.ok) return answer(admitted.fault);
      const unsupported = this.options.whyUnsupported(admitted.from.node);
      if (unsupported !== null) return answer({ code: status.FAILED_PRECONDITION, details: unsupported });
      this.registerCall(call, answer, (id) => admitted.body(this.options.deliver, id, admitted.from));
    };
  }

  private watch(stream: WatchStream): void {
    const admitted = this.admit(stream, watchRequest.decode(stream.request));
    if (!admitted.ok) {
      stream.emit("error", admitted.fault);
      return;
    }
    const { address: advertised } = admitted.body;
    const from = parsePeerIp(stream.getPeer());
    const origin = [
      advertised === null ? "" : `${advertised.host}:${advertised.port}`,
      from === null ? "" : `from ${from}`,
    ]
      .join(" ")
      .trim();
    if (this.closed || !this.watchers.add(admitted.from, stream, origin)) {
      const details = this.closed
        ? stopping(this.options.self)
        : `${this.options.self} has too many status subscribers`;
      stream.emit("error", { code: status.UNAVAILABLE, details });
      return;
    }
    this.options.watched(admitted.from.node, admitted.body);
  }

  /** Handles an administrative request, which requires the certificate of an administrator or a data member. */
  private adminHandler({ read }: Pick<AdminCall, "read">): handleUnaryCall<Buffer, Buffer> {
    return (call, answer) => {
      const decoded = read(call.request);
      if (!decoded.ok) return answer({ code: status.INVALID_ARGUMENT, details: decoded.reason });
      const { envelope, body } = decoded.value;
      const fault = this.checkAdminRequest(call, envelope, "cluster");
      if (fault !== undefined) return answer(fault);
      this.registerCall(call, answer, (id) => body(this.options.deliver, id));
    };
  }

  /** Handles an administrative request that the sidecar executes outside the core. */
  private sidecarHandler<Q, A>(
    { request, response }: Pick<Call<Q, A>, "request" | "response">,
    execute: (body: Q, caller: Identity | null) => Promise<A>,
    scope: Scope = "sidecar",
    admits?: (node: NodeId, body: Q) => boolean,
  ): handleUnaryCall<Buffer, Buffer> {
    return async (call, answer) => {
      const decoded = request.decode(call.request);
      if (!decoded.ok) return answer({ code: status.INVALID_ARGUMENT, details: decoded.reason });
      const { envelope, body } = decoded.value;
      const fault = this.checkAdminRequest(call, envelope, scope, admits && ((node) => admits(node, body)));
      if (fault !== undefined) return answer(fault);
      try {
        answer(null, response.encode(this.envelope(), await execute(body, this.authorizer.identify(call))));
      } catch (error) {
        const details = error instanceof Error ? error.message : String(error);
        answer({ code: status.FAILED_PRECONDITION, details });
      }
    };
  }

  /** Returns an error if this node must reject an administrative request from the caller. */
  private checkAdminRequest(
    call: Caller,
    envelope: Envelope,
    scope: Scope,
    admits?: (node: NodeId) => boolean,
  ): RpcError | undefined {
    const { identity, self } = this.options;
    const wrongRecipient = envelope.to !== self ? checkRecipient(envelope, self) : undefined;
    const mismatch = checkCompatibility(envelope, identity) ?? wrongRecipient;
    if (mismatch !== undefined) return { code: status.FAILED_PRECONDITION, details: mismatch };
    if (scope === "holder") return undefined;
    const details =
      scope === "reader" ? this.authorizer.checkReader(call) : this.authorizer.checkAdmin(call, scope, admits);
    return details === undefined ? undefined : { code: status.PERMISSION_DENIED, details };
  }

  private registerCall(
    call: ServerUnaryCall<Buffer, Buffer>,
    answer: sendUnaryData<Buffer>,
    deliver: (id: CallId) => void,
  ): void {
    if (this.closed) return answer({ code: status.UNAVAILABLE, details: stopping(this.options.self) });
    const id = this.calls.open(call, answer);
    if (id === undefined) {
      const details = `too many pending requests on ${this.options.self} (limit ${WIRE_LIMITS.openCalls}); try again later`;
      return answer({ code: status.RESOURCE_EXHAUSTED, details });
    }
    deliver(id);
  }

  /** Handles a query from the CLI. It must name this cluster but need not come from one of its nodes. */
  private queryHandler(
    { request, response }: Pick<Call<null, string>, "request" | "response">,
    body: () => string | Promise<string>,
    access: "all" | "admin_only" = "all",
  ): handleUnaryCall<Buffer, Buffer> {
    return async (call, answer) => {
      const decoded = request.decode(call.request);
      if (!decoded.ok) return answer({ code: status.INVALID_ARGUMENT, details: decoded.reason });
      const reason =
        checkCompatibility(decoded.value.envelope, this.options.identity) ??
        (access === "all" ? this.authorizer.checkReader(call) : this.authorizer.checkAdmin(call, "sidecar"));
      if (reason !== undefined) return answer({ code: status.FAILED_PRECONDITION, details: reason });
      let json: string;
      try {
        json = await body();
      } catch (error) {
        const details = error instanceof Error ? error.message : String(error);
        return answer({ code: status.FAILED_PRECONDITION, details });
      }
      answer(null, response.encode(this.envelope(), json));
    };
  }
}

type Respond = sendUnaryData<Buffer>;

/** A bounded set of calls that await a response. A call is removed when its client disconnects. */
class OpenCalls {
  private readonly answers = new Map<CallId, Respond>();
  private opened = 0;

  /** Returns undefined if too many calls are pending. */
  open(call: ServerUnaryCall<Buffer, Buffer>, answer: Respond): CallId | undefined {
    if (this.answers.size >= WIRE_LIMITS.openCalls) return undefined;
    this.opened += 1;
    const id = `call-${this.opened}`;
    this.answers.set(id, answer);
    // Also emitted at the client's deadline.
    call.on("cancelled", () => this.answers.delete(id));
    return id;
  }

  /** Drops the response if the client has already canceled the call. */
  answer(id: CallId, bytes: () => Buffer): void {
    const answer = this.answers.get(id);
    if (answer === undefined) return;
    this.answers.delete(id);
    answer(null, bytes());
  }

  get size(): number {
    return this.answers.size;
  }

  failAll(reason: string): void {
    const answers = [...this.answers.values()];
    this.answers.clear();
    for (const answer of answers) answer({ code: status.UNAVAILABLE, details: reason });
  }
}
