/** Opens a replication connection from the sidecar to the leader's server, as a follower would. */
import type { Duplex } from "node:stream";
import type { Client } from "pg";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { replicationClient } from "../replication/connection.js";
import { walsenderOptions } from "../server/timeouts.js";
import type { Place } from "../session/place.js";
import { reach } from "../session/reach.js";

const CONNECT_TIMEOUT_MS = 3_000;

export interface From {
  readonly replicationUser: string;
  /** Returns null if the password is not known yet. */
  readonly password: () => string | null;
  readonly placeOf: (node: NodeId) => Place | null;
}

/** A property of `pg` that is missing from its type declarations. */
interface Wired {
  readonly connection: { readonly stream: Duplex };
}

/**
 * @param signal destroys the connection in any state. A frozen leader never responds, and an election may be waiting
 * for this node.
 */
export async function clientOf(
  leader: NodeId,
  applicationName: string,
  from: From,
  signal: AbortSignal,
): Promise<Client> {
  const place = from.placeOf(leader);
  if (place === null)
    throw new Error(`no address is known for node ${leader}. Hint: add the node to the configuration.`);
  const password = from.password();
  if (password === null)
    throw new Error("the replication password is not known yet; the leader sends it with its next Follow request");
  const { client } = await reach(place, (target) => {
    signal.throwIfAborted();
    const made = replicationClient({
      host: target.host,
      port: target.port,
      ...(target.stream === undefined ? {} : { stream: target.stream }),
      user: from.replicationUser,
      password,
      applicationName,
      options: walsenderOptions(),
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
    });
    const { stream } = (made as unknown as Wired).connection;
    const end = () => void stream.destroy();
    signal.addEventListener("abort", end, { once: true });
    stream.once("close", () => signal.removeEventListener("abort", end));
    return made;
  });
  return client;
}

/** Runs a replication command and returns its single row. */
export async function rowOf(client: Client, command: string): Promise<Readonly<Record<string, unknown>>> {
  const { rows } = await client.query<Record<string, unknown>>(command);
  const [row] = rows;
  if (row === undefined) throw new Error(`the leader returned no row for ${command}`);
  return row;
}
