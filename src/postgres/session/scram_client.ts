import { Client, type ClientConfig } from "pg";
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
  _handleAuthSASL(message: SaslRequest): void;
  _handleAuthSASLFinal(message: unknown): void;
  _handleReadyForQuery(message: unknown): void;
}

interface SaslRequest {
  readonly mechanisms: readonly string[];
}

const BASE = Client.prototype as unknown as ClientInternals;

export interface ScramClientConfig extends ClientConfig {
  /** Like libpq's `channel_binding=require`. With `pg`'s `enableChannelBinding` alone, the server could decline it. */
  readonly requireChannelBinding?: boolean;
}

/** The server requested cleartext or MD5 authentication, or omitted the required channel binding. */
export class ScramRequired extends Error {}

/** A client that authenticates only with SCRAM, which never reveals the password to an impostor at the address. */
export class ScramClient extends SaslPrepClient {
  readonly #requiresBinding: boolean;
  #isServerVerified = false;

  constructor(config: ScramClientConfig = {}) {
    const requiresBinding = config.requireChannelBinding === true;
    const withBinding = { ...config, enableChannelBinding: true };
    super(requiresBinding ? withBinding : config);
    this.#requiresBinding = requiresBinding;
  }

  protected _handleAuthSASL(message: SaslRequest): void {
    if (this.#requiresBinding && !message.mechanisms.includes("SCRAM-SHA-256-PLUS")) this.#refuseUnbound();
    else BASE._handleAuthSASL.call(this, message);
  }

  protected _handleAuthSASLFinal(message: unknown): void {
    const internals = this as unknown as ClientInternals;
    const hadSession = internals.saslSession != null;
    BASE._handleAuthSASLFinal.call(this, message);
    this.#isServerVerified = hadSession && internals.saslSession === null;
  }

  protected _handleReadyForQuery(message: unknown): void {
    if (this.#requiresBinding && !this.#isServerVerified) this.#refuseUnbound();
    else BASE._handleReadyForQuery.call(this, message);
  }

  #refuseUnbound(): void {
    const reason =
      "the server did not authenticate with SCRAM channel binding. Hint: check the address, and that no proxy " +
      "terminates TLS between the nodes.";
    (this as unknown as ClientInternals).connection.emit("error", new ScramRequired(reason));
  }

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
  return traitsOf(major).requireAuth ? { require_auth: "scram-sha-256" } : {};
}
