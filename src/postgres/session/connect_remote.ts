/** Connects the sidecar's clients to another node's PostgreSQL server. */
import type { LookupFunction } from "node:net";
import { type Client, type ClientConfig, DatabaseError } from "pg";
import { hostResolver, ResolvingSocket, socketLookup } from "../../platform/host_resolver.js";
import { BackendBudget } from "./backend_budget.js";
import { destroyClient, socketOf } from "./destroy_client.js";
import { type PgTlsOptions, pgTlsOptions } from "./replication_tls.js";
import { preferDns, type ServerAddress } from "./server_address.js";

/** The `pg` options for connecting to an address. */
export interface Target extends Pick<ClientConfig, "stream">, PgTlsOptions {
  readonly host: string;
  readonly port: number;
}

/** The repeated SQL logins of this process to other nodes. */
const budget = new BackendBudget();
const KEEPALIVE_MS = 1_000;

/**
 * @param createClient creates an unconnected client.
 * @param budgetedMs the timeout of a login that counts toward the budget. The client must then have none of its own.
 * @returns a client whose `end` does not wait for the server.
 */
export async function connectRemote<C extends Client>(
  address: ServerAddress,
  createClient: (target: Target) => C,
  budgetedMs?: number,
): Promise<{ readonly client: C; readonly address: ServerAddress }> {
  const connect = (to: ServerAddress) =>
    budgetedMs === undefined
      ? connectOnce(to, createClient)
      : budget.login({
          target: `${to.host} ${to.known?.ip} ${to.port}`,
          priority: "essential",
          timeoutMs: budgetedMs,
          open: (abandoned) => connectOnce(to, createClient, abandoned),
          close: ({ client }) => destroyClient(client),
        });
  try {
    return await connect(address);
  } catch (error) {
    // A name may have several IP addresses, and PostgreSQL may be unreachable at the one where the sidecar responds.
    if (address.known?.current !== true || error instanceof DatabaseError) throw error;
    return connect(preferDns(address));
  }
}

async function connectOnce<C extends Client>(
  address: ServerAddress,
  createClient: (target: Target) => C,
  abandoned?: AbortSignal,
) {
  const client = createClient(targetOf(address));
  abandoned?.addEventListener("abort", () => {
    const socket = socketOf(client);
    // No backend exists before the TCP handshake. After it, keepalives end the wait for a host that has failed.
    if (socket.connecting) socket.destroy();
    else socket.setKeepAlive(true, KEEPALIVE_MS).unref();
  });
  // An unhandled error event would terminate the sidecar. The pending call rejects anyway.
  client.on("error", () => undefined);
  try {
    await client.connect();
    // `end` resolves when the socket closes. A frozen server or a failed host never closes its side.
    const { stream } = client.connection;
    stream.once("finish", () => stream.destroy());
    return { client, address };
  } catch (error) {
    destroyClient(client);
    throw error;
  }
}

function targetOf(address: ServerAddress): Target {
  const { host, port, tls } = address;
  return { host, port, ...pgTlsOptions(tls), stream: () => new ResolvingSocket(lookupFor(address)) };
}

/** Uses the known IP address if it is current, or if the name cannot be resolved. */
export function lookupFor({ known, resolved }: ServerAddress): LookupFunction {
  return socketLookup(async (host) => {
    if (known?.current === true) return [known.ip];
    try {
      return resolved ?? (await hostResolver.resolve(host));
    } catch (error) {
      if (known == null) throw error;
      return [known.ip];
    }
  });
}
