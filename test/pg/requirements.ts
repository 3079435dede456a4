import { beforeEach } from "vitest";

/** Skips the tests of the enclosing `describe` or file, and reports the reason. */
export function skipAllIf(condition: boolean, reason: string): void {
  beforeEach(({ skip }) => skip(condition, reason));
}
