/** Runs the user's SQL files on a copy while only the sidecar can connect to it: docs/operations/staging.md#masking */
import { readFile } from "node:fs/promises";
import { Client, escapeLiteral } from "pg";
import type { MaskingFile, NodeConfig } from "../../config/cluster_config.js";
import { CodedError, errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import type { PrivateServer } from "../../postgres/private_server/private_server.js";
import { destroyClient } from "../../postgres/session/destroy_client.js";

const PROGRESS_INTERVAL_MS = 500;
/** With `row_security`, a policy would silently hide rows from the file. */
const SETTINGS = "-c statement_timeout=0 -c lock_timeout=0 -c row_security=off -c default_transaction_read_only=off";
/** Triggers are code of the tables' owners. */
const WITHOUT_TRIGGERS = "-c session_replication_role=replica";

type Node = Pick<NodeConfig, "id" | "masking">;

function readSql({ id }: Node, { file }: MaskingFile): Promise<string> {
  return readFile(file, "utf8").then(
    (text) => text.replace(/^\uFEFF/, ""),
    (error: unknown) => {
      throw new CodedError("masking_unreadable", `could not read a masking file on ${id}: ${errorMessage(error)}`, {
        hint: "make it readable for the user of PostgreSQL on every data node",
      });
    },
  );
}

/** Returns the line for a confirmation, or null without files. @throws if one cannot be read. */
export async function reviewMasking(node: Node): Promise<string | null> {
  const { masking = [] } = node;
  await Promise.all(masking.map((each) => readSql(node, each)));
  const files = masking.map(({ database, file }) => `${file} in ${database}`);
  return files.length === 0 ? null : `masked before anyone can connect, with ${files.join(", ")}`;
}

/**
 * Subscriptions must have lost their slot names, or DROP SUBSCRIPTION would drop the original's slot.
 * @param onProgress is called while a file runs, which takes longer the more data there is.
 */
export async function maskCopy(
  node: Node,
  server: Pick<PrivateServer, "socketDir" | "port" | "loginRole" | "connect">,
  onProgress: (file: string) => void,
): Promise<void> {
  if (node.masking !== undefined) await rollBackPrepared(server);
  for (const each of node.masking ?? []) {
    const { database, role, file } = each;
    const sql = await readSql(node, each);
    const client = new Client({
      host: server.socketDir,
      port: server.port,
      user: role ?? (await server.loginRole()),
      database,
      options: role === null ? `${SETTINGS} ${WITHOUT_TRIGGERS}` : SETTINGS,
    });
    // The pending query rejects too.
    client.on("error", () => undefined);
    const reports = new Periodic(() => onProgress(file), { intervalMs: PROGRESS_INTERVAL_MS }).start();
    try {
      await client.connect();
      await client.query(sql);
      // A transaction that the file leaves open would be rolled back without an error.
      await client.query("commit");
    } catch (error) {
      const reason = `masking failed with ${file} in database ${database}, so the copy stays closed`;
      throw new CodedError("masking_failed", `${reason}: ${errorMessage(error)}`, { cause: error });
    } finally {
      destroyClient(client);
      await reports.stop();
    }
  }
}

/** Their locks would block the files forever, and a later COMMIT PREPARED would add unmasked rows. */
async function rollBackPrepared(server: Pick<PrivateServer, "connect">): Promise<void> {
  const run = async (sql: string, database?: string) => {
    const session = await server.connect(database === undefined ? {} : { database });
    return session.query<{ gid: string; database: string }>(sql).finally(() => session.close());
  };
  for (const { gid, database } of await run("select gid, database::text from pg_prepared_xacts"))
    await run(`rollback prepared ${escapeLiteral(gid)}`, database);
}
