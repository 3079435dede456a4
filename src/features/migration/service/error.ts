/** A migration command that stopped without leaving anything half done. */
export class MigrationRefused extends Error {
  override readonly name = "MigrationRefused";

  /** @param code identifies the cause, for programs and tests. */
  constructor(
    readonly reason: string,
    readonly next: string,
    readonly code = "refused",
  ) {
    super(`${reason}. Hint: ${next}`);
  }
}
