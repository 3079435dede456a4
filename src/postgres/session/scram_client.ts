import { Client } from "pg";

/**
 * Internals of `pg` that its type declarations omit. It calls the two methods below for cleartext and MD5
 * authentication.
 */
interface ClientInternals {
  readonly connection: { emit(event: "error", error: Error): void };
}

/** The server requested cleartext or MD5 authentication. */
export class ScramRequired extends Error {}

/** A client that authenticates only with SCRAM, which never reveals the password to an impostor at the address. */
export class ScramClient extends Client {
  protected _handleAuthCleartextPassword(): void {
    this.#refuse("cleartext password");
  }

  protected _handleAuthMD5Password(): void {
    this.#refuse("MD5");
  }

  #refuse(method: string): void {
    const reason =
      `the server requested ${method} authentication, but only SCRAM is allowed. Hint: check the address, or use ` +
      "scram-sha-256 in the server's pg_hba.conf.";
    (this as unknown as ClientInternals).connection.emit("error", new ScramRequired(reason));
  }
}

/** The equivalent restriction for libpq, available from version 16 on. */
export function scramOnly(major: number): Readonly<Record<string, string>> {
  return major >= 16 ? { require_auth: "scram-sha-256" } : {};
}
