import type { Credentials } from "../../core/ports.js";
import { connectRemoteWithinBudget } from "./connect_remote.js";
import { ScramClient } from "./scram_client.js";
import { type ServerAddress, sameServerAddress } from "./server_address.js";
import { roleOptions } from "./startup_options.js";

export interface LeaderSessionOptions {
  readonly replicationUser: string;
  readonly credentials: () => Credentials | null;
  readonly name: string;
  /** The major version of this node, and so of its leader. */
  readonly major: () => number;
}

const TIMEOUT_MS = 5_000;

/**
 * A follower's SQL session on the leader, as the replication role. It stays open to avoid filling the log of a leader
 * that logs connections. A leader admits it only while client access is open, which implies that it is established.
 */
export class LeaderSession {
  private open: { readonly client: ScramClient; readonly address: ServerAddress } | null = null;

  constructor(private readonly options: LeaderSessionOptions) {}

  /** Returns the first row. @throws if the query fails or returns no row. */
  async queryRow<Row extends Record<string, unknown>>(
    address: ServerAddress,
    text: string,
    values: readonly unknown[],
  ): Promise<Row> {
    const client = await this.client(address);
    try {
      const { rows } = await client.query<Row>(text, [...values]);
      const [row] = rows;
      if (row === undefined)
        throw new Error("could not check the leader from this follower: the monitoring query returned no row");
      return row;
    } catch (error) {
      await this.close();
      throw error;
    }
  }

  async close(): Promise<void> {
    const { open } = this;
    this.open = null;
    await open?.client.end().catch(() => undefined);
  }

  private async client(address: ServerAddress): Promise<ScramClient> {
    const { open } = this;
    if (open !== null && sameServerAddress(open.address, address)) return open.client;
    await this.close();
    const { replicationUser, credentials, name, major } = this.options;
    const known = credentials();
    if (known === null) throw new Error("this node has not received the replication password yet");
    const { client } = await connectRemoteWithinBudget(
      address,
      (target) =>
        new ScramClient({
          ...target,
          database: "postgres",
          user: replicationUser,
          application_name: name,
          // Without it, the backend of a query that waits for a lock would outlive its connection.
          options: roleOptions({ statement_timeout: String(TIMEOUT_MS) }, major()),
          password: known.replicationPassword,
          query_timeout: TIMEOUT_MS,
        }),
      TIMEOUT_MS,
    );
    // The next query reconnects.
    client.on("error", () => {
      if (this.open?.client === client) this.open = null;
    });
    this.open = { client, address };
    return client;
  }
}
