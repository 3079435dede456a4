/** Thrown to end the run when an invariant is violated. */
export class Violation extends Error {
  override readonly name = "Violation";

  constructor(
    readonly invariant: string,
    readonly what: string,
    readonly atUs: number,
  ) {
    super(`${invariant}: ${what}`);
  }
}
