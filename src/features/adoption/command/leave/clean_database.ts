/** Removes the objects that the sidecars created from a promoted server, leaving user objects intact. */
import { escapeIdentifier } from "pg";
import { errorMessage } from "../../../../platform/errors.js";
import { FEED_ROLE, FEED_ROLE_COMMENT } from "../../../../postgres/roles/feed_role.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import { SIDECAR_ROLE } from "../../../../postgres/session/local_connector.js";
import type { Session } from "../../../../postgres/session/session.js";
import { DATABASES, type DatabaseRow } from "../../../../postgres/sql/databases.js";

/** Only the default role is dropped. A role with a configured name may predate Quorate. */
const DEFAULT_REPLICATION_ROLE = "quorate_replication";
const LOCK_TIMEOUT_MS = 5_000;

type RolePresentRow = { name: string };

/** Selects the existing roles among $1, and $2 if it has the comment $3. */
const ROLES_PRESENT = `
  select rolname::text as name from pg_roles
   where rolname = any ($1) or (rolname = $2 and shobj_description(oid, 'pg_authid') = $3)
   order by rolname`;

/** Non-superuser roles that a standby can connect as. */
const REPLICATION_ROLES =
  "select rolname::text as name from pg_roles where rolreplication and rolcanlogin and not rolsuper order by rolname";

const DROP_SCHEMA = "drop schema if exists quorate cascade";

/** Preserves objects that an administrator created while logged in as one of these roles. */
function reassignOwned(roles: readonly string[], to: string): string {
  return `reassign owned by ${roles.map(escapeIdentifier).join(", ")} to ${escapeIdentifier(to)}`;
}

/** After `reassignOwned`, this drops only privileges. */
function dropOwned(roles: readonly string[]): string {
  return `drop owned by ${roles.map(escapeIdentifier).join(", ")}`;
}

function dropRoles(roles: readonly string[]): string {
  return `drop role ${roles.map(escapeIdentifier).join(", ")}`;
}

export interface CleanupResult {
  /** The remaining roles that standbys can use. */
  readonly roles: readonly string[];
  readonly refused: readonly FailedStatement[];
}

/** A statement that failed because of an event trigger, a lock or a database that does not allow connections. */
export interface FailedStatement {
  readonly database: string;
  readonly statement: string;
  readonly reason: string;
}

/**
 * The node has already left its cluster, and repairs need a running server, so failed statements are reported instead
 * of aborting.
 * @throws if a session is lost, after which the cleanup can be repeated.
 */
export async function cleanDatabase({ start, connector }: Instance): Promise<CleanupResult> {
  const { superuser } = start.hba;
  // Commit locally, because there is no quorum to wait for.
  const open = (database: string) =>
    connector.open({ database, synchronousCommit: "local", lockTimeoutMs: LOCK_TIMEOUT_MS });
  const refused: FailedStatement[] = [];
  const tryExecute = async (session: Session, statement: string) => {
    try {
      await session.query(statement);
      return true;
    } catch (error) {
      if (!(error instanceof Error && "severity" in error && error.severity === "ERROR")) throw error;
      refused.push({ database: session.database, statement, reason: errorMessage(error) });
      return false;
    }
  };
  const mainSession = await open("postgres");
  try {
    await tryExecute(mainSession, DROP_SCHEMA);
    // The sidecar's role cannot drop itself. This works even if the superuser cannot log in.
    await tryExecute(mainSession, `set session authorization ${escapeIdentifier(superuser)}`);
    const parameters = [[SIDECAR_ROLE, DEFAULT_REPLICATION_ROLE], FEED_ROLE, FEED_ROLE_COMMENT];
    const existingRoles = await mainSession.query<RolePresentRow>(ROLES_PRESENT, parameters);
    const roles = existingRoles.map(({ name }) => name).filter((name) => name !== superuser);
    if (roles.length > 0) {
      for (const { name } of await mainSession.query<DatabaseRow>(DATABASES)) {
        const databaseSession = await open(name);
        try {
          // DROP OWNED would drop any objects that were not reassigned.
          if (await tryExecute(databaseSession, reassignOwned(roles, superuser)))
            await tryExecute(databaseSession, dropOwned(roles));
        } finally {
          await databaseSession.close();
        }
      }
      await tryExecute(mainSession, dropRoles(roles));
    }
    // Shortens the shutdown that follows.
    await mainSession.query("checkpoint");
    const standbys = await mainSession.query<RolePresentRow>(REPLICATION_ROLES);
    return { roles: standbys.map(({ name }) => name), refused };
  } finally {
    await mainSession.close();
  }
}
