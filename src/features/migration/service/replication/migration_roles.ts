/** The two roles that exist only for the duration of a migration. */
import { type Client, escapeIdentifier, escapeLiteral } from "pg";
import { ITERATIONS_RANDOM, scramVerifier } from "../../../../postgres/session/scram_verifier.js";
import type { Endpoint } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { firstValue, majorOf, rowsOf, STATE_DATABASE, withSession } from "../session.js";
import { walsenderSettings, workerSettings } from "../session_settings.js";

/** Subscriptions log in to the publisher as this role. It can read every table and change none. */
export const REPLICATION_ROLE = "quorate_move";
/** Owns the subscriptions, so their workers get its settings. It has no password. */
export const APPLY_ROLE = "quorate_move_apply";
type MigrationRole = typeof REPLICATION_ROLE | typeof APPLY_ROLE;

/** BYPASSRLS: a policy would hide rows, and would run its author's code with this role's privileges. */
const ATTRIBUTES = { [REPLICATION_ROLE]: "replication bypassrls", [APPLY_ROLE]: "superuser" };

/** Only a role that already holds these attributes can create one that has them. */
const HAS_ATTRIBUTES = { [REPLICATION_ROLE]: "rolreplication and rolbypassrls", [APPLY_ROLE]: "rolsuper" };

/**
 * On the source, a role of either name may be a user's, whatever its attributes. This table lists those that are not.
 */
const CREATED = "quorate_move.roles";

/**
 * A role with CREATEROLE can take a name first, and would share the privileges that the role then receives.
 * @param client in the state database, or in any other if that does not exist yet.
 */
export async function roleStatus(
  { kind }: Endpoint,
  client: Client,
  role: MigrationRole,
): Promise<"absent" | "ours" | "foreign"> {
  const sql = `select oid, (${HAS_ATTRIBUTES[role]})::text as privileged from pg_roles where rolname = $1`;
  const [existing] = await rowsOf(client, sql, [role]);
  if (existing === undefined) return "absent";
  if (kind === "target") return existing.privileged === "true" ? "ours" : "foreign";
  if (client.database !== STATE_DATABASE || (await firstValue(client, "select to_regclass($1)", [CREATED])) === null)
    return "foreign";
  return (await firstValue(client, `select 1 from ${CREATED} where id = $1`, [existing.oid])) === null
    ? "foreign"
    : "ours";
}

export const roleNameTaken = ({ name }: Endpoint, role: string) =>
  new MigrationRefused(
    `role ${role} exists on ${name} and was not created by quorate migrate`,
    "rename or drop that role",
    "role_name_taken",
  );

/** Creates the role if necessary, and runs `more` in the same transaction. */
function defineRole(endpoint: Endpoint, role: MigrationRole, more: (client: Client) => Promise<readonly string[]>) {
  return withSession(endpoint, STATE_DATABASE, async (client) => {
    // Concurrent ALTER ROLE commands fail instead of waiting.
    await client.query("begin; select pg_advisory_xact_lock('pg_authid'::regclass::oid::bigint)");
    const status = await roleStatus(endpoint, client, role);
    if (status === "foreign") throw roleNameTaken(endpoint, role);
    if (status === "absent")
      await client.query(`
        create role ${role} ${ATTRIBUTES[role]};
        create table if not exists ${CREATED} (id oid primary key);
        insert into ${CREATED} values ('${role}'::regrole) on conflict do nothing`);
    await client.query([...(await more(client)), "commit"].join(";"));
  });
}

const defaultsOf = (role: MigrationRole, settings: Readonly<Record<string, string>>) =>
  Object.entries(settings).map(([name, value]) => `alter role ${role} set ${name} = ${escapeLiteral(value)}`);

export function createApplyRole(subscriber: Endpoint): Promise<void> {
  return defineRole(subscriber, APPLY_ROLE, async (client) => [
    `alter role ${APPLY_ROLE} login password null`,
    ...defaultsOf(APPLY_ROLE, workerSettings(await majorOf(client))),
  ]);
}

/** The server receives only a SCRAM verifier of the password. */
export function createReplicationRole(
  publisher: Endpoint,
  password: string,
  databases: readonly string[],
): Promise<void> {
  const closed = `
    select datname from pg_database where datname = any($2) and not has_database_privilege($1, oid, 'connect')`;
  return defineRole(publisher, REPLICATION_ROLE, async (client) => [
    `alter role ${REPLICATION_ROLE} login password ${escapeLiteral(scramVerifier(password, ITERATIONS_RANDOM))}`,
    `grant pg_read_all_data to ${REPLICATION_ROLE}`,
    // Some minor releases ignore the options in the connection string of a subscription.
    ...defaultsOf(REPLICATION_ROLE, walsenderSettings(await majorOf(client))),
    ...(await rowsOf(client, closed, [REPLICATION_ROLE, databases])).map(
      ({ datname }) => `grant connect on database ${escapeIdentifier(datname ?? "")} to ${REPLICATION_ROLE}`,
    ),
  ]);
}

/**
 * The privileges of a database are copied with it, and may name the role. It cannot log in to the target before the
 * cutover.
 */
export function reserveReplicationRole(target: Endpoint): Promise<void> {
  return defineRole(target, REPLICATION_ROLE, async () => []);
}

/** @param client in the state database. */
export async function dropRole(endpoint: Endpoint, client: Client, role: MigrationRole): Promise<void> {
  if ((await roleStatus(endpoint, client, role)) === "ours")
    await client.query(`drop owned by ${role}; drop role ${role}`);
}
