/** Removes from a promoted Postgres what the sidecars made in it, and nothing of its users. */
import { escapeIdentifier } from "pg";
import { explain } from "../../platform/errors.js";
import { FEED_ROLE, FEED_ROLE_COMMENT } from "../roles/feed_role.js";
import type { Instance } from "../server/instance.js";
import { SIDECAR_ROLE } from "../session/entrance.js";
import { Session } from "../session/session.js";
import { DATABASES, type DatabaseRow } from "../sql/databases.js";

/** Another one that the configuration names may be older than Quorate. */
const FOLLOWERS_ROLE = "quorate_replication";
const LOCK_TIMEOUT_MS = 5_000;

type RolePresentRow = { name: string };

/** Which of the roles $1 exist, and $2 if it has the comment $3. */
const ROLES_PRESENT = `
  select rolname::text as name from pg_roles
   where rolname = any ($1) or (rolname = $2 and shobj_description(oid, 'pg_authid') = $3)
   order by rolname`;

/** Roles other than superusers by which a standby can log in. */
const REPLICATION_ROLES =
  "select rolname::text as name from pg_roles where rolreplication and rolcanlogin and not rolsuper order by rolname";

const DROP_SCHEMA = "drop schema if exists quorate cascade";

/** What an administrator made while logged in as one of these roles stays. */
function handOverObjects(roles: readonly string[], to: string): string {
  return `reassign owned by ${roles.map(escapeIdentifier).join(", ")} to ${escapeIdentifier(to)}`;
}

/** After `handOverObjects` these are rights alone. */
function dropRights(roles: readonly string[]): string {
  return `drop owned by ${roles.map(escapeIdentifier).join(", ")}`;
}

function dropRoles(roles: readonly string[]): string {
  return `drop role ${roles.map(escapeIdentifier).join(", ")}`;
}

export interface Cleaned {
  /** The roles that are left for standbys. */
  readonly roles: readonly string[];
  readonly refused: readonly Refused[];
}

/** What Postgres did not carry out: an event trigger, a lock or a closed database of a user is in the way. */
export interface Refused {
  readonly database: string;
  readonly statement: string;
  readonly reason: string;
}

/**
 * The node is out of its cluster by then, and only a Postgres that runs can be mended. So what is refused stays, and is told.
 * @throws if a session ends. Then it can be repeated.
 */
export async function cleanDatabase({ start, running }: Instance): Promise<Cleaned> {
  const { superuser } = start.hba;
  // No quorum follows any more for which a commit could wait. The sidecar's own role cannot drop itself.
  const open = (database: string) =>
    Session.open({
      socketDir: running.socketDir,
      port: start.port,
      major: start.binaries.major,
      superuser,
      database,
      synchronousCommit: "local",
      lockTimeoutMs: LOCK_TIMEOUT_MS,
    });
  const refused: Refused[] = [];
  const isDone = async (session: Session, statement: string) => {
    try {
      await session.query(statement);
      return true;
    } catch (error) {
      if (!(error instanceof Error && "severity" in error && error.severity === "ERROR")) throw error;
      refused.push({ database: session.database, statement, reason: explain(error) });
      return false;
    }
  };
  const home = await open("postgres");
  try {
    await isDone(home, DROP_SCHEMA);
    const ours = [[SIDECAR_ROLE, FOLLOWERS_ROLE], FEED_ROLE, FEED_ROLE_COMMENT];
    const found = await home.query<RolePresentRow>(ROLES_PRESENT, ours);
    const roles = found.map(({ name }) => name).filter((name) => name !== superuser);
    if (roles.length > 0) {
      for (const { name } of await home.query<DatabaseRow>(DATABASES)) {
        const there = await open(name);
        try {
          // It would drop what was not handed over.
          if (await isDone(there, handOverObjects(roles, superuser))) await isDone(there, dropRights(roles));
        } finally {
          await there.close();
        }
      }
      await isDone(home, dropRoles(roles));
    }
    // The stop after it has little to write.
    await home.query("checkpoint");
    const standbys = await home.query<RolePresentRow>(REPLICATION_ROLES);
    return { roles: standbys.map(({ name }) => name), refused };
  } finally {
    await home.close();
  }
}
