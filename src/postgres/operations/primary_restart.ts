/** The steps of restarting a primary with lower parameters: design/server.md#lowering-parameters */

import type { PrimaryRestarted } from "../../core/messages/postgres.js";
import { type Lsn, parseLsn } from "../../core/wal/lsn.js";
import { deadlineAfter, pollUntil } from "../../platform/polling.js";
import { isRunning, type ProcessId, signal } from "../../platform/process/proc_table.js";
import { readControlData } from "../data_directory/control_data.js";
import type { Instance } from "../server/instance.js";
import { serverDeadline } from "../server/server_progress.js";
import { endPreparedHint } from "../server/wraparound.js";
import { oneRow, type SqlRunner } from "../session/runner.js";

const POLL_MS = 3;
/** After the shutdown checkpoint, PostgreSQL gets this long to send it to the followers and to save its statistics. */
const EXIT_GRACE_MS = 500;

/** PostgreSQL does not start with more prepared transactions than `max_prepared_transactions` allows. */
export async function checkPreparedTransactions(
  session: SqlRunner,
  userSettings: Readonly<Record<string, string>> = {},
): Promise<PrimaryRestarted["declined"]> {
  const [, limit] =
    Object.entries(userSettings).find(([name]) => name.toLowerCase() === "max_prepared_transactions") ?? [];
  const prepared = await session.query<{ gid: string; database: string }>(
    "select gid, database from pg_prepared_xacts order by prepared",
  );
  const [oldest] = prepared;
  if (oldest === undefined || !(prepared.length > Number(limit))) return null;
  return {
    reason:
      `PostgreSQL would not start with max_prepared_transactions = ${limit}: pg_prepared_xacts has ` +
      `${prepared.length} rows`,
    nextStep: `retry once they have ended. For the oldest, ${endPreparedHint(oldest.gid, oldest.database, undefined)}`,
  };
}

/** A shutdown waits until every logical consumer has confirmed all WAL, and until every base backup has finished. */
const TERMINATE_OTHER_WALSENDERS = `
  with others as materialized (
    select pid from pg_stat_replication
    except select active_pid from pg_replication_slots where slot_type = 'physical' and not temporary
  )
  select pg_terminate_backend(pid) from others`;

/**
 * Resolves once the shutdown checkpoint is written. The postmaster may still be running then, because it waits for the
 * archiver's whole backlog and for unresponsive followers. The caller fences it.
 */
export async function shutDownPrimary(instance: Instance, deadlineMs: number): Promise<void> {
  await instance.session.query(TERMINATE_OTHER_WALSENDERS);
  await instance.detach();
  await shutDownPostmaster(instance.running.process, instance.start.dataDir, deadlineMs);
}

/** The part of `shutDownPrimary` that needs no session. */
export async function shutDownPostmaster(postmaster: ProcessId, dataDir: string, deadlineMs: number): Promise<void> {
  const isShutDown = async () => (await readControlData(dataDir)).state === "shut down";
  signal(postmaster, "SIGINT");
  const deadline = serverDeadline(postmaster, deadlineMs);
  await pollUntil(deadline, POLL_MS, async () => !isRunning(postmaster) || (await isShutDown()));
  if (!(await isShutDown())) throw new Error("the primary did not shut down cleanly");
  await pollUntil(deadlineAfter(EXIT_GRACE_MS), POLL_MS, () => !isRunning(postmaster));
}

export async function readFlushLsn(session: SqlRunner): Promise<Lsn> {
  return parseLsn((await oneRow<{ lsn: string }>(session, "select pg_current_wal_flush_lsn()::text as lsn")).lsn);
}
