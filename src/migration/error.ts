/** A move that cannot go on, with the reason and what to do next. Nothing is half done. */
export class MoveRefused extends Error {
  override readonly name = "MoveRefused";

  constructor(
    readonly reason: string,
    readonly next: string,
  ) {
    super(`${reason}; next: ${next}`);
  }
}
