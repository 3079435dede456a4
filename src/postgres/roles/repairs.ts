import { SIDECAR_ROLE } from "../session/entrance.js";
import { ITERATIONS, ITERATIONS_RANDOM, scramVerifier, verifies } from "../session/scram_verifier.js";
import type { RoleFactsRow } from "../sql/roles.js";
import {
  alterRolePassword,
  createFeedRole,
  createReplicationRole,
  createSidecarRole,
  grantConnect,
  neverExpire,
  resetRole,
  restoreRole,
} from "../sql/roles.js";
import { FEED_ROLE, FEED_ROLE_COMMENT, feedPassword } from "./feed_role.js";

/** Statements that undo an administrator's change that would break the next failover. */
export interface Repair {
  readonly statements: readonly string[];
  /** Log message describing the repair. Null if nothing was wrong, as for a role that is new in this version. */
  readonly said: string | null;
  /** Why the role was left unchanged. */
  readonly refused?: string;
}

/** Hint for a refused repair. */
export const RENAME_ROLE = "rename or drop the role; the leader then creates its own";

/** A user with CREATEROLE may have created a role with the sidecar's name, and would gain the privilege through it. */
function refuseShared(name: string, privilege: string): Repair {
  const refused = `refusing to grant ${privilege} to role ${name}, which has members or owns objects`;
  return { statements: [], said: null, refused };
}

/** Repairs the role with which the sidecar manages the local server. */
export function repairSidecarRole(role: RoleFactsRow): Repair | null {
  if (role.name === null) return { statements: [createSidecarRole(SIDECAR_ROLE)], said: null };
  if (role.shared) return refuseShared(SIDECAR_ROLE, "SUPERUSER");
  const faults = [...faultsOf(role), ...(role.superuser ? [] : ["SUPERUSER had been revoked"])];
  // With a password, anyone who knows it could log in as a superuser if a user-defined pg_hba.conf line matches this
  // role.
  const password = role.verifier === null ? [] : [`alter role "${SIDECAR_ROLE}" password null`];
  if (role.verifier !== null) faults.push("a password had been set");
  if (faults.length === 0) return null;
  const statements = [restoreRole(SIDECAR_ROLE, "superuser"), ...resetRole(SIDECAR_ROLE), ...password];
  return { statements, said: `repaired sidecar role ${SIDECAR_ROLE}: ${faults.join(", ")}` };
}

export interface ReplicationRole {
  readonly name: string;
  readonly password: string;
  /** The password was generated randomly at bootstrap, so it needs no slow hash. */
  readonly made: boolean;
  /** The password has changed in the configuration. */
  readonly rotated: boolean;
}

/** Repairs the role that followers use to stream, clone and rewind. */
export function repairReplicationRole(role: RoleFactsRow, wanted: ReplicationRole): Repair | null {
  const { name, password, rotated } = wanted;
  const verifier = () => scramVerifier(password, wanted.made ? ITERATIONS_RANDOM : ITERATIONS);
  if (role.name === null) {
    const statements = [createReplicationRole(name, verifier()), grantConnect(name)];
    return { statements, said: `recreated missing replication role ${name}` };
  }
  if (role.shared && !role.replication) return refuseShared(name, "REPLICATION");
  const statements: string[] = [];
  const faults = [...faultsOf(role), ...(role.replication || role.superuser ? [] : ["REPLICATION had been revoked"])];
  if (faults.length > 0) statements.push(restoreRole(name, "replication"), ...resetRole(name));
  if (role.connects === false) {
    statements.push(grantConnect(name));
    faults.push("CONNECT on database postgres, which pg_rewind needs, had been revoked");
  }
  if (!verifies(role.verifier, password)) {
    statements.push(alterRolePassword(name, verifier()));
    if (!rotated) faults.push(ANOTHER_PASSWORD);
  }
  if (statements.length === 0) return null;
  const said = `repaired replication role ${name}: ${faults.join(", ")}`;
  return { statements, said: faults.length === 0 ? null : said };
}

/** Repairs the role of `quorate feed`. No failover needs it, so an administrator may disable it. */
export function repairFeedRole(role: RoleFactsRow, { name, password, made }: ReplicationRole): Repair | null {
  if (name === FEED_ROLE) return null;
  const own = feedPassword({ replicationPassword: password });
  const verifier = () => scramVerifier(own, made ? ITERATIONS_RANDOM : ITERATIONS);
  if (role.name === null) return { statements: createFeedRole(FEED_ROLE, verifier(), FEED_ROLE_COMMENT), said: null };
  // A user's role with this name is left unchanged, and the CDC stream connects as the superuser.
  if (role.comment !== FEED_ROLE_COMMENT || verifies(role.verifier, own)) return null;
  return { statements: [alterRolePassword(FEED_ROLE, verifier())], said: null };
}

/**
 * Applies a changed superuser password. An expired VALID UNTIL is removed, since it would also block the new password.
 */
export function rotateSuperuser(name: string, password: string, expired: boolean): Repair {
  const statements = [alterRolePassword(name, scramVerifier(password, ITERATIONS))];
  return { statements: expired ? [...statements, neverExpire(name)] : statements, said: null };
}

const ANOTHER_PASSWORD =
  "the password differed from the cluster's (to change it, update postgres.replication.password_file on every " +
  "node and restart the sidecars one at a time)";

function faultsOf({ login, connection_limit, expires, has_settings }: RoleFactsRow): string[] {
  return [
    ...(login ? [] : ["LOGIN had been revoked"]),
    ...(connection_limit === -1 ? [] : [`CONNECTION LIMIT had been set to ${connection_limit}`]),
    ...(expires ? ["VALID UNTIL had been set"] : []),
    ...(has_settings ? ["role-specific parameters had been set"] : []),
  ];
}
