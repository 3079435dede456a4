/** Credentials supplied by Quorate rather than by the user. */
export interface Login {
  /** Null: use the role in the URI. */
  readonly user: string | null;
  /** Used only for SCRAM authentication. Null: no password, or the one in ~/.pgpass. */
  readonly password: string | null;
}

/** Called for each connection, because passwords change. The first login that PostgreSQL accepts is used. */
export type Logins = () => Promise<readonly Login[]>;

/** One node. */
export interface Address {
  readonly uri: string;
  /** Null: use the role and password in the URI. */
  readonly logins: Logins | null;
}
