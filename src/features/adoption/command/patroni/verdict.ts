/** The outcome of translating one Patroni key. */

export type Status = "carried_over" | "not_needed" | "unsupported" | "unknown";

export interface Verdict {
  readonly status: Status;
  /** The key of quorate.yaml, relative to a node. Null unless the key is carried over. */
  readonly to: readonly string[] | null;
  /** The value for `to`. Undefined if it is derived from several keys. */
  readonly value: unknown;
  /** Why the key is left out, or how its meaning changes. */
  readonly reason: string | null;
}

/** A change of behavior, or something that the user must do. */
export interface Warning {
  readonly code: string;
  readonly text: string;
}

/** @param to a path, or its dotted form. */
export function carried(to: string | readonly string[], value?: unknown, reason: string | null = null): Verdict {
  return { status: "carried_over", to: typeof to === "string" ? to.split(".") : to, value, reason };
}

export function notNeeded(reason: string): Verdict {
  return { status: "not_needed", to: null, value: undefined, reason };
}

export function unsupported(reason: string): Verdict {
  return { status: "unsupported", to: null, value: undefined, reason };
}

export const UNKNOWN: Verdict = {
  status: "unknown",
  to: null,
  value: undefined,
  reason: "Patroni 4.1 has no such key; check its spelling and indentation",
};

export const SECRET = unsupported("it appears to contain a password, which is never printed; copy it yourself");

/** Expands a table in which each row lists several keys, separated by white space. */
export function byName<T>(rows: readonly (readonly [string, T])[]): ReadonlyMap<string, T> {
  return new Map(rows.flatMap(([names, rule]) => names.split(/\s+/).map((name) => [name, rule] as const)));
}
