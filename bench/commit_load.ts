import { type ConnectTarget, connect, disconnect, LONG_CONNECT_TIMEOUT_MS } from "../src/local_cluster/client.js";

const STATEMENT = {
  name: "commit",
  text: "insert into public.bench_commit (client, n, filler) values ($1, $2, 'sixty bytes of something, so that a row is no toy row at all')",
};

const WARM_UP_MS = 300;

/** Creates the empty table for `measureCommits`. */
export async function prepareLoad(address: ConnectTarget): Promise<void> {
  const client = await connect(address, LONG_CONNECT_TIMEOUT_MS);
  try {
    await client.query("create table public.bench_commit (client int, n bigint, filler text)");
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
        await connection.query({ ...STATEMENT, values: [client, n] });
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
