import type { ServerWritableStream } from "@grpc/grpc-js";
import { Client, credentials, Metadata, Server, ServerCredentials } from "@grpc/grpc-js";
import { coreTimings, DETECT_DEFAULT_MS } from "../src/config/derive.js";
import { type ConnectTarget, connect } from "../src/local_cluster/client.js";
import { WATCH } from "../src/transport/calls.js";

/**
 * The baseline process of bench/idle.ts. It exchanges as many messages, of the same size, as lease renewal does, and
 * queries PostgreSQL once per second. It runs no protocol logic.
 */

export interface BaselineConfig {
  /** The ports of the peers whose streams this process reads. */
  readonly ports: readonly number[];
  /** The leader sends first, and the others respond. */
  readonly isLeader: boolean;
  readonly postgres: ConnectTarget;
}

const HOST = "127.0.0.1";
const RENEW_MS = coreTimings(DETECT_DEFAULT_MS).leaseRenewMs;
const POLL_MS = 1_000;
const MESSAGE = Buffer.alloc(600, 1);

type Stream = ServerWritableStream<Buffer, Buffer>;

const streams = new Set<Stream>();
const broadcast = () => {
  for (const stream of streams) stream.write(MESSAGE);
};

function subscribe(port: number, onMessage: () => void): void {
  const client = new Client(`${HOST}:${port}`, credentials.createInsecure());
  const { path, requestSerialize, responseDeserialize } = WATCH;
  const stream = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, MESSAGE, new Metadata());
  stream.on("data", onMessage);
  stream.on("error", (error) => {
    throw error;
  });
}

async function start({ ports, isLeader, postgres }: BaselineConfig): Promise<void> {
  for (const port of ports) subscribe(port, isLeader ? () => undefined : broadcast);
  if (isLeader) setInterval(broadcast, RENEW_MS);
  const client = await connect(postgres);
  const text = "select pid, application_name, state, sync_state, flush_lsn::text from pg_stat_replication";
  setInterval(() => void client.query({ name: "look", text }), POLL_MS);
}

const server = new Server();
server.addService({ watch: WATCH }, { watch: (stream: Stream) => void streams.add(stream) });
process.on("message", (config: BaselineConfig) => void start(config));
process.on("disconnect", () => process.exit());
server.bindAsync(`${HOST}:0`, ServerCredentials.createInsecure(), (error, port) => {
  if (error !== null) throw error;
  process.send?.(port);
});
