/** Asks the source why a base backup is silent. Its own connection shows nothing before the first large packet. */
import type { Client } from "pg";
import { connectRemote } from "../session/connect_remote.js";
import { ScramClient } from "../session/scram_client.js";
import { roleOptions } from "../session/startup_options.js";
import type { StartBackup } from "./base_backup_protocol.js";

/** `preparing`: the checkpoint and the size estimate. `blocked`: the data that was sent is not acknowledged. */
export type SenderState = "preparing" | "reading" | "blocked" | "gone";

/** A role sees the details of its own sessions. The response fits into a small packet. */
const SENDER = `
  select case when phase ~ '^(initializing|waiting for checkpoint|estimating)' or phase is null then 'preparing'
              when wait_event = 'ClientWrite' then 'blocked' else 'reading' end as state
    from pg_stat_activity left join pg_stat_progress_basebackup using (pid) where pid = $1`;

/** @throws while the source rejects clients, as a leader does until it is established. */
export async function readSenderState(backup: Client, { source, connectTimeoutMs }: StartBackup): Promise<SenderState> {
  const { client } = await connectRemote(
    source,
    (target) =>
      new ScramClient({
        ...target,
        database: "postgres",
        user: source.user,
        password: source.password ?? "",
        application_name: "quorate clone check",
        options: roleOptions(),
        connectionTimeoutMillis: connectTimeoutMs,
        query_timeout: connectTimeoutMs,
      }),
  );
  try {
    // `processID` is missing from the type declarations of `pg`.
    const { rows } = await client.query<{ state: SenderState }>(SENDER, [(backup as { processID?: number }).processID]);
    return rows[0]?.state ?? "gone";
  } finally {
    await client.end();
  }
}
