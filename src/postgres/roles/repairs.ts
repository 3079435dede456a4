import { identifier, type Sql, sql } from "../../core/sql_hint.js";
import { SIDECAR_ROLE } from "../session/local_connector.js";
import { ITERATIONS, ITERATIONS_RANDOM, passwordMatches, scramVerifier } from "../session/scram_verifier.js";
import type { RoleFactsRow } from "../sql/roles.js";
import {
  alterRolePassword,
  createFeedRole,
  createReplicationRole,
  createSidecarRole,
  grantConnect,
  neverExpire,
  removePassword,
  resetRole,
  restoreRole,
} from "../sql/roles.js";
import { FEED_ROLE, FEED_ROLE_COMMENT, feedPassword } from "./feed_role.js";

/** Statements that undo an administrator's change that would break the next failover. */
export interface Repair {
  readonly statements: readonly string[];
  /** Log message describing the repair. Null if nothing was wrong, as for a role that is new in this version. */
  readonly message: string | null;
  /** Why the role was left unchanged. */
  readonly refused?: string;
  /** The statement that ends the refusal. */
  readonly rename?: Sql;
}

/** Hint for a refused repair. */
export const RENAME_ROLE_HINT = "rename or drop the role; the leader then creates its own";

/** A user with CREATEROLE may have created a role with the sidecar's name, and would gain the privilege through it. */
function refuseShared(name: string, privilege: string): Repair {
  const refused = `refusing to grant ${privilege} to role ${name}, which has members or owns objects`;
  const rename = sql`ALTER ROLE ${identifier(name)} RENAME TO ${identifier(`renamed_${name}`)}`;
  return { statements: [], message: null, refused, rename };
}

/** Repairs the role with which the sidecar manages the local server. */
export function repairSidecarRole(role: RoleFactsRow): Repair | null {
  if (role.name === null) return { statements: [createSidecarRole(SIDECAR_ROLE)], message: null };
  if (role.shared) return refuseShared(SIDECAR_ROLE, "SUPERUSER");
  const faults = [...describeFaults(role), ...(role.superuser ? [] : ["SUPERUSER had been revoked"])];
  // With a password, anyone who knows it could log in as a superuser if a user-defined pg_hba.conf line matches this
  // role.
  const password = role.verifier === null ? [] : [removePassword(SIDECAR_ROLE)];
  if (role.verifier !== null) faults.push("a password had been set");
  if (faults.length === 0) return null;
  const statements = [restoreRole(SIDECAR_ROLE, "superuser"), ...resetRole(SIDECAR_ROLE), ...password];
  return { statements, message: `repaired sidecar role ${SIDECAR_ROLE}: ${faults.join(", ")}` };
}

export interface ReplicationRole {
  readonly name: string;
  readonly password: string;
  /** The password was generated randomly at bootstrap, so it needs no slow hash. */
  readonly generated: boolean;
  /** The password has changed in the configuration, or on request. */
  readonly rotated: boolean;
}

/** Repairs the role that followers use to stream, clone and rewind. */
export function repairReplicationRole(role: RoleFactsRow, expected: ReplicationRole): Repair | null {
  const { name, password, rotated } = expected;
  const verifier = () => scramVerifier(password, expected.generated ? ITERATIONS_RANDOM : ITERATIONS);
  if (role.name === null) {
    const statements = [createReplicationRole(name, verifier()), grantConnect(name)];
    return { statements, message: `recreated missing replication role ${name}` };
  }
  if (role.shared && !role.replication) return refuseShared(name, "REPLICATION");
  const statements: string[] = [];
  const faults = [
    ...describeFaults(role),
    ...(role.replication || role.superuser ? [] : ["REPLICATION had been revoked"]),
  ];
  if (faults.length > 0) statements.push(restoreRole(name, "replication"), ...resetRole(name));
  if (role.connects === false) {
    statements.push(grantConnect(name));
    faults.push("CONNECT on database postgres, which pg_rewind needs, had been revoked");
  }
  if (!passwordMatches(role.verifier, password)) {
    statements.push(alterRolePassword(name, verifier()));
    if (!rotated) faults.push(PASSWORD_MISMATCH);
  }
  if (statements.length === 0) return null;
  const message = `repaired replication role ${name}: ${faults.join(", ")}`;
  return { statements, message: faults.length === 0 ? null : message };
}

/** Repairs the role of `quorate feed`. No failover needs it, so an administrator may disable it. */
export function repairFeedRole(role: RoleFactsRow, { name, password, generated }: ReplicationRole): Repair | null {
  if (name === FEED_ROLE) return null;
  const derivedPassword = feedPassword({ replicationPassword: password });
  const verifier = () => scramVerifier(derivedPassword, generated ? ITERATIONS_RANDOM : ITERATIONS);
  if (role.name === null)
    return { statements: createFeedRole(FEED_ROLE, verifier(), FEED_ROLE_COMMENT), message: null };
  // A user's role with this name is left unchanged, and the CDC stream connects as the superuser.
  if (role.comment !== FEED_ROLE_COMMENT || passwordMatches(role.verifier, derivedPassword)) return null;
  return { statements: [alterRolePassword(FEED_ROLE, verifier())], message: null };
}

/**
 * Applies a changed superuser password. An expired VALID UNTIL is removed, since it would also block the new password.
 */
export function rotateSuperuser(name: string, password: string, expired: boolean): Repair {
  const statements = [alterRolePassword(name, scramVerifier(password, ITERATIONS))];
  return { statements: expired ? [...statements, neverExpire(name)] : statements, message: null };
}

const PASSWORD_MISMATCH =
  "the password differed from the cluster's (to change it, run quorate password --rotate, or update postgres.replication.password_file on every node)";

function describeFaults({ login, connection_limit, expires, has_settings }: RoleFactsRow): string[] {
  return [
    ...(login ? [] : ["LOGIN had been revoked"]),
    ...(connection_limit === -1 ? [] : [`CONNECTION LIMIT had been set to ${connection_limit}`]),
    ...(expires ? ["VALID UNTIL had been set"] : []),
    ...(has_settings ? ["role-specific parameters had been set"] : []),
  ];
}
