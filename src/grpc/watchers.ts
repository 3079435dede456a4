import type { ServerWritableStream } from "@grpc/grpc-js";
import type { NodeStatus, Sender } from "../core/messages/nodes.js";
import type { NodeId } from "../core/ruleset/ruleset.js";
import { sameItems } from "../core/shallow_equal.js";
import { DuplicateDetector, type DuplicateNode } from "./duplicate_detector.js";
import { WIRE_LIMITS } from "./wire/limits.js";
import type { StatusUpdate } from "./wire/nodes.js";

type Stream = ServerWritableStream<Buffer, Buffer>;

/** A stream to one subscriber. While a write is in progress, only the newest status is queued. */
interface Watcher {
  readonly node: NodeId;
  readonly stream: Stream;
  writing: boolean;
  ended: boolean;
  waiting: Buffer | null;
  /** The last status sent or queued. */
  last: Buffer | null;
  /** Resends the last status when there has been no new one. */
  readonly heartbeat: NodeJS.Timeout;
}

export interface WatchersOptions {
  readonly maxWatchers?: number;
  /** Called with the nodes that have duplicate instances. */
  readonly onDuplicates?: (nodes: readonly DuplicateNode[]) => void;
  /** Called when a watcher's stream ends or fails. */
  readonly onClosed?: (node: NodeId) => void;
}

/** A wiped node can subscribe with its new incarnation while the old incarnation's stream is still half-open. */
const STREAMS_PER_NODE = 2;

/**
 * The subscribers to this node's status. A new status is sent immediately to all that need it. After `heartbeatMs`
 * without an update, a subscriber receives the same bytes again, which it recognizes without decoding.
 */
export class Watchers {
  private readonly watchers = new Map<string, Watcher>();
  private newest: Buffer | null = null;

  private readonly duplicates: DuplicateDetector;

  constructor(
    private readonly heartbeatMs: number,
    private readonly options: WatchersOptions = {},
  ) {
    this.duplicates = new DuplicateDetector((nodes) => options.onDuplicates?.(nodes));
  }

  /**
   * Returns false if there are too many subscribers. A peer's new stream replaces its old one, which may be half-open.
   * A node that keeps presenting new incarnations displaces only its own streams.
   * @param origin the subscriber's address. Duplicate instances get separate streams, or they would keep ending each
   * other's.
   */
  add({ node, incarnation }: Pick<Sender, "node" | "incarnation">, stream: Stream, origin = ""): boolean {
    const key = `${node}/${incarnation}/${origin}`;
    const ofNode = [...this.watchers].filter(([, watcher]) => watcher.node === node);
    const replaced =
      ofNode.find(([known]) => known === key) ?? (ofNode.length >= STREAMS_PER_NODE ? ofNode[0] : undefined);
    if (replaced === undefined && this.watchers.size >= (this.options.maxWatchers ?? WIRE_LIMITS.watchers))
      return false;
    if (replaced !== undefined) {
      this.watchers.delete(replaced[0]);
      this.duplicates.closed(replaced[0]);
      end(replaced[1]);
    }
    // biome-ignore lint/style/noRestrictedGlobals: each status postpones the heartbeat with `refresh`.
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
    this.duplicates.opened(key, node, origin);
    const onClosed = (): void => {
      clearInterval(heartbeat);
      if (this.watchers.get(key) !== watcher) return;
      this.watchers.delete(key);
      this.duplicates.closed(key);
      this.options.onClosed?.(node);
    };
    stream.on("cancelled", onClosed);
    stream.on("error", onClosed);
    repeat(watcher);
    return true;
  }

  /** @param recipient the only node that needs this status, or null if all do. */
  publish(bytes: Buffer, recipient: NodeId | null = null): void {
    this.newest = bytes;
    for (const watcher of this.watchers.values()) {
      if (recipient !== null && watcher.node !== recipient) continue;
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
      this.duplicates.closed(key);
    }
    this.watchers.clear();
  }
}

/**
 * A follower renews its lease grant several times a second. If nothing else has changed, only its leader needs the new
 * status; otherwise the result is null. Fields are compared by identity, because the core reuses unchanged objects.
 */
export function soleRecipient(before: StatusUpdate, now: StatusUpdate): NodeId | null {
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

/** A slow reader skips statuses that were superseded while it was reading. */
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
