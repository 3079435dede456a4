/** A problem of one PgBouncer, as `quorate pooler --check`, the agent's log and `quorate status` report it. */
export interface Finding {
  /** *Wrong*: clients will see errors. *Better*: some will after a fault, or with some drivers. */
  readonly kind: "wrong" | "better";
  readonly code: string;
  readonly what: string;
  readonly next: string;
}

export const wrong = (code: string, what: string, next: string): Finding => ({ kind: "wrong", code, what, next });
export const better = (code: string, what: string, next: string): Finding => ({ kind: "better", code, what, next });
