/**
 * A container may be forbidden to use the huge pages of its host. Mapping them then succeeds, so `huge_pages = try`
 * does not fall back, and the first access raises SIGBUS.
 */

import { withHint } from "../../core/failure.js";

/** For a helper run of `postgres`, which gains nothing from huge pages. */
export const NO_HUGE_PAGES = ["-c", "huge_pages=off"] as const;

/** As Node.js, PostgreSQL, initdb and its shell report the signal. */
export function mentionsBusError(text: string): boolean {
  return /\b(SIGBUS|Bus error|signal 7|exit code 135)\b/.test(text);
}

/** Appends a hint if the failure was a bus error. */
export function withBusErrorHint(failure: string): string {
  if (!mentionsBusError(failure)) return failure;
  return withHint(
    failure.replace(/\.$/, ""),
    "if PostgreSQL may not use the huge pages of its host, as in some containers, set huge_pages to off in " +
      "postgres.settings. Otherwise check the free space in /dev/shm and the kernel log",
  );
}
