import { setTimeout as delay } from "node:timers/promises";
import type { Change, Feed, FeedOptions, Row, Transaction } from "../../../../../src/features/feed/api.js";
import { feed } from "../../../../../src/features/feed/index.js";
import { HOST } from "../../../../../src/local_cluster/plan.js";
import type { TestCluster } from "../../../harness/cluster.js";
import { waitFor } from "../../../harness/waiting.js";

/** A CDC consumer that maintains a copy of one table and records everything that it receives. */
export class Mirror {
  /** By primary key. */
  readonly rows = new Map<string, Row>();
  readonly notes: string[] = [];
  readonly lsns: string[] = [];
  /** The keys of all inserts received after the snapshot. */
  readonly insertedKeys = new Set<string>();
  readonly feed: Feed;
  readonly #stop = new AbortController();
  readonly #finished: Promise<unknown>;
  #failure: unknown = null;

  constructor(
    cluster: TestCluster,
    readonly key: string,
    options: Omit<FeedOptions, "uri"> & { readonly uri?: string; readonly pauseMs?: number },
  ) {
    const { pauseMs = 0, ...rest } = options;
    this.feed = feed({
      uri: multiHostUri(cluster),
      signal: this.#stop.signal,
      onNote: (note) => this.notes.push(note),
      ...rest,
    });
    this.#finished = this.#read(pauseMs).catch((error: unknown) => {
      this.#failure = error;
    });
  }

  /** The error that ended the consumer, or null while it is running. */
  get failure(): unknown {
    return this.#failure;
  }

  async untilRow(key: string | number, deadlineMs: number): Promise<void> {
    await waitFor(`the consumer to receive row ${key}`, deadlineMs, () => {
      if (this.#failure !== null) throw this.#failure;
      return this.rows.has(String(key));
    });
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#finished;
  }

  async #read(pauseMs: number): Promise<void> {
    for await (const transaction of this.feed) {
      if (transaction.snapshot) this.rows.clear();
      else this.lsns.push(transaction.lsn);
      await this.#apply(transaction);
      transaction.ack();
      if (pauseMs > 0) await delay(pauseMs);
    }
  }

  async #apply({ changes, snapshot }: Transaction): Promise<void> {
    for await (const change of changes) {
      if (change.kind === "insert" && !snapshot) this.insertedKeys.add(String(change.row[this.key]));
      this.#change(change);
    }
  }

  #change(change: Change): void {
    if (change.kind === "truncate") return this.rows.clear();
    if (change.kind === "insert") return void this.rows.set(String(change.row[this.key]), change.row);
    const key = String(change.key[this.key]);
    const before = this.rows.get(key);
    if (before === undefined) throw new Error(`received ${change.kind} for unknown row ${key}`);
    this.rows.delete(key);
    if (change.kind === "update") this.rows.set(String(change.row[this.key]), merged(before, change.row));
  }
}

export function multiHostUri(cluster: TestCluster): string {
  return `postgresql://postgres@${cluster.plan.nodes.map(({ pgPort }) => `${HOST}:${pgPort}`).join(",")}/postgres`;
}

/** A column may be named `__proto__`, which a plain object cannot store. */
function merged(before: Row, after: Row): Row {
  return Object.assign(Object.create(null), before, after);
}
