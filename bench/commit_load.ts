import type { QueryConfig } from "pg";
import { type ConnectTarget, connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";

const STATEMENT = {
  name: "commit",
  text: "insert into public.bench_commit (client, n, filler) values ($1, $2, 'sixty bytes of something, so that a row is no toy row at all')",
};

/** The statements that commit one row. */
export type Transaction = (values: number[]) => readonly QueryConfig[];

const AUTOCOMMIT: Transaction = (values) => [{ ...STATEMENT, values }];

/** @param suffix is appended to the insert. */
export function transactionBlock(suffix = ""): Transaction {
  const insert = { ...STATEMENT, text: `${STATEMENT.text} ${suffix}` };
  return (values) => [{ text: "begin" }, { ...insert, values }, { text: "commit" }];
}

const WARM_UP_MS = 300;

/** Creates the empty table for `measureCommits`, and runs `setup`. */
export async function prepareLoad(address: ConnectTarget, setup = ""): Promise<void> {
  const client = await connect(address, LONG_CONNECT_TIMEOUT_MS);
  try {
    await client.query(`create table public.bench_commit (client int, n bigint, filler text); ${setup}`);
  } finally {
    disconnect(client);
  }
}

/** Measures commits per second. Each client runs single-insert transactions back to back. */
export async function measureCommits(
  address: ConnectTarget,
  clients: number,
  measureMs: number,
  signal: AbortSignal,
  transaction = AUTOCOMMIT,
): Promise<number> {
  const connections = await Promise.all(
    Array.from({ length: clients }, () => connect(address, LONG_CONNECT_TIMEOUT_MS)),
  );
  try {
    const from = performance.now() + WARM_UP_MS;
    const to = from + measureMs;
    let commits = 0;
    const loop = async (connection: (typeof connections)[number], client: number) => {
      for (let n = 0; performance.now() < to; n++) {
        signal.throwIfAborted();
        for (const statement of transaction([client, n])) await connection.query(statement);
        const now = performance.now();
        if (now >= from && now < to) commits++;
      }
    };
    await Promise.all(connections.map(loop));
    return commits / (measureMs / 1000);
  } finally {
    for (const connection of connections) disconnect(connection);
  }
}
