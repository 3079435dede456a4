/** Connects the sidecar's clients to another node's PostgreSQL server. */
import type { LookupFunction } from "node:net";
import { type Client, type ClientConfig, DatabaseError } from "pg";
import { hostResolver, ResolvingSocket, socketLookup } from "../../platform/host_resolver.js";
import { BackendBudget } from "./backend_budget.js";
import { destroyClient, socketOf } from "./destroy_client.js";
import { type PgTlsOptions, pgTlsOptions } from "./replication_tls.js";
import { preferDns, resolutionOf, type ServerAddress } from "./server_address.js";

/** The `pg` options for connecting to an address. */
export interface Target extends Pick<ClientConfig, "stream">, PgTlsOptions {
  readonly host: string;
  readonly port: number;
}

/** The repeated SQL logins of this process to other nodes. */
const budget = new BackendBudget();
const KEEPALIVE_MS = 1_000;

export interface Connection<C extends Client> {
  /** Its `end` does not wait for the server. */
  readonly client: C;
  /** The address with which the connection succeeded. */
  readonly address: ServerAddress;
}

/** @param createClient creates an unconnected client, with its own timeout. */
export function connectRemote<C extends Client>(
  address: ServerAddress,
  createClient: (target: Target) => C,
): Promise<Connection<C>> {
  return withDnsFallback(address, (to) => connect(createClient(targetOf(to)), to));
}

/**
 * For logins that are repeated, and would otherwise pile up on a server that hangs.
 * @param createClient creates an unconnected client, which must have no timeout of its own.
 */
export function connectRemoteWithinBudget<C extends Client>(
  address: ServerAddress,
  createClient: (target: Target) => C,
  timeoutMs: number,
): Promise<Connection<C>> {
  return withDnsFallback(address, (to) =>
    budget.login({
      target: `${to.host} ${to.known?.ip} ${to.port}`,
      priority: "essential",
      timeoutMs,
      open: async (abandoned) => {
        const client = createClient(targetOf(to));
        abandoned.addEventListener("abort", () => abandon(client));
        return connect(client, to);
      },
      close: ({ client }) => destroyClient(client),
    }),
  );
}

/** A name may have several IP addresses, and PostgreSQL may be unreachable at the one where the sidecar responds. */
async function withDnsFallback<T>(address: ServerAddress, attempt: (to: ServerAddress) => Promise<T>): Promise<T> {
  try {
    return await attempt(address);
  } catch (error) {
    if (resolutionOf(address).kind !== "sidecar" || error instanceof DatabaseError) throw error;
    return attempt(preferDns(address));
  }
}

/** No backend exists before the TCP handshake. After it, keepalives end the wait for a host that has failed. */
function abandon(client: Client): void {
  const socket = socketOf(client);
  if (socket.connecting) socket.destroy();
  else socket.setKeepAlive(true, KEEPALIVE_MS).unref();
}

async function connect<C extends Client>(client: C, address: ServerAddress): Promise<Connection<C>> {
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

export function lookupFor(address: ServerAddress): LookupFunction {
  const resolution = resolutionOf(address);
  const resolve = async (host: string) => address.resolved ?? hostResolver.resolve(host);
  return socketLookup(async (host) => {
    switch (resolution.kind) {
      case "dns":
        return resolve(host);
      case "sidecar":
        return [resolution.ip];
      case "dns_or_last":
        return resolve(host).catch(() => [resolution.ip]);
    }
  });
}
