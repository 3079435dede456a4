import { Client, type ClientConfig } from "pg";
import { Failure, withHint } from "../../core/failure.js";
import { traitsOf } from "../versions.js";
import { SaslPrepClient } from "./saslprep_client.js";

/**
 * Internals of `pg` that its type declarations omit. It calls a `_handle` method for each message
 * from the server.
 */
interface ClientInternals {
  readonly connection: { emit(event: "error", error: Error): void };
  /** Null again once the server has proven that it knows the password. */
  readonly saslSession?: object | null;
  _handleAuthCleartextPassword(message: unknown): void;
  _handleAuthMD5Password(message: unknown): void;
  _handleAuthSASL(message: SaslRequest): void;
  _handleAuthSASLFinal(message: unknown): void;
  _handleReadyForQuery(message: unknown): void;
}

interface SaslRequest {
  readonly mechanisms: readonly string[];
}

const BASE = Client.prototype as unknown as ClientInternals;

/** The methods of libpq's `require_auth` that `pg` implements. With `none`, the server need not authenticate. */
export const AUTH_METHODS = ["password", "md5", "scram-sha-256", "none"] as const;
export type AuthMethod = (typeof AUTH_METHODS)[number];
export const SCRAM_METHODS: readonly AuthMethod[] = ["scram-sha-256", "none"];

export interface ScramClientConfig extends ClientConfig {
  /** Like libpq's `channel_binding=require`. With `pg`'s `enableChannelBinding` alone, the server could decline it. */
  readonly requireChannelBinding?: boolean;
  /** Like libpq's `require_auth`, for a connection string of the user. Default: `SCRAM_METHODS`. */
  readonly authMethods?: readonly AuthMethod[];
}

/** By default authenticates only with SCRAM, which never reveals the password to an impostor at the address. */
export class ScramClient extends SaslPrepClient {
  readonly #requiresBinding: boolean;
  readonly #methods: readonly AuthMethod[];
  /** SCRAM counts once the server has proven that it knows the password. */
  #completed: AuthMethod = "none";

  constructor(config: ScramClientConfig = {}) {
    const requiresBinding = config.requireChannelBinding === true;
    const withBinding = { ...config, enableChannelBinding: true };
    super(requiresBinding ? withBinding : config);
    this.#requiresBinding = requiresBinding;
    this.#methods = config.authMethods ?? SCRAM_METHODS;
  }

  protected _handleAuthSASL(message: SaslRequest): void {
    if (!this.#methods.includes("scram-sha-256")) this.#refuse("SCRAM");
    else if (this.#requiresBinding && !message.mechanisms.includes("SCRAM-SHA-256-PLUS")) this.#refuseUnbound();
    else BASE._handleAuthSASL.call(this, message);
  }

  protected _handleAuthSASLFinal(message: unknown): void {
    const internals = this as unknown as ClientInternals;
    const hadSession = internals.saslSession != null;
    BASE._handleAuthSASLFinal.call(this, message);
    if (hadSession && internals.saslSession === null) this.#completed = "scram-sha-256";
  }

  protected _handleReadyForQuery(message: unknown): void {
    if (this.#requiresBinding && this.#completed !== "scram-sha-256") this.#refuseUnbound();
    else if (!this.#methods.includes(this.#completed)) this.#refuse("no");
    else BASE._handleReadyForQuery.call(this, message);
  }

  #refuseUnbound(): void {
    (this as unknown as ClientInternals).connection.emit(
      "error",
      new Failure("SCRAM_REQUIRED", "the server did not authenticate with SCRAM channel binding", {
        hint: "check the address, and that no proxy terminates TLS on the way to it",
      }),
    );
  }

  protected _handleAuthCleartextPassword(message: unknown): void {
    if (this.#accepts("password", "cleartext password")) BASE._handleAuthCleartextPassword.call(this, message);
  }

  protected _handleAuthMD5Password(message: unknown): void {
    if (this.#accepts("md5", "MD5")) BASE._handleAuthMD5Password.call(this, message);
  }

  /** For the methods that have no channel binding. Fails the connection unless it returns true. */
  #accepts(method: AuthMethod, name: string): boolean {
    if (!this.#methods.includes(method)) this.#refuse(name);
    else if (this.#requiresBinding) this.#refuseUnbound();
    else this.#completed = method;
    return this.#completed === method;
  }

  #refuse(method: string): void {
    const isScram = this.#methods.join() === SCRAM_METHODS.join();
    const reason =
      `the server requested ${method} authentication, but ` +
      (isScram
        ? withHint("only SCRAM is allowed", "check the address, or use scram-sha-256 in the server's pg_hba.conf")
        : withHint(
            "require_auth does not allow that",
            "check the address, and the method in the server's pg_hba.conf",
          ));
    (this as unknown as ClientInternals).connection.emit("error", new Failure("SCRAM_REQUIRED", reason));
  }
}

/** The equivalent restriction for libpq, available from version 16 on. */
export function scramOnly(major: number): Readonly<Record<string, string>> {
  return traitsOf(major).requireAuth ? { require_auth: "scram-sha-256" } : {};
}
