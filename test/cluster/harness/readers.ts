import { setTimeout as delay } from "node:timers/promises";
import type pg from "pg";
import { connect, disconnect } from "../../../src/local_cluster/client.js";
import { HOST, type NodePlan } from "../../../src/local_cluster/plan.js";

const ROWS = `select n, pg_is_in_recovery() as standby from (
  (select n from public.demo_ledger order by n desc limit 200)
  union select n from public.demo_ledger where n = any ($1::bigint[])) shown`;

interface Row {
  readonly n: string;
  readonly standby: boolean;
}

/** Clients that read continuously from every node that accepts connections, and record each row that they receive. */
export class Readers {
  readonly #observed = new Map<number, Set<string>>();
  readonly #observedOnLeaders = new Map<number, Set<string>>();
  readonly #reads = new Map<string, number>();
  readonly #watched: () => readonly number[];
  #stopping = false;
  #loops: readonly Promise<void>[] = [];

  /** @param watched returns rows that are always queried, regardless of their age. */
  constructor(
    watched: () => readonly number[],
    private readonly pauseMs = 10,
  ) {
    this.#watched = watched;
  }

  start(nodes: readonly NodePlan[]): void {
    this.#loops = nodes.map((node) => this.#read(node));
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await Promise.all(this.#loops);
  }

  /** Every number that was read, with the nodes that returned it. */
  get observed(): ReadonlyMap<number, ReadonlySet<string>> {
    return this.#observed;
  }

  /** Like `observed`, for leaders only. On a standby, a commit can be visible before a quorum has flushed it. */
  get observedOnLeaders(): ReadonlyMap<number, ReadonlySet<string>> {
    return this.#observedOnLeaders;
  }

  /** The number of successful reads on this node. */
  reads(id: string): number {
    return this.#reads.get(id) ?? 0;
  }

  async #read({ id, pgPort }: NodePlan): Promise<void> {
    let client: pg.Client | null = null;
    let last: readonly Row[] = [];
    const recordLastRead = () => {
      for (const { n, standby } of last) {
        recordRow(this.#observed, Number(n), id);
        if (!standby) recordRow(this.#observedOnLeaders, Number(n), id);
      }
      last = [];
    };
    while (!this.#stopping) {
      try {
        client ??= await connect({ host: HOST, port: pgPort });
        const { rows } = await client.query({ text: ROWS, values: [this.#watched()] });
        // Count rows only once the same session has responded again. If only the postmaster is killed, its backends
        // stop waiting for the quorum and their rows are briefly visible. No sidecar can prevent that.
        recordLastRead();
        last = rows as readonly Row[];
        this.#reads.set(id, this.reads(id) + 1);
      } catch {
        // Client access is closed or PostgreSQL is down. Retry.
        if (client !== null) disconnect(client);
        client = null;
        last = [];
      }
      await delay(this.pauseMs);
    }
    recordLastRead();
    if (client !== null) disconnect(client);
  }
}

function recordRow(rows: Map<number, Set<string>>, n: number, id: string): void {
  const nodes = rows.get(n);
  if (nodes === undefined) rows.set(n, new Set([id]));
  else nodes.add(id);
}
