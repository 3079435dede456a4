import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { connect, disconnect, voidsAcknowledgement } from "../../src/local_cluster/client.js";
import { until } from "../../src/local_cluster/waiting.js";
import { LIMIT_MS, type NamespaceCluster, type Node } from "./cluster.js";

/** Not a superuser, so that abandoned sessions cannot take the reserved connection slots. */
export const ROLE = "app";
export const CREATE_WRITTEN_TABLE = `create role ${ROLE} login; create table written (n int); grant insert on written to ${ROLE}`;

const CLIENTS = 3;
const CLIENT_EVERY_MS = 20;
const CONNECT_TIMEOUT_MS = 500;
const QUERY_TIMEOUT_MS = 1000;
const RETRY_MS = 50;

/** Null on a standby. The first eight digits of a segment's name are the timeline. */
const TIMELINE = `select case when not pg_is_in_recovery()
  then ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int end as timeline`;

export interface Commit {
  /** Counts the statements of one client, failed ones included. */
  readonly number: number;
  readonly atMs: number;
  readonly node: Node;
  readonly timeline: number;
}

/**
 * Runs one statement after another on the primary. After an error or a timeout it tries the hosts in order, as a driver does
 * with `target_session_attrs=read-write`.
 */
export class ReconnectingClient {
  readonly commits: Commit[] = [];
  lastError = "none";
  readonly #running: Promise<void>;
  #number = 0;
  #stopped = false;
  #reconnect = false;

  constructor(
    private readonly nodes: readonly Node[],
    private readonly statement: (number: number) => string,
    private readonly everyMs: number,
  ) {
    this.#running = this.#run();
  }

  /** Closes the connection after the current statement, as a pool does when a connection reaches its maximum age. */
  reconnect(): void {
    this.#reconnect = true;
  }

  async stop(): Promise<void> {
    this.#stopped = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      for (const node of this.nodes) {
        if (this.#stopped) return;
        await this.#writeTo(node).catch((error: unknown) => {
          this.lastError = `${node.id}: ${String(error)}`;
        });
      }
      await delay(RETRY_MS);
    }
  }

  async #writeTo(node: Node): Promise<void> {
    this.#reconnect = false;
    const client = await connect({ host: node.host.address, port: node.pgPort, user: ROLE }, CONNECT_TIMEOUT_MS);
    try {
      const timeline = (await query<{ timeline: number | null }>(client, TIMELINE)).rows[0]?.timeline ?? null;
      if (timeline === null) return;
      let cancelled = false;
      client.on("notice", (notice) => {
        cancelled ||= voidsAcknowledgement(notice);
      });
      while (!this.#stopped && !this.#reconnect) {
        const number = this.#number++;
        const nextMs = performance.now() + this.everyMs;
        await query(client, this.statement(number));
        if (cancelled) throw new Error("the wait for synchronous replication was cancelled");
        this.commits.push({ number, atMs: performance.now(), node, timeline });
        await delay(Math.max(0, nextMs - performance.now()));
      }
    } finally {
      disconnect(client);
    }
  }
}

function query<T extends pg.QueryResultRow>(client: pg.Client, text: string): Promise<pg.QueryResult<T>> {
  const limited = { text, query_timeout: QUERY_TIMEOUT_MS };
  return client.query<T>(limited);
}

export interface AckedRow extends Commit {
  /** The value of the table's only column. */
  readonly n: number;
}

/** Clients that insert distinct numbers into the table `written`, and their ledger of acknowledged rows. */
export class WriteLoad {
  readonly clients: ReconnectingClient[] = [];

  constructor(private readonly cluster: Pick<NamespaceCluster, "bench" | "withSession">) {}

  /** @param hostsOf the nodes in the order in which a client tries them. */
  start(hostsOf: (client: number) => readonly Node[]): void {
    for (let index = 0; index < CLIENTS; index++) {
      const insert = (number: number) => `insert into written values (${number * CLIENTS + index})`;
      this.clients.push(new ReconnectingClient(hostsOf(index), insert, CLIENT_EVERY_MS));
    }
  }

  /** In the order of acknowledgement. */
  acked(): readonly AckedRow[] {
    return this.clients
      .flatMap(({ commits }, index) => commits.map((commit) => ({ ...commit, n: commit.number * CLIENTS + index })))
      .sort((a, b) => a.atMs - b.atMs);
  }

  /** Waits for the first commit that satisfies the predicate. */
  commit(when: string, matches: (commit: Commit) => boolean, deadlineMs = LIMIT_MS): Promise<Commit> {
    const first = () =>
      this.clients.flatMap(({ commits }) => commits.find(matches) ?? []).sort((a, b) => a.atMs - b.atMs)[0];
    const what = () => `a commit ${when} (last client error: ${this.clients[0]?.lastError})`;
    return until(first, { what, deadlineMs, signal: this.cluster.bench.signal });
  }

  /** Waits for a commit that is acknowledged at least `ms` from now. */
  commitAfter(ms: number): Promise<Commit> {
    const fromMs = performance.now() + ms;
    return this.commit(`after ${Math.round(ms)} ms`, ({ atMs }) => atMs > fromMs);
  }

  /** The rows that were acknowledged before this call and that this primary lacks. */
  async missingOn(primary: Node): Promise<readonly AckedRow[]> {
    const acked = this.acked();
    const { rows } = await this.cluster.withSession(primary, (client) => client.query<{ n: number }>("table written"));
    const present = new Set(rows.map(({ n }) => n));
    return acked.filter(({ n }) => !present.has(n));
  }

  async stop(): Promise<void> {
    await Promise.all(this.clients.map((client) => client.stop()));
  }
}
