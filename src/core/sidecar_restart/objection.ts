/** Why a running Postgres is not passed from one sidecar to the next. */
export interface Objection {
  readonly code: string;
  readonly reason: string;
}

export function objection(code: string, reason: string): Objection {
  return { code, reason };
}
