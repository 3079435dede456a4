/** Values that PostgreSQL accepts, but that are almost certainly a mistake. */
import { lookUp } from "../core/lookup.js";
import { parseApplyDelay } from "./apply_delay.js";

const REPLICATION_TIMEOUTS = ["wal_receiver_timeout", "wal_sender_timeout"];
/** Standbys report once a second. */
const TIMEOUT_MIN_MS = 2_000;

export function implausibleSettings(settings: Readonly<Record<string, string>>): { name: string; message: string }[] {
  return REPLICATION_TIMEOUTS.flatMap((name) => {
    const ms = parseApplyDelay(lookUp(settings, name) ?? "0") ?? 0;
    if (ms === 0 || ms >= TIMEOUT_MIN_MS) return [];
    const message = `a timeout of ${ms} ms keeps interrupting replication; use several seconds, with a unit, such as 60s`;
    return [{ name, message }];
  });
}
