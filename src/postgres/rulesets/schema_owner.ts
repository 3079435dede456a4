/**
 * A role with CREATE on database `postgres` can create schema `quorate` whenever it is missing. The sidecar is a
 * superuser, so it must not use that role's views, indexes or constraints: docs/security/threat-model.md#database-users
 */
import { randomBytes } from "node:crypto";
import { oneRow, type SqlRunner } from "../session/runner.js";
import { SCHEMA_CREATE, SCHEMA_STATE, type SchemaStateRow } from "../sql/ruleset_schema.js";

export function schemaState(session: SqlRunner): Promise<SchemaStateRow> {
  return oneRow<SchemaStateRow>(session, SCHEMA_STATE);
}

/** Also false if the schema is missing, since another role could create it before the next statement. */
export async function mayReadSchema(session: SqlRunner): Promise<boolean> {
  const { present, untrusted_owner } = await schemaState(session);
  return present && untrusted_owner === null;
}

/**
 * Creates the schema if it is missing. An untrusted one is renamed rather than dropped, since it may hold user data.
 * @returns whether the ruleset table and its view exist.
 */
export async function ensureSchema(session: SqlRunner): Promise<boolean> {
  const { present, untrusted_owner, has_rulesets } = await schemaState(session);
  if (present && untrusted_owner === null) return has_rulesets;
  if (present)
    await session.query(`alter schema quorate rename to quorate_untrusted_${randomBytes(4).toString("hex")}`);
  await session.query(SCHEMA_CREATE);
  return false;
}
