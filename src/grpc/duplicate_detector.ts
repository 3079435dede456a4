import type { NodeId } from "../core/ruleset/ruleset.js";

/** A node with more than one running sidecar. */
export interface DuplicateNode {
  readonly node: NodeId;
  readonly addresses: readonly string[];
}

/**
 * How long two streams of one node must both be open to count as duplicates. The stream of a crashed host stays open
 * until the gRPC keepalive fails, after about 18 s.
 */
const BOTH_OPEN_MS = 20_000;

/** Detects duplicate instances of a node, which subscribe to this node from different addresses. */
export class DuplicateDetector {
  private readonly open = new Map<string, { readonly node: NodeId; readonly address: string; settled: boolean }>();
  private readonly timers = new Map<string, NodeJS.Timeout>();
  private lastReported = "[]";

  constructor(private readonly onChange: (duplicates: readonly DuplicateNode[]) => void) {}

  opened(key: string, node: NodeId, address: string): void {
    const stream = { node, address, settled: false };
    this.open.set(key, stream);
    clearTimeout(this.timers.get(key));
    const settle = () => {
      stream.settled = true;
      this.check();
    };
    this.timers.set(key, setTimeout(settle, BOTH_OPEN_MS).unref());
  }

  closed(key: string): void {
    clearTimeout(this.timers.get(key));
    this.timers.delete(key);
    this.open.delete(key);
    this.check();
  }

  private check(): void {
    const settled = [...this.open.values()].filter((stream) => stream.settled);
    const duplicates = [...new Set(settled.map(({ node }) => node))].sort().flatMap((node) => {
      const addresses = new Set(settled.filter((stream) => stream.node === node).map(({ address }) => address));
      return addresses.size > 1 ? [{ node, addresses: [...addresses].sort() }] : [];
    });
    const text = JSON.stringify(duplicates);
    if (text === this.lastReported) return;
    this.lastReported = text;
    this.onChange(duplicates);
  }
}
