/**
 * Only an established leader archives: two nodes that archive different contents under one name ruin a backup.
 * Everywhere else `archive_command` is empty, and Postgres keeps the segments that wait:
 * docs/development/postgres.md#wal-archiving-and-restore
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import type { History } from "../../core/log/history.js";
import type { OsUser } from "../../platform/os_user.js";
import { writeAutoConf } from "../data_directory/auto_conf.js";
import { readControlData } from "../data_directory/control_data.js";
import type { SqlRunner } from "../session/runner.js";
import { filesMarked, holdsAnEnd, isPast, markAgain, markDone } from "./archive_status.js";

/** Every start puts this in force. */
export const NOT_ARCHIVING = { archive_command: "" } as const;

/** The operator's command; null: none is set. https://www.postgresql.org/docs/current/continuous-archiving.html */
export function archiveCommandOf(settings: Readonly<Record<string, string>> = {}): string | null {
  const [, command = ""] = Object.entries(settings).find(([name]) => name.toLowerCase() === "archive_command") ?? [];
  return command.trim() === "" ? null : command;
}

interface Archiving {
  readonly dataDir: string;
  readonly user: OsUser;
  readonly userSettings?: Readonly<Record<string, string>>;
}

/**
 * Called when the door is open: a leader's door opens once it is established.
 *
 * A follower marks received segments as archived, although its leader may have died before it archived them. Recovery to
 * a point in time would then end early without an error. So the new leader first offers all that it still has of its own
 * past again. If the archive has a file already, the operator's command must return 0.
 *
 * @param history of the timeline that this node leads.
 */
export async function beginArchiving(
  options: Archiving,
  instance: { readonly session: SqlRunner },
  history: History,
  timed: (what: string, ms: number) => void,
): Promise<void> {
  const command = archiveCommandOf(options.userSettings);
  if (command === null) return;
  const fromMs = performance.now();
  const offered = await offerAgain(options, history);
  // The reload wakes the archiver, which looks for what is ready.
  await writeAutoConf(options.dataDir, { archive_command: command }, options.user);
  await instance.session.query("SELECT pg_reload_conf()");
  timed(`archiving: begun, ${offered} files offered again`, performance.now() - fromMs);
}

async function offerAgain({ dataDir, user }: Archiving, history: History): Promise<number> {
  const segmentBytes = BigInt((await readControlData(dataDir)).walSegmentBytes);
  // The archive may have another node's, and refuses a second one with other contents for ever.
  const torn = (await readdir(join(dataDir, "pg_wal"))).filter((file) => holdsAnEnd(file, history, segmentBytes));
  await markDone(dataDir, user, torn);
  const past = (await filesMarked(dataDir, "done")).filter((file) => isPast(file, history, segmentBytes));
  return markAgain(dataDir, past, "done", "ready");
}
