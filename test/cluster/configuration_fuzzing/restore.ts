import { readdir } from "node:fs/promises";
import { join } from "node:path";
import { HOST } from "../../../src/local_cluster/plan.js";
import { backUp, queryRestored } from "../harness/backup_restore.js";
import { clusterBinaries } from "../harness/binaries.js";
import { waitFor } from "../harness/waiting.js";
import type { OperationContext } from "./operations.js";
import { tableOf } from "./part.js";

/** Recovery requires these settings to be at least as high as on the primary. */
const RECOVERY_LIMITS = `select json_object_agg(name, setting)::text from pg_settings where name in ('max_connections',
  'max_worker_processes', 'max_wal_senders', 'max_prepared_transactions', 'max_locks_per_transaction')`;
const ARCHIVED_MS = 90_000;

/** Restores a base backup of the leader with all archived WAL, and checks that it has every acknowledged row. */
export async function restore({ cluster, application, leader }: OperationContext): Promise<void> {
  const { tested, archive, root, world } = cluster;
  // This world overrides the test's archive_command, because `alter system` takes precedence over the configuration.
  if (world.parts.some(({ setting }) => setting === "archive_command")) return;
  const { pgPort, dataDir } = tested.node(leader);
  const backup = join(root, `backup of ${performance.now()}`.replaceAll(/\W/g, "_"));
  await backUp({ host: HOST, port: pgPort, database: world.names.database }, join(dataDir, "pgdata"), backup);
  await application.waitForWrites(ARCHIVED_MS);
  const acked = [...application.ledger.get("acked")];
  const last = await cluster.sql(leader, [{ sql: "select pg_walfile_name(pg_switch_wal())" }]);
  const isArchived = async () => (await readdir(archive)).includes(last ?? "");
  await waitFor(`${last} to be archived`, ARCHIVED_MS, isArchived);
  const { binDir } = await clusterBinaries();
  const rows = `select string_agg(n::text, ',') from ${tableOf(world.names)}`;
  const login = { user: world.names.role, database: world.names.database };
  const more = JSON.parse((await cluster.sql(leader, [{ sql: RECOVERY_LIMITS }])) ?? "{}") as Record<string, string>;
  const text = await queryRestored(binDir, backup, archive, rows, { login, more });
  const present = new Set(text.split(",").map(Number));
  const lost = acked.filter((n) => !present.has(n));
  if (lost.length > 0) throw new Error(`the restored server is missing ${lost.length} of ${acked.length} rows`);
}
