/** Values that PostgreSQL accepts, but that are almost certainly a mistake. */

import { lookUp } from "../core/lookup.js";
import { REFUSES_ARCHIVED_FILES, refusesArchivedFiles, repeatableHint } from "../postgres/repeatable_archive.js";
import { parseApplyDelay } from "./apply_delay.js";

const REPLICATION_TIMEOUTS = ["wal_receiver_timeout", "wal_sender_timeout"];
/** Standbys report once a second. */
const TIMEOUT_MIN_MS = 2_000;

export function implausibleSettings(settings: Readonly<Record<string, string>>): { name: string; message: string }[] {
  const command = lookUp(settings, "archive_command") ?? "";
  const timeouts = REPLICATION_TIMEOUTS.flatMap((name) => {
    const ms = parseApplyDelay(lookUp(settings, name) ?? "0") ?? 0;
    if (ms === 0 || ms >= TIMEOUT_MIN_MS) return [];
    const message = `a timeout of ${ms} ms keeps interrupting replication; use several seconds, with a unit, such as 60s`;
    return [{ name, message }];
  });
  if (!refusesArchivedFiles(command)) return timeouts;
  return [...timeouts, { name: "archive_command", message: `${REFUSES_ARCHIVED_FILES}; ${repeatableHint(command)}` }];
}
