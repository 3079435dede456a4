/** Opens a replication connection from the sidecar to the leader's server, as a follower would. */

import type { Duplex } from "node:stream";
import type { Client } from "pg";
import { Failure } from "../../core/failure.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { replicationClient } from "../replication/connection.js";
import { walsenderOptions } from "../server/timeouts.js";
import { connectRemote } from "../session/connect_remote.js";
import { requireResponse } from "../session/deadline.js";
import type { ServerAddress } from "../session/server_address.js";

const CONNECT_TIMEOUT_MS = 3_000;

export interface LeaderConnectionOptions {
  readonly replicationUser: string;
  /** Returns null if the password is not known yet. */
  readonly password: () => string | null;
  readonly addressOf: (node: NodeId) => ServerAddress | null;
}

/** A property of `pg` that is missing from its type declarations. */
interface ClientInternals {
  readonly connection: { readonly stream: Duplex };
}

/**
 * @param signal destroys the connection in any state. A frozen leader never responds, and an election may be waiting
 * for this node.
 */
export async function connectToLeader(
  leader: NodeId,
  applicationName: string,
  options: LeaderConnectionOptions,
  signal: AbortSignal,
): Promise<Client> {
  const address = options.addressOf(leader);
  if (address === null)
    throw new Failure("UNKNOWN_ADDRESS", `no address is known for node ${leader}`, {
      hint: "add the node to the configuration",
    });
  const password = options.password();
  if (password === null)
    throw new Error("the replication password is not known yet; the leader's sidecar sends it automatically");
  const { client } = await connectRemote(address, (target) => {
    signal.throwIfAborted();
    const newClient = replicationClient({
      ...target,
      user: options.replicationUser,
      password,
      applicationName,
      options: walsenderOptions(),
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
    });
    const { stream } = (newClient as unknown as ClientInternals).connection;
    const end = () => void stream.destroy();
    signal.addEventListener("abort", end, { once: true });
    stream.once("close", () => signal.removeEventListener("abort", end));
    return newClient;
  });
  return client;
}

/** Runs a replication command and returns its single row. */
export async function queryReplicationRow(client: Client, command: string): Promise<Readonly<Record<string, unknown>>> {
  const { rows } = await requireResponse(client, client.query<Record<string, unknown>>(command));
  const [row] = rows;
  if (row === undefined) throw new Error(`the leader returned no row for ${command}`);
  return row;
}
