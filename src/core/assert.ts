/**
 * A violated invariant. The main loop fences PostgreSQL and exits, because an outage is preferable to a lost commit.
 */
export class InvariantBroken extends Error {
  override readonly name = "InvariantBroken";
}

/**
 * Checks a condition that only a bug can make false. Also enabled in production.
 * @param message pass a function if the text would otherwise be built on every step.
 */
export function assert(condition: boolean, message: string | (() => string)): asserts condition {
  if (!condition) throw new InvariantBroken(typeof message === "string" ? message : message());
}
