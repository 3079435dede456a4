/** Secrets with a password, which is generated once, and the keys that are derived from it. */

import { randomInt } from "node:crypto";
import { Failure } from "../../../core/failure.js";
import type { StringMap } from "../api.js";
import { type ConnectionFields, driverUris } from "./driver_uris.js";
import type { Desired, SecretResult, SecretStore } from "./store.js";

/** These characters need no quoting in a URI, a shell or SQL. 32 of them are 190 bits. */
const ALPHABET = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";
const PASSWORD_LENGTH = 32;

export interface PasswordSecret {
  readonly name: string;
  /** If set, the Secret also has a PgBouncer `auth_file` for this user. */
  readonly user: string | null;
}

export interface ConnectionSecret {
  readonly name: string;
  /** Without a password. */
  readonly uri: string;
  readonly fields: ConnectionFields;
}

export function ensurePassword(store: SecretStore, { name, user }: PasswordSecret): Promise<SecretResult> {
  const quote = (text: string) => `"${text.replaceAll('"', '""')}"`;
  return ensure(store, name, (password): StringMap => {
    if (user === null) return {};
    return { username: user, "userlist.txt": `${quote(user)} ${quote(requireOneLine(name, password))}\n` };
  });
}

export function ensureConnection(
  store: SecretStore,
  { name, uri, fields }: ConnectionSecret,
  detectMs: number,
): Promise<SecretResult> {
  return ensure(store, name, (password) => {
    const url = new URL(uri);
    url.password = encodeURIComponent(requireOneLine(name, password));
    return { ...fields, uri: url.href, ...driverUris(url, fields, detectMs) };
  });
}

async function ensure(store: SecretStore, name: string, derive: (password: string) => StringMap) {
  const desired: Desired = (current) => {
    const password = current?.password || newPassword();
    return { password, ...derive(password) };
  };
  // A Secret that is complete for 0.7.0 must not fail an upgrade.
  const { action } = await store.ensure(name, "Opaque", desired, (key) => key.startsWith("uri-"));
  return { name, action, notAfterMs: null };
}

function newPassword(): string {
  return Array.from({ length: PASSWORD_LENGTH }, () => ALPHABET.charAt(randomInt(ALPHABET.length))).join("");
}

/** Some consumers of a password strip a final newline and others do not, so no derived value would suit all. */
function requireOneLine(name: string, password: string): string {
  if (!/[\r\n\0]/.test(password)) return password;
  throw new Failure(
    "password_invalid",
    `could not use the password in Secret "${name}": it contains a line break or a null byte`,
    { hint: "store it without a final newline" },
  );
}
