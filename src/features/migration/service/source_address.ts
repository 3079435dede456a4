/**
 * The operator gives the address of the source once, and the target stores it. Members of `pg_read_all_data` can read
 * every table, so the password is encrypted with a key derived from the password of the target's superuser, which each
 * command has.
 */

import { createCipheriv, createDecipheriv, randomBytes, scryptSync } from "node:crypto";
import { type Client, escapeLiteral } from "pg";
import { Failure, isFailure } from "../../../core/failure.js";
import {
  conninfoUri,
  INVALID_CONNINFO,
  parseConninfo,
  splitServers,
  without,
} from "../../../postgres/session/conninfo.js";
import { clusterParameters } from "../../../postgres/session/logical_session.js";
import { restrict } from "../../../postgres/session/user_parameters.js";
import type { Endpoint } from "../schema.js";
import { MigrationRefused } from "./error.js";
import { firstValue, passwordOf, rowsOf, STATE_DATABASE, withSession } from "./session.js";
import { type MigrationState, readState } from "./state.js";

const CIPHER = "aes-256-gcm";
const KEY_BYTES = 32;

/**
 * Converts the operator's connection string to a URI that includes the parameters of the service file and the
 * environment, so that they also apply to the subscriptions and to later commands. @throws MigrationRefused
 */
export function sourceAddress(text: string, env: NodeJS.ProcessEnv): string {
  try {
    // PGOPTIONS applies to this command only.
    const parameters = clusterParameters(text, { ...env, PGOPTIONS: undefined });
    // It would be stored as plain text.
    restrict(parameters, { sslpassword: [] });
    if (splitServers(parameters).every(({ host, hostaddr }) => (host ?? hostaddr) !== undefined))
      return conninfoUri(parameters);
    throw new Failure(INVALID_CONNINFO, "the host is missing", {
      hint: "write it as postgresql://postgres@10.0.0.1:5432/",
    });
  } catch (error) {
    if (!isFailure(error, INVALID_CONNINFO)) throw error;
    const hint = error.hint ?? "correct the connection string";
    throw new MigrationRefused(`invalid address of the source: ${error.reason}`, hint, "invalid_address");
  }
}

/** The same address with another role and password. */
export function withLogin(uri: string, user: string, password: string | null): string {
  const parameters = { ...without(parseConninfo(uri, "lenient"), "password"), user };
  return conninfoUri(password === null ? parameters : { ...parameters, password });
}

export function loginIn(uri: string): { readonly user: string; readonly password: string | null } {
  const { user = "", password } = parseConninfo(uri, "lenient");
  return { user, password: password || null };
}

/** The address is authenticated too: whoever changes it must not receive the password. */
function encrypt(password: string, secret: string, uri: string): string {
  const [salt, nonce] = [randomBytes(16), randomBytes(12)];
  const cipher = createCipheriv(CIPHER, scryptSync(secret, salt, KEY_BYTES), nonce).setAAD(Buffer.from(uri));
  const text = Buffer.concat([cipher.update(password), cipher.final()]);
  return [salt, nonce, cipher.getAuthTag(), text].map((part) => part.toString("base64")).join(":");
}

/** Null if the superuser's password has changed since. */
function decrypt(encrypted: string, secret: string, uri: string): string | null {
  const [salt, nonce, tag, text] = encrypted.split(":").map((part) => Buffer.from(part, "base64"));
  if (salt === undefined || nonce === undefined || tag === undefined || text === undefined) return null;
  const decipher = createDecipheriv(CIPHER, scryptSync(secret, salt, KEY_BYTES), nonce, { authTagLength: 16 });
  try {
    decipher.setAAD(Buffer.from(uri)).setAuthTag(tag);
    return Buffer.concat([decipher.update(text), decipher.final()]).toString();
  } catch {
    return null;
  }
}

/** Without a password of the target, that of the source is not stored. TRUNCATE leaves no dead row behind. */
async function storeAddress(client: Client, address: string): Promise<void> {
  const [{ user, password }, secret] = [loginIn(address), passwordOf(client)];
  const uri = withLogin(address, user, null);
  const encrypted = password === null || secret === null ? "null" : escapeLiteral(encrypt(password, secret, uri));
  await client.query(`
    create table if not exists quorate_move.old_side (uri text not null);
    alter table quorate_move.old_side add column if not exists encrypted_password text;
    truncate quorate_move.old_side;
    insert into quorate_move.old_side values (${escapeLiteral(uri)}, ${encrypted})`);
}

/** With the role and its password, which may come from the environment or the ~/.pgpass of one user on one host. */
export async function recordSourceAddress(target: Endpoint, source: Endpoint): Promise<void> {
  const address = await withSession(source, "template1", async (client) =>
    withLogin(source.uri, client.user ?? "", passwordOf(client)),
  );
  await withSession(target, STATE_DATABASE, (client) => storeAddress(client, address));
}

/**
 * Null if the target takes part in no migration. If the address has no password, PGPASSWORD and ~/.pgpass apply.
 * A password that is stored as plain text gets encrypted.
 */
export async function recordedSourceAddress(target: Endpoint): Promise<string | null> {
  if ((await readState(target)) === null) return null;
  return withSession(target, STATE_DATABASE, async (client) => {
    if ((await firstValue(client, "select to_regclass('quorate_move.old_side')")) === null) return null;
    const [{ uri = null, encrypted_password: encrypted = null } = {}] = await rowsOf(
      client,
      "table quorate_move.old_side",
    );
    if (uri === null) return null;
    const [{ user, password }, secret] = [loginIn(uri), passwordOf(client)];
    if (password !== null) await storeAddress(client, uri);
    return encrypted === null || secret === null ? uri : withLogin(uri, user, decrypt(encrypted, secret, uri));
  });
}

/** The same on all nodes of a cluster, whatever their addresses. */
export async function systemIdentifierOf(endpoint: Endpoint): Promise<string> {
  const sql = "select system_identifier::text from pg_catalog.pg_control_system()";
  return (await withSession(endpoint, "template1", (client) => firstValue(client, sql))) ?? "";
}

/**
 * @param state of `endpoint`.
 * @throws MigrationRefused if its migration is not with `other`: two migrations would mix their rows.
 */
export async function requireSameMigration(
  endpoint: Endpoint,
  state: MigrationState | null,
  other: Endpoint,
): Promise<void> {
  if (state === null || state.other === (await systemIdentifierOf(other))) return;
  if (endpoint.kind === "target")
    throw new MigrationRefused(
      "the target cluster is in a migration from another source cluster",
      "run the command without an address to continue that migration, or quorate migrate cancel to stop it",
      "other_source",
    );
  throw new MigrationRefused(
    "the source cluster is in a migration to another target cluster",
    "finish that migration with its own configuration, or stop it with quorate migrate cancel ADDRESS, giving the address of the source",
    "other_target",
  );
}
