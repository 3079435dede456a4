import type { ServerWritableStream } from "@grpc/grpc-js";
import type { NodeStatus, Sender } from "../core/messages/nodes.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { sameItems } from "../core/same_items.js";
import { type Doubled, Places } from "./places.js";
import { EDGE_LIMITS } from "./wire/edge_limits.js";
import type { Told } from "./wire/nodes.js";

type Stream = ServerWritableStream<Buffer, Buffer>;

/** One stream to a peer. While a write is under way, only the newest status waits behind it. */
interface Watcher {
  readonly node: NodeId;
  readonly stream: Stream;
  writing: boolean;
  ended: boolean;
  waiting: Buffer | null;
  /** The last status that was sent to it, or waits. */
  last: Buffer | null;
  /** Repeats that one if there was no other for a while. */
  readonly heartbeat: NodeJS.Timeout;
}

export interface WatchersOptions {
  readonly most?: number;
  /** Told of nodes whose sidecar runs in two places. */
  readonly doubled?: (nodes: readonly Doubled[]) => void;
  /** Told of each watcher that has ended its stream, or whose stream broke. */
  readonly gone?: (node: NodeId) => void;
}

/** A wiped node may watch under its new incarnation while the stream of the old one is half-open. */
const STREAMS_PER_NODE = 2;

/**
 * The peers that watch this node. Each new status goes at once to all that it has news for. A peer that was sent none for
 * `heartbeatMs` gets the last one again, as the same bytes, which the other end recognises without decoding.
 */
export class Watchers {
  private readonly watchers = new Map<string, Watcher>();
  private newest: Buffer | null = null;

  private readonly places: Places;

  constructor(
    private readonly heartbeatMs: number,
    private readonly options: WatchersOptions = {},
  ) {
    this.places = new Places((nodes) => options.doubled?.(nodes));
  }

  /**
   * False if too many peers watch already. The new stream of a peer replaces its old one, which may be half-open. A node that
   * tells more and more incarnations replaces its own streams, and takes no place of another node.
   * @param place from where it watches. A copy of a node elsewhere has a stream of its own: else the two would end each other's.
   */
  add({ node, incarnation }: Pick<Sender, "node" | "incarnation">, stream: Stream, place = ""): boolean {
    const key = `${node}/${incarnation}/${place}`;
    const own = [...this.watchers].filter(([, watcher]) => watcher.node === node);
    const replaced = own.find(([known]) => known === key) ?? (own.length >= STREAMS_PER_NODE ? own[0] : undefined);
    if (replaced === undefined && this.watchers.size >= (this.options.most ?? EDGE_LIMITS.watchers)) return false;
    if (replaced !== undefined) {
      this.watchers.delete(replaced[0]);
      this.places.closed(replaced[0]);
      end(replaced[1]);
    }
    const heartbeat = setInterval(() => repeat(watcher), this.heartbeatMs).unref();
    const watcher: Watcher = {
      node,
      stream,
      writing: false,
      ended: false,
      waiting: null,
      last: this.newest,
      heartbeat,
    };
    this.watchers.set(key, watcher);
    this.places.opened(key, node, place);
    const gone = (): void => {
      clearInterval(heartbeat);
      if (this.watchers.get(key) !== watcher) return;
      this.watchers.delete(key);
      this.places.closed(key);
      this.options.gone?.(node);
    };
    stream.on("cancelled", gone);
    stream.on("error", gone);
    repeat(watcher);
    return true;
  }

  /** @param newsFor the only node that needs this status before the next one; null: all need it. */
  publish(bytes: Buffer, newsFor: NodeId | null = null): void {
    this.newest = bytes;
    for (const watcher of this.watchers.values()) {
      if (newsFor !== null && watcher.node !== newsFor) continue;
      watcher.last = bytes;
      watcher.heartbeat.refresh();
      push(watcher, bytes);
    }
  }

  get size(): number {
    return this.watchers.size;
  }

  close(): void {
    for (const [key, watcher] of this.watchers) {
      end(watcher);
      this.places.closed(key);
    }
    this.watchers.clear();
  }
}

/**
 * A follower renews its lease grant several times a second. If nothing else has changed, only its leader needs the new
 * status; otherwise the result is null. Fields are compared by identity, because the core reuses unchanged objects.
 */
export function soleRecipient(before: Told, now: Told): NodeId | null {
  const [was, is] = [before.status, now.status];
  if (is.leaseAsk !== null || is.leaseGrant === null || was.leaseGrant?.leader !== is.leaseGrant.leader) return null;
  const names = Object.keys(is) as (keyof NodeStatus)[];
  const isRenewal =
    names.length === Object.keys(was).length &&
    names.every((name) => was[name] === is[name] || name === "leaseGrant") &&
    sameItems(before.others, now.others);
  return isRenewal ? is.leaseGrant.leader : null;
}

function repeat(watcher: Watcher): void {
  if (watcher.last !== null) push(watcher, watcher.last);
}

/** A slow reader skips each status that became old while it was slow. */
function push(watcher: Watcher, bytes: Buffer): void {
  if (watcher.ended) return;
  if (watcher.writing) {
    watcher.waiting = bytes;
    return;
  }
  watcher.writing = true;
  watcher.stream.write(bytes, () => {
    watcher.writing = false;
    const { waiting } = watcher;
    watcher.waiting = null;
    if (waiting !== null) push(watcher, waiting);
  });
}

function end(watcher: Watcher): void {
  clearInterval(watcher.heartbeat);
  watcher.ended = true;
  watcher.stream.end();
}
