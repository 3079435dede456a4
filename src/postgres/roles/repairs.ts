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

/** Something that an administrator changed and that the next failover needs. */
export interface Repair {
  readonly statements: readonly string[];
  /** What was wrong, and what is so again. Null: nothing was wrong, the role is new in this version. */
  readonly said: string | null;
  /** Why the role is left as it is. */
  readonly refused?: string;
}

/** What to do about a refused repair. */
export const RENAME_ROLE = "rename or drop that role, and the leader creates its own";

/** A role with CREATEROLE may have created it under the sidecar's name, and would receive the privilege too. */
function refuseShared(name: string, privilege: string): Repair {
  const refused = `refusing to give ${privilege} to role ${name}, which has members or owns objects`;
  return { statements: [], said: null, refused };
}

/** The role by which the sidecar looks after its own Postgres. */
export function repairSidecarRole(role: RoleFactsRow): Repair | null {
  if (role.name === null) return { statements: [createSidecarRole(SIDECAR_ROLE)], said: null };
  if (role.shared) return refuseShared(SIDECAR_ROLE, "SUPERUSER");
  const faults = [...faultsOf(role), ...(role.superuser ? [] : ["it was no superuser"])];
  // Someone who knows a password could log in as a superuser, if a line of the operator lets this role in.
  const password = role.verifier === null ? [] : [`alter role "${SIDECAR_ROLE}" password null`];
  if (role.verifier !== null) faults.push("it had a password");
  if (faults.length === 0) return null;
  const statements = [restoreRole(SIDECAR_ROLE, "superuser"), ...resetRole(SIDECAR_ROLE), ...password];
  return { statements, said: `role ${SIDECAR_ROLE} is the sidecar's own and is restored: ${faults.join(", ")}` };
}

export interface ReplicationRole {
  readonly name: string;
  readonly password: string;
  /** A founder drew the password, so it needs no slow hash. */
  readonly made: boolean;
  /** The password has changed in the configuration. */
  readonly rotated: boolean;
}

/** The role by which followers stream, clone and rewind. */
export function repairReplicationRole(role: RoleFactsRow, wanted: ReplicationRole): Repair | null {
  const { name, password, rotated } = wanted;
  const verifier = () => scramVerifier(password, wanted.made ? ITERATIONS_RANDOM : ITERATIONS);
  if (role.name === null) {
    const statements = [createReplicationRole(name, verifier()), grantConnect(name)];
    return { statements, said: `role ${name}, by which the followers log in, was missing and is made again` };
  }
  if (role.shared && !role.replication) return refuseShared(name, "REPLICATION");
  const statements: string[] = [];
  const faults = [...faultsOf(role), ...(role.replication || role.superuser ? [] : ["it had no right to replicate"])];
  if (faults.length > 0) statements.push(restoreRole(name, "replication"), ...resetRole(name));
  if (role.connects === false) {
    statements.push(grantConnect(name));
    faults.push("it could not connect to database postgres, as pg_rewind does");
  }
  if (!verifies(role.verifier, password)) {
    statements.push(alterRolePassword(name, verifier()));
    if (!rotated) faults.push(ANOTHER_PASSWORD);
  }
  if (statements.length === 0) return null;
  const said = `role ${name}, by which the followers log in, is restored: ${faults.join(", ")}`;
  return { statements, said: faults.length === 0 ? null : said };
}

/** The role of `quorate feed`. No failover needs it, so an administrator may lock it. */
export function repairFeedRole(role: RoleFactsRow, { name, password, made }: ReplicationRole): Repair | null {
  if (name === FEED_ROLE) return null;
  const own = feedPassword({ replicationPassword: password });
  const verifier = () => scramVerifier(own, made ? ITERATIONS_RANDOM : ITERATIONS);
  if (role.name === null) return { statements: createFeedRole(FEED_ROLE, verifier(), FEED_ROLE_COMMENT), said: null };
  // A user's own role of this name goes on as it is, and the feed logs in as the superuser.
  if (role.comment !== FEED_ROLE_COMMENT || verifies(role.verifier, own)) return null;
  return { statements: [alterRolePassword(FEED_ROLE, verifier())], said: null };
}

/** The password of the configuration has changed. If the old one had expired, the new one would let nobody in. */
export function rotateSuperuser(name: string, password: string, expired: boolean): Repair {
  const statements = [alterRolePassword(name, scramVerifier(password, ITERATIONS))];
  return { statements: expired ? [...statements, neverExpire(name)] : statements, said: null };
}

const ANOTHER_PASSWORD =
  "it had another password than the cluster's (to change that one, write it into postgres.replication.password_file of each node, and restart the sidecars one by one)";

function faultsOf({ login, connection_limit, expires, has_settings }: RoleFactsRow): string[] {
  return [
    ...(login ? [] : ["it could not log in"]),
    ...(connection_limit === -1 ? [] : [`it had a limit of ${connection_limit} connections`]),
    ...(expires ? ["its password had an end"] : []),
    ...(has_settings ? ["it had settings of its own"] : []),
  ];
}
