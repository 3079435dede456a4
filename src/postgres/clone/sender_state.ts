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
export async function readSenderState(backup: Client, start: StartBackup): Promise<SenderState> {
  return (await queryAbout<{ state: SenderState }>(backup, start, SENDER))?.state ?? "gone";
}

/** A blocked walsender does not notice that its client has left, and would keep other clones waiting for its slot. */
export async function terminateSender(backup: Client, start: StartBackup): Promise<void> {
  await queryAbout(backup, start, "select pg_terminate_backend(pid) from pg_stat_progress_basebackup where pid = $1");
}

async function queryAbout<Row extends object>(backup: Client, { source, connectTimeoutMs }: StartBackup, sql: string) {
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
    const { rows } = await client.query<Row>(sql, [(backup as { processID?: number }).processID]);
    return rows[0];
  } finally {
    await client.end();
  }
}
