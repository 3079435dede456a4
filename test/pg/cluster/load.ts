import { randomUUID } from "node:crypto";
import { join } from "node:path";
import { expect } from "vitest";
import { CONNECT_PATIENTLY_MS, connect, hangUp } from "../../../src/local_cluster/client.js";
import { Ledger } from "../../../src/local_cluster/ledger.js";
import { HOST, withData } from "../../../src/local_cluster/plan.js";
import { type NodeRows, readAllNodes } from "../../../src/local_cluster/verify.js";
import { wallMs } from "../../../src/local_cluster/waiting.js";
import { Writer } from "../../../src/local_cluster/writer.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";
import { Readers } from "./readers.js";
import { waitFor } from "./waiting.js";

const CLIENTS = 3;
/** Each connection attempt forks a backend, even on a server that rejects it. */
const RETRY_MS = 50;

/**
 * `steady` leaves most of the CPU to the cluster. `saturating` is for durability tests: each client always has a commit
 * in progress, and readers poll frequently.
 */
export type Pace = "steady" | "saturating";
const PACES = { steady: { writer: { pauseMs: 25 }, readMs: 100 }, saturating: { writer: {}, readMs: 10 } } as const;

/**
 * Clients that insert and read numbers. At the end, the rows on all nodes are checked against what the clients
 * observed. Each load recreates the table.
 */
export class Load {
  readonly readers: Readers;
  readonly #writer: Writer;
  #stopped = false;

  private constructor(
    readonly cluster: TestCluster,
    readonly ledger: Ledger,
    pace: Pace,
  ) {
    const places = withData(cluster.plan.nodes).map(({ pgPort }) => ({ host: HOST, port: pgPort }));
    this.#writer = new Writer({ places, ledger, clients: CLIENTS, retryMs: RETRY_MS, ...PACES[pace].writer });
    this.readers = new Readers(() => ledger.get("unknown"), PACES[pace].readMs);
  }

  /** Starts on a healthy cluster, and returns after the first acknowledgement. */
  static async start(cluster: TestCluster, pace?: Pace): Promise<Load> {
    return Load.startOn(cluster, await cluster.leader(), pace);
  }

  /** Like `start`, on a primary that no sidecar manages yet. */
  static async startOn(cluster: TestCluster, leader: string, pace: Pace = "steady"): Promise<Load> {
    await emptyTable(cluster, leader);
    const load = new Load(cluster, new Ledger(join(cluster.home.dir, `ledger-${randomUUID()}.jsonl`)), pace);
    const began = wallMs();
    load.readers.start(withData(cluster.plan.nodes));
    load.#writer.start();
    await load.ackedSince(began);
    return load;
  }

  /** The time of the first acknowledgement for a write whose connection was opened after `sinceMs`. */
  ackedSince(sinceMs: number): Promise<number> {
    return this.#writer.firstAckSince(sinceMs, AbortSignal.timeout(HEAL_MS));
  }

  /** Waits until writes that begin after this call are acknowledged, on any connection. */
  async goesOn(): Promise<void> {
    const acked = this.ledger.get("acked");
    // Each client may already have one write in progress.
    const wanted = acked.length + CLIENTS + 1;
    await waitFor("writes to be acknowledged", HEAL_MS, () => acked.length >= wanted);
  }

  /** Stops the load after a failed test, without waiting for the clients. */
  async abandon(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    await this.#writer.abort();
    await this.readers.stop();
    await this.ledger.close();
  }

  /** Stops the load, waits until the cluster is healthy, and checks the rows on every member. */
  async settle(): Promise<void> {
    await this.goesOn();
    const { leader, ruleset } = await this.cluster.healed();
    await this.settleOn(ruleset?.cohort ?? [], leader);
  }

  /** Like `settle`, for a cluster in which some nodes are permanently down. */
  async settleOn(ids: readonly string[], leader: string): Promise<void> {
    const nodes = withData(this.cluster.plan.nodes).filter(({ id }) => ids.includes(id));
    const isRead = () => this.readers.shownByLeaders.size > 0 && nodes.every(({ id }) => this.readers.reads(id) > 0);
    await waitFor("a read on every node and a row read from a leader", HEAL_MS, isRead);
    this.#stopped = true;
    await this.#writer.stop();
    await this.readers.stop();
    await this.ledger.close();
    this.check(await readAllNodes(nodes, leader, AbortSignal.timeout(HEAL_MS)));
  }

  /**
   * Checks that every node has each acknowledged row exactly once, no rejected row, and each row read from a leader.
   */
  check(nodes: readonly NodeRows[]): void {
    const acked = this.ledger.get("acked");
    const possible = new Set([...acked, ...this.ledger.get("unknown")]);
    expect(acked.length).toBeGreaterThan(0);
    const [first] = nodes;
    const history = new Set(first?.rows);
    for (const { id, rows } of nodes) {
      const found = new Set(rows);
      expect(rows.length - found.size, `duplicate rows on ${id}`).toBe(0);
      expect(
        acked.filter((n) => !found.has(n)),
        `acknowledged rows missing on ${id}`,
      ).toEqual([]);
      expect(
        rows.filter((n) => !possible.has(n)),
        `rows on ${id} that were rejected or never sent`,
      ).toEqual([]);
      expect(
        rows.filter((n) => !history.has(n)),
        `rows on ${id} that are missing on ${first?.id}`,
      ).toEqual([]);
      expect(found.size, `row counts on ${id} and ${first?.id}`).toBe(history.size);
    }
    for (const { id } of nodes) expect(this.readers.reads(id), `reads on ${id}`).toBeGreaterThan(0);
    const shown = [...this.readers.shownByLeaders];
    expect(shown.length, "rows read from a leader").toBeGreaterThan(0);
    const vanished = shown.filter(([n]) => !history.has(n)).map(([n, ids]) => `${n} on ${[...ids]}`);
    expect(vanished, "rows that were read from a leader and later lost").toEqual([]);
  }
}

async function emptyTable(cluster: TestCluster, leader: string): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, CONNECT_PATIENTLY_MS);
  try {
    await client.query("drop table if exists public.demo_ledger");
    await client.query("create table public.demo_ledger (n bigint primary key)");
  } finally {
    hangUp(client);
  }
}
