import { Failure } from "../../../core/failure.js";

/** A migration command that stopped without leaving anything half done. */
export class MigrationRefused extends Failure {
  constructor(
    reason: string,
    readonly next: string,
    code = "refused",
  ) {
    super(code, reason, { hint: next, layout: "open" });
  }
}
