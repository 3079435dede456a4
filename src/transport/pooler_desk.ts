import type { handleUnaryCall, Server, ServerWritableStream } from "@grpc/grpc-js";
import { status } from "@grpc/grpc-js";
import type { Pooler } from "../core/messages/poolers.js";
import type { Route } from "../core/view/route.js";
import type { Caller } from "./callers.js";
import { HELD, ROUTE } from "./calls.js";
import { ipIn } from "./channel.js";
import type { Envelope } from "./envelope.js";
import { Watchers } from "./watchers.js";
import type { Codec, Parcel } from "./wire/codec.js";
import { EDGE_LIMITS } from "./wire/edge_limits.js";
import type { Decoded } from "./wire/malformed.js";

export interface PoolerDeskOptions {
  /** Why this caller is turned away; undefined: it is not. */
  readonly refusal: (call: Caller, envelope: Envelope) => string | undefined;
  readonly envelope: () => Envelope;
  /** Called with all that listen, whenever one comes, goes or answers. */
  readonly changed: (poolers: readonly Pooler[]) => void;
}

/** An agent gives a node up that has said nothing for some of these. */
export const ROUTE_HEARTBEAT_MS = 500;

type Stream = ServerWritableStream<Buffer, Buffer>;

/** Replaces the control characters in every string: an agent's texts reach terminals and logs. */
function printable<T>(value: T): T {
  if (typeof value === "string") return value.replaceAll(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, " ") as T;
  if (Array.isArray(value)) return value.map(printable) as T;
  if (typeof value !== "object" || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, printable(each)])) as T;
}

/** The agents of poolers that listen to this node, and what they have answered. */
export class PoolerDesk {
  private readonly watchers: Watchers;
  private readonly known = new Map<string, Pooler>();
  private readonly streams = new Map<string, { readonly stream: Stream; readonly address: string }>();
  private told: Route | null = null;

  constructor(private readonly options: PoolerDeskOptions) {
    this.watchers = new Watchers(ROUTE_HEARTBEAT_MS, { most: EDGE_LIMITS.poolers, gone: (id) => this.forget(id) });
  }

  serve(server: Server): void {
    server.addService({ call: HELD.method }, { call: this.held });
    server.addService({ call: ROUTE.method }, { call: (stream: Stream) => this.listen(stream) });
  }

  /** Called after each step: mostly nothing is new. */
  publish(route: Route): void {
    const { told } = this;
    const known =
      told?.state === route.state &&
      told.term === route.term &&
      told.askedMs === route.askedMs &&
      told.port === route.port &&
      told.part?.serves === route.part?.serves &&
      told.part?.turn === route.part?.turn;
    if (known) return;
    this.told = route;
    // A node may have been removed since its certificate was admitted. No switchover must wait for it.
    for (const { stream } of [...this.streams.values()]) {
      const read = this.admit(stream, ROUTE.request, stream.request);
      if (!read.ok) stream.emit("error", read.fault);
    }
    this.watchers.publish(ROUTE.answer.encode(this.options.envelope(), route));
  }

  close(): void {
    this.watchers.close();
  }

  private listen(stream: Stream): void {
    const read = this.admit(stream, ROUTE.request, stream.request);
    if (!read.ok) return void stream.emit("error", read.fault);
    const { id, name } = read.body;
    const address = ipIn(stream.getPeer()) ?? stream.getPeer();
    const others = [...this.streams].filter(([other, each]) => other !== id && each.address === address);
    if (others.length >= EDGE_LIMITS.poolersPerAddress || !this.watchers.add({ node: id, incarnation: id }, stream))
      return void stream.emit("error", { code: status.RESOURCE_EXHAUSTED, details: "too many poolers listen already" });
    this.streams.set(id, { stream, address });
    this.known.set(id, { name, answer: null });
    this.tell();
  }

  private readonly held: handleUnaryCall<Buffer, Buffer> = (call, answer) => {
    const read = this.admit(call, HELD.request, call.request);
    if (!read.ok) return answer(read.fault);
    const { id, name, answer: said, problems = [] } = read.body;
    // It listens no more, or listens anew: then it hears again what it is asked.
    if (this.known.has(id)) {
      this.known.set(id, { name, answer: said, ...(problems.length === 0 ? {} : { problems }) });
      this.tell();
    }
    answer(null, HELD.answer.encode(this.options.envelope(), null));
  };

  private admit<T>(call: Caller, codec: Codec<T>, bytes: Buffer) {
    const decoded: Decoded<Parcel<T>> = codec.decode(bytes);
    if (!decoded.ok) return { ok: false, fault: { code: status.INVALID_ARGUMENT, details: decoded.reason } } as const;
    const reason = this.options.refusal(call, decoded.value.envelope);
    if (reason !== undefined)
      return { ok: false, fault: { code: status.FAILED_PRECONDITION, details: reason } } as const;
    return { ok: true, body: printable(decoded.value.body) } as const;
  }

  private forget(id: string): void {
    this.streams.delete(id);
    if (this.known.delete(id)) this.tell();
  }

  private tell(): void {
    this.options.changed([...this.known.values()]);
  }
}
