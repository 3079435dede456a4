/**
 * Takes over an unmanaged server by stopping it cleanly, so that the sidecar can start it next. The server is never
 * fenced: no data may be lost, and until the promotion it can be returned to its previous manager.
 */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { Failure } from "../../../core/failure.js";
import type { NodeIdentity } from "../../../core/ruleset/members.js";
import { writeFileDurably } from "../../../platform/durable_files.js";
import { errorMessage, hasCode } from "../../../platform/errors.js";
import { exists } from "../../../platform/exists.js";
import { listByDataDir, signal } from "../../../platform/process/proc_table.js";
import { readTitle } from "../../../platform/process/titles.js";
import { readControlData } from "../../../postgres/data_directory/control_data.js";
import { findPostmaster, readPostmasterPid } from "../../../postgres/data_directory/postmaster_pid.js";
import { ensureSlots } from "../../../postgres/replication/slots.js";
import { stopFast } from "../../../postgres/server/fence.js";
import { wasStartedHere } from "../../../postgres/server/postmaster_record.js";
import { oneRow } from "../../../postgres/session/runner.js";
import { IN_RECOVERY, type InRecoveryRow } from "../../../postgres/sql/replication.js";
import { validateFirstRecord } from "./first_record_validation.js";
import type { AdoptionOptions } from "./session.js";
import { openUnmanagedSession } from "./session.js";

/** A backup of the original postgresql.auto.conf, which the sidecar modifies at each start. */
export const AUTO_CONF_BACKUP = "postgresql.auto.conf.before-quorate";

/**
 * How long the shutdown may make no progress, as with a slow archiver. It continues past the deadline, and the next
 * attempt waits for it again.
 */
const STOP_DEADLINE_MS = 300_000;
/** How long a standby may delay the shutdown. */
const STANDBY_TIMEOUT_MS = 5_000;

export interface TakeOverOptions extends AdoptionOptions {
  /** Their slots are created while the primary is still running, so that it retains the WAL that they need. */
  readonly followers: readonly NodeIdentity[];
  readonly warn: (text: string, cause: unknown) => void;
  readonly timed: (what: string, ms: number) => void;
}

/** Whether a server that was not started by this node's sidecar is running in the data directory. */
export async function isUnmanagedServerRunning(start: AdoptionOptions["start"]): Promise<boolean> {
  const postmaster = await findPostmaster(start.dataDir);
  return postmaster !== null && !(await wasStartedHere(start, postmaster));
}

/** @throws if the server could not become leader, does not stop, or did not stop cleanly. It is then left as it is. */
export async function takeOver(options: TakeOverOptions): Promise<void> {
  const { start, warn } = options;
  const { dataDir } = start;
  await backUpAutoConf(start);
  if (await isUnmanagedServerRunning(start)) {
    await requireValidFirstRecord(options);
    await prepare(options).catch((error: unknown) =>
      warn(
        `could not prepare the adopted PostgreSQL server for shutdown: ${errorMessage(error)}. Adoption continues.`,
        error,
      ),
    );
    const startedMs = performance.now();
    await stop(dataDir);
    options.timed("adoption: clean shutdown", performance.now() - startedMs);
  }
  const { state } = await readControlData(dataDir);
  if (state !== "shut down" && state !== "shut down in recovery")
    throw new Failure("TAKE_OVER_FAILED", `PostgreSQL in ${dataDir} did not shut down cleanly (state "${state}")`, {
      hint: "start it once more with its previous manager",
    });
}

/**
 * Validates again, because a user may have created a trigger since the request. A server that could not become leader
 * must not be stopped.
 */
async function requireValidFirstRecord(options: TakeOverOptions): Promise<void> {
  const postmaster = await readPostmasterPid(options.start.dataDir);
  if (postmaster === null) throw new Error("the server is starting or stopping");
  const session = await openUnmanagedSession(options, postmaster);
  const { in_recovery } = await oneRow<InRecoveryRow>(session, IN_RECOVERY).finally(() => session.close());
  const blocker = in_recovery
    ? null
    : await validateFirstRecord(options, () => openUnmanagedSession(options, postmaster));
  if (blocker !== null)
    throw new Failure("TAKE_OVER_FAILED", blocker.reason, { hint: blocker.nextStep, layout: "open" });
}

/** A clean shutdown waits until every standby has received all WAL. One hung standby must not block it. */
async function stop(dataDir: string): Promise<void> {
  // If the error persists, the second attempt reports it.
  await stopFast({ dataDir, deadlineMs: STANDBY_TIMEOUT_MS }).catch(() => undefined);
  for (const process of await listByDataDir(dataDir))
    if ((await readTitle(process.pid))?.includes("walsender") === true) signal(process, "SIGTERM");
  await stopFast({ dataDir, deadlineMs: STOP_DEADLINE_MS });
}

/** Backs up the file only once, since a later copy would contain the sidecar's changes. */
async function backUpAutoConf({ dataDir, user }: AdoptionOptions["start"]): Promise<void> {
  const backupPath = join(dataDir, AUTO_CONF_BACKUP);
  if (await exists(backupPath)) return;
  try {
    await writeFileDurably({ path: backupPath, content: await readFile(join(dataDir, "postgresql.auto.conf")), user });
  } catch (error) {
    if (!hasCode(error, "ENOENT")) throw error;
  }
}

/** A clean shutdown waits for every connected standby, even an unresponsive one. */
const TERMINATE_UNRESPONSIVE_WALSENDERS = `
  select pg_terminate_backend(pid) from pg_stat_replication
   where reply_time < clock_timestamp() - interval '5 seconds'`;

/** Does everything that is possible while clients are still writing. The checkpoint shortens the shutdown. */
async function prepare(options: TakeOverOptions): Promise<void> {
  const postmaster = await readPostmasterPid(options.start.dataDir);
  if (postmaster === null) return;
  const session = await openUnmanagedSession(options, postmaster);
  try {
    if ((await oneRow<InRecoveryRow>(session, IN_RECOVERY)).in_recovery) return;
    await ensureSlots(session, options.followers);
    await session.query("checkpoint");
    await session.query(TERMINATE_UNRESPONSIVE_WALSENDERS);
  } finally {
    await session.close();
  }
}
