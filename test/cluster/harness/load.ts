import { expect } from "vitest";
import { connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../../../src/local_cluster/client.js";
import { Ledger } from "../../../src/local_cluster/ledger.js";
import { dataNodes, HOST } from "../../../src/local_cluster/plan.js";
import { type NodeRows, readAllNodes } from "../../../src/local_cluster/verify.js";
import { wallMs } from "../../../src/local_cluster/waiting.js";
import { Writer } from "../../../src/local_cluster/writer.js";
import { HEAL_MS, type TestCluster } from "./cluster.js";
import { OldSession } from "./old_session.js";
import { Readers } from "./readers.js";
import { waitFor } from "./waiting.js";

const CLIENTS = 3;
/** Each connection attempt forks a backend, even on a server that rejects it. */
const RETRY_MS = 50;

/**
 * `steady` leaves most of the CPU to the cluster. `saturating` is for durability tests: each client always has a commit
 * in progress, and readers poll frequently.
 */
export type LoadRate = "steady" | "saturating";
const LOAD_RATES = {
  steady: { writer: { pauseMs: 50 }, readMs: 200 },
  saturating: { writer: {}, readMs: 10 },
} as const;

/**
 * Clients that insert and read numbers. At the end, the rows on all nodes are checked against what the clients
 * observed. Each load recreates the table, and includes an `OldSession`, whose writes are not in `ledger`.
 */
export class Load {
  readonly readers: Readers;
  readonly #writer: Writer;
  readonly #oldSession: OldSession;
  #stopped = false;

  private constructor(
    readonly cluster: TestCluster,
    readonly ledger: Ledger,
    rate: LoadRate,
  ) {
    const addresses = dataNodes(cluster.plan.nodes).map(({ pgPort }) => ({ host: HOST, port: pgPort }));
    this.#writer = new Writer({
      targets: addresses,
      ledger,
      clients: CLIENTS,
      retryMs: RETRY_MS,
      ...LOAD_RATES[rate].writer,
    });
    this.#oldSession = new OldSession(cluster);
    this.readers = new Readers(() => ledger.get("unknown"), LOAD_RATES[rate].readMs);
  }

  /** Starts on a healthy cluster, and returns after the first acknowledgement. */
  static async start(cluster: TestCluster, rate?: LoadRate): Promise<Load> {
    return Load.startOn(cluster, await cluster.leader(), rate);
  }

  /** Like `start`, on a primary that no sidecar manages yet. */
  static async startOn(cluster: TestCluster, leader: string, rate: LoadRate = "steady"): Promise<Load> {
    await emptyTable(cluster, leader);
    const load = new Load(cluster, new Ledger(), rate);
    const startedMs = wallMs();
    load.readers.start(dataNodes(cluster.plan.nodes));
    load.#writer.start();
    await Promise.all([load.ackedSince(startedMs), load.#oldSession.open()]);
    return load;
  }

  /** The time of the first acknowledgement for a write whose connection was opened after `sinceMs`. */
  ackedSince(sinceMs: number): Promise<number> {
    return this.#writer.firstAckSince(sinceMs, AbortSignal.timeout(HEAL_MS));
  }

  /** Waits until every client has found the leader. Until then, a client may still record refused writes. */
  async untilAllConnected(): Promise<void> {
    await waitFor("all clients to connect", HEAL_MS, () => this.#writer.connectedClients === CLIENTS);
  }

  /** Waits until writes that begin after this call are acknowledged, on any connection. */
  expectProgress(): Promise<void> {
    return this.#writer.waitForWrites(HEAL_MS);
  }

  /** Stops the load after a failed test, without waiting for the clients. */
  async abandon(): Promise<void> {
    if (this.#stopped) return;
    this.#stopped = true;
    await Promise.all([this.#writer.abort(), this.#oldSession.abort()]);
    await this.readers.stop();
  }

  /** Stops the load, waits until the cluster is healthy, and checks the rows on every member. */
  async stopAndVerify(): Promise<void> {
    await this.expectProgress();
    const { leader, ruleset } = await this.cluster.untilHealthy();
    await this.stopAndVerifyOn(ruleset?.cohort ?? [], leader);
  }

  /** Like `stopAndVerify`, for a cluster in which some nodes are permanently down. */
  async stopAndVerifyOn(ids: readonly string[], leader: string): Promise<void> {
    const nodes = dataNodes(this.cluster.plan.nodes).filter(({ id }) => ids.includes(id));
    const isRead = () => this.readers.observedOnLeaders.size > 0 && nodes.every(({ id }) => this.readers.reads(id) > 0);
    await waitFor("a read on every node and a row read from a leader", HEAL_MS, isRead);
    this.#stopped = true;
    await Promise.all([this.#writer.stop(), this.#oldSession.close()]);
    await this.readers.stop();
    this.check(await readAllNodes(nodes, leader, AbortSignal.timeout(HEAL_MS)));
  }

  /**
   * Checks that every node has each acknowledged row exactly once, no rejected row, and each row read from a leader.
   */
  check(nodes: readonly NodeRows[]): void {
    const ledgers = [this.ledger, this.#oldSession.ledger];
    const acked = ledgers.flatMap((ledger) => ledger.get("acked"));
    const possible = new Set([...acked, ...ledgers.flatMap((ledger) => ledger.get("unknown"))]);
    expect(acked.length).toBeGreaterThan(0);
    const [first] = nodes;
    const history = new Set(first?.rows);
    for (const { id, rows } of nodes) {
      const present = new Set(rows);
      expect(rows.length - present.size, `duplicate rows on ${id}`).toBe(0);
      expect(
        acked.filter((n) => !present.has(n)),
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
      expect(present.size, `row counts on ${id} and ${first?.id}`).toBe(history.size);
    }
    for (const { id } of nodes) expect(this.readers.reads(id), `reads on ${id}`).toBeGreaterThan(0);
    const leaderReads = [...this.readers.observedOnLeaders];
    expect(leaderReads.length, "rows read from a leader").toBeGreaterThan(0);
    const vanished = leaderReads.filter(([n]) => !history.has(n)).map(([n, ids]) => `${n} on ${[...ids]}`);
    expect(vanished, "rows that were read from a leader and later lost").toEqual([]);
  }
}

async function emptyTable(cluster: TestCluster, leader: string): Promise<void> {
  const client = await connect({ host: HOST, port: cluster.node(leader).pgPort }, LONG_CONNECT_TIMEOUT_MS);
  try {
    await client.query("drop table if exists public.demo_ledger");
    await client.query("create table public.demo_ledger (n bigint primary key)");
  } finally {
    disconnect(client);
  }
}
