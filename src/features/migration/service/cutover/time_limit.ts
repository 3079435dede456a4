/**
 * A frozen or unplugged host neither answers nor closes its connections, so each step of a cutover has a time limit.
 */
import { withTimeout } from "../../../../platform/polling.js";
import { MigrationRefused } from "../error.js";

/** For a step that clients wait for after the decision. */
export const OPEN_LIMIT_MS = 10_000;
const CLEANUP_LIMIT_MS = 5_000;

/** @param failure the start of the message, such as "the source cluster did not respond". */
export async function withTimeLimit<T>(work: Promise<T>, limitMs: number, failure: string): Promise<T> {
  return withTimeout(work, limitMs, () => {
    throw new MigrationRefused(`${failure} within ${limitMs / 1000} s`, "repeat the command", "no_answer");
  });
}

/** Removes something that also expires by itself, or that the next command removes. A failure is therefore harmless. */
export async function tryCleanup(work: Promise<unknown>): Promise<void> {
  await withTimeLimit(work, CLEANUP_LIMIT_MS, "cleanup did not finish").catch(() => undefined);
}
