import { until } from "../../src/local_cluster/waiting.js";
import { type Commit, ReconnectingClient, ROLE } from "../rto/clients.js";
import { quantile, rounded } from "../statistics.js";
import { LIMIT_MS, type SiteCluster, type SiteNode } from "./cluster.js";

const CLIENTS = 3;
const CLIENT_EVERY_MS = 20;
const WARM_UP_COMMITS = 20;
const MEASURED_COMMITS = 500;

export interface Latency {
  readonly median_ms: number;
  readonly p99_ms: number;
}

/** Times single-row transactions of one client next to the primary. */
export function measureLatency(cluster: SiteCluster, leader: SiteNode): Promise<Latency> {
  return cluster.session(leader, async (client) => {
    await client.query("create table timed (n int)");
    const times: number[] = [];
    for (let n = -WARM_UP_COMMITS; n < MEASURED_COMMITS; n++) {
      const startMs = performance.now();
      await client.query("insert into timed values ($1)", [n]);
      if (n >= 0) times.push(performance.now() - startMs);
    }
    return { median_ms: rounded(quantile(times, 0.5) ?? 0, 1), p99_ms: rounded(quantile(times, 0.99) ?? 0, 1) };
  });
}

export interface AckedRow extends Commit {
  /** The value of the table's only column. */
  readonly n: number;
}

/** Clients that insert distinct numbers into the table `written`, and their ledger of acknowledged rows. */
export class WriteLoad {
  readonly #clients: readonly ReconnectingClient[];

  private constructor(private readonly cluster: SiteCluster) {
    // Like an application in the home region, every client tries the east first.
    const hosts = cluster.nodes.filter(({ witness }) => !witness);
    this.#clients = Array.from({ length: CLIENTS }, (_, index) => {
      const insert = (number: number) => `insert into written values (${number * CLIENTS + index})`;
      return new ReconnectingClient(hosts, insert, CLIENT_EVERY_MS);
    });
  }

  /** Runs `work` while the clients write. */
  static async during<T>(cluster: SiteCluster, leader: SiteNode, work: (load: WriteLoad) => Promise<T>): Promise<T> {
    const schema = `create role ${ROLE} login; create table written (n int); grant insert on written to ${ROLE}`;
    await cluster.session(leader, (client) => client.query(schema));
    const load = new WriteLoad(cluster);
    try {
      return await work(load);
    } finally {
      await load.stop();
    }
  }

  /** In the order of acknowledgement. */
  acked(): readonly AckedRow[] {
    return this.#clients
      .flatMap(({ commits }, index) => commits.map((commit) => ({ ...commit, n: commit.number * CLIENTS + index })))
      .sort((a, b) => a.atMs - b.atMs);
  }

  /** Waits for the first commit that satisfies the predicate. */
  commit(when: string, matches: (commit: Commit) => boolean): Promise<Commit> {
    const first = () =>
      this.#clients.flatMap(({ commits }) => commits.find(matches) ?? []).sort((a, b) => a.atMs - b.atMs)[0];
    const what = () => `a commit ${when} (last client error: ${this.#clients[0]?.lastError})`;
    return until(first, { what, deadlineMs: LIMIT_MS, signal: this.cluster.bench.signal });
  }

  /** Waits for a commit that is acknowledged at least `ms` from now. */
  commitAfter(ms: number): Promise<Commit> {
    const fromMs = performance.now() + ms;
    return this.commit(`after ${Math.round(ms)} ms`, ({ atMs }) => atMs > fromMs);
  }

  /** The rows that were acknowledged before this call and that this primary lacks. */
  async missingOn(primary: SiteNode): Promise<readonly AckedRow[]> {
    const acked = this.acked();
    const { rows } = await this.cluster.session(primary, (client) => client.query<{ n: number }>("table written"));
    const present = new Set(rows.map(({ n }) => n));
    return acked.filter(({ n }) => !present.has(n));
  }

  async stop(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.stop()));
  }
}
