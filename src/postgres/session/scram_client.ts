import { Client } from "pg";

/** What `pg` has and its types lack. It calls the two methods when the server asks for the password itself, or an MD5 of it. */
interface Asked {
  readonly connection: { emit(event: "error", error: Error): void };
}

/** The server requested cleartext or MD5 authentication. */
export class ScramRequired extends Error {}

/** A client that proves that it knows the password, and never tells it: another program may answer at the address. */
export class ScramClient extends Client {
  protected _handleAuthCleartextPassword(): void {
    this.#refuse("the password itself");
  }

  protected _handleAuthMD5Password(): void {
    this.#refuse("an MD5 of the password");
  }

  #refuse(what: string): void {
    const reason = `the server asks for ${what}, and gets only SCRAM; check the address, or write scram-sha-256 into its pg_hba.conf`;
    (this as unknown as Asked).connection.emit("error", new ScramRequired(reason));
  }
}

/** The same for libpq, which can do it from version 16 on. */
export function scramOnly(major: number): Readonly<Record<string, string>> {
  return major >= 16 ? { require_auth: "scram-sha-256" } : {};
}
