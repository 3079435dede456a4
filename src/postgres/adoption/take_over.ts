/**
 * Takes a Postgres over that another program started: stops it cleanly, so that the next start is the sidecar's. It is
 * never fenced: nothing of it may be lost, and until it is promoted it can go back to what it was.
 */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { NodeIdentity } from "../../core/ruleset/members.js";
import { writeFileDurably } from "../../platform/durable_files.js";
import { explain, hasCode } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { listByDataDir, signal, title } from "../../platform/proc_table.js";
import { readControlData } from "../data_directory/control_data.js";
import { findPostmaster, readPostmasterPid } from "../data_directory/postmaster_pid.js";
import { ensureSlots } from "../replication/slots.js";
import { stopFast } from "../server/fence.js";
import { wasStartedHere } from "../server/postmaster_record.js";
import { oneRow } from "../session/runner.js";
import { IN_RECOVERY, type InRecoveryRow } from "../sql/replication.js";
import { tryFirstRecord } from "./first_record_trial.js";
import type { AdoptionOptions } from "./session.js";
import { openForeign } from "./session.js";

/** What stood in postgresql.auto.conf before. A start by the sidecar replaces some of it. */
export const AUTO_CONF_BEFORE = "postgresql.auto.conf.before-quorate";

/** A large Postgres writes for long when it stops. It goes on with that after the deadline, and so does the next try. */
const STOP_DEADLINE_MS = 300_000;
/** How long a standby may hold up the stop. */
const STANDBYS_MS = 5_000;

export interface TakeOverOptions extends AdoptionOptions {
  /** They get their slots while the primary still runs, so that it keeps the log that they lack. */
  readonly followers: readonly NodeIdentity[];
  readonly warn: (text: string, cause: unknown) => void;
  readonly timed: (what: string, ms: number) => void;
}

/** Whether a Postgres runs there that no sidecar of this node started. */
export async function runsForeign(start: AdoptionOptions["start"]): Promise<boolean> {
  const postmaster = await findPostmaster(start.dataDir);
  return postmaster !== null && !(await wasStartedHere(start, postmaster));
}

/** @throws if it could not lead, does not stop, or did not stop cleanly. Then it is left as it is. */
export async function takeOver(options: TakeOverOptions): Promise<void> {
  const { start, warn } = options;
  const { dataDir } = start;
  await keepAutoConf(start);
  if (await runsForeign(start)) {
    await mustTakeFirstRecord(options);
    await prepare(options).catch((error: unknown) =>
      warn(`the Postgres that is adopted was not prepared for its stop: ${explain(error)}`, error),
    );
    const fromMs = performance.now();
    await stop(dataDir);
    options.timed("adoption: its clean stop", performance.now() - fromMs);
  }
  const { state } = await readControlData(dataDir);
  if (state !== "shut down" && state !== "shut down in recovery")
    throw new Error(`the Postgres in ${dataDir} did not stop cleanly (${state}); start it once more as before`);
}

/** Since the order was given, a user may have made a trigger. Nothing is stopped that could not lead afterwards. */
async function mustTakeFirstRecord(options: TakeOverOptions): Promise<void> {
  const postmaster = await readPostmasterPid(options.start.dataDir);
  if (postmaster === null) throw new Error("it is just starting or stopping");
  const session = await openForeign(options, postmaster);
  const { in_recovery } = await oneRow<InRecoveryRow>(session, IN_RECOVERY).finally(() => session.close());
  const refused = in_recovery ? null : await tryFirstRecord(options, postmaster);
  if (refused !== null) throw new Error(`${refused.reason}; next: ${refused.nextStep}`);
}

/** A clean stop waits for each standby to have everything. One that hangs must not hold up the rest. */
async function stop(dataDir: string): Promise<void> {
  // The second try tells why it does not stop.
  await stopFast({ dataDir, deadlineMs: STANDBYS_MS }).catch(() => undefined);
  for (const process of listByDataDir(dataDir))
    if (title(process.pid)?.includes("walsender") === true) signal(process, "SIGTERM");
  await stopFast({ dataDir, deadlineMs: STOP_DEADLINE_MS });
}

/** Kept once: a later copy would be of what the sidecar wrote. */
async function keepAutoConf({ dataDir, user }: AdoptionOptions["start"]): Promise<void> {
  const kept = join(dataDir, AUTO_CONF_BEFORE);
  if (await exists(kept)) return;
  try {
    await writeFileDurably({ path: kept, content: await readFile(join(dataDir, "postgresql.auto.conf")), user });
  } catch (error) {
    if (!hasCode(error, "ENOENT")) throw error;
  }
}

/** A clean stop waits for every standby that is connected, also for one that hangs. */
const END_SILENT_SENDERS = `
  select pg_terminate_backend(pid) from pg_stat_replication
   where reply_time < clock_timestamp() - interval '5 seconds'`;

/** All that can be done while clients still write: a stop after a checkpoint is short. */
async function prepare(options: TakeOverOptions): Promise<void> {
  const postmaster = await readPostmasterPid(options.start.dataDir);
  if (postmaster === null) return;
  const session = await openForeign(options, postmaster);
  try {
    if ((await oneRow<InRecoveryRow>(session, IN_RECOVERY)).in_recovery) return;
    await ensureSlots(session, options.followers);
    await session.query("checkpoint");
    await session.query(END_SILENT_SENDERS);
  } finally {
    await session.close();
  }
}
