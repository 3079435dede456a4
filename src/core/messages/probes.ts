/** Health probes of the local PostgreSQL server: docs/development/protocol.md#health-probes */

/** `connect`: open a new connection. `flush`: flush WAL on a primary, sync a small file on a standby. */
export type ProbeKind = "connect" | "flush";

export type ProbeResult =
  /** Also for a rejection that is a matter of configuration, such as `max_connections` or an hba line. */
  | { readonly kind: "ok" }
  /** The probe started `ms` ago and has not finished. */
  | { readonly kind: "pending"; readonly ms: number }
  | { readonly kind: "failed"; readonly error: string };

export interface ProbeReport {
  readonly kind: "probed";
  readonly probe: ProbeKind;
  readonly result: ProbeResult;
}

/** The interval between two probes, in ms. */
export const PROBE_EVERY_MS = 1_000;
/** A probe that has run for this long is reported as pending, in ms. */
export const PROBE_PENDING_MS = 500;
/** A primary probes its disk when pending WAL has not been flushed after this long, in ms. */
export const FLUSH_GRACE_MS = 250;
