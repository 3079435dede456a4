/** A problem of one PgBouncer, as `quorate pooler --check`, the agent's log and `quorate status` report it. */
export interface Finding {
  /**
   * `wrong` is an error: clients will fail. `better` is a recommendation: some will, after a fault or with certain
   * drivers.
   */
  readonly kind: "wrong" | "better";
  readonly code: string;
  readonly what: string;
  readonly next: string;
}

export const errorFinding = (code: string, what: string, next: string): Finding => ({
  kind: "wrong",
  code,
  what,
  next,
});
export const warningFinding = (code: string, what: string, next: string): Finding => ({
  kind: "better",
  code,
  what,
  next,
});
