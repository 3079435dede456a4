/** Reports that the sidecar has no superuser, or only one: docs/security/roles.md#hardening */
import type { Problem } from "../../core/messages/postgres_facts.js";
import { identifier, runOnServer, type Sql, sql } from "../../core/sql_hint.js";
import { type LockedOut, SIDECAR_ROLE } from "../session/local_connector.js";
import type { RoleFactsRow } from "../sql/roles.js";

export function fallbackProblems(name: string, role: RoleFactsRow): readonly Problem[] {
  if (role.name !== null && role.superuser && role.login) return [];
  const fault = role.name === null ? "does not exist" : role.superuser ? "cannot log in" : "is not a superuser";
  const text = `role ${name} ${fault}, so the sidecars have no fallback for role ${SIDECAR_ROLE}`;
  const next =
    `if that is intended, let ${SIDECAR_ROLE} keep SUPERUSER and LOGIN. To have a fallback again, set ` +
    "postgres.superuser.user to a superuser that can log in";
  return [{ code: "no_fallback_superuser", text, next }];
}

function describe({ ownRefusal }: LockedOut): string {
  // A session's first superuser-only parameter is refused.
  const fault = ownRefusal.includes("to set parameter") ? `role "${SIDECAR_ROLE}" is not a superuser` : ownRefusal;
  return `${fault}, and the login as postgres.superuser.user is refused too`;
}

/** @param rename is needed first, because the role has members or owns objects. */
export function leaderLockoutProblem(lockout: LockedOut, rename: Sql | null): Problem {
  const role = identifier(SIDECAR_ROLE);
  const create = sql`CREATE ROLE ${role} SUPERUSER LOGIN`;
  const restore = lockout.ownRefusal.endsWith("does not exist") ? create : sql`ALTER ROLE ${role} SUPERUSER LOGIN`;
  return {
    code: "sidecar_locked_out",
    text: `the primary accepts writes, but the sidecar cannot monitor or manage it: ${describe(lockout)}`,
    next:
      "if no superuser can log in, run quorate failover, or restart this sidecar if no other node can lead; both " +
      `interrupt writes. Otherwise, as a superuser ${runOnServer("the primary", null, ...(rename === null ? [restore] : [rename, create]))}`,
  };
}

export function standbyLockoutProblem(lockout: LockedOut): Problem {
  return {
    code: "sidecar_locked_out",
    text: `the sidecar cannot monitor or manage this standby: ${describe(lockout)}`,
    next: `follow the leader's hint. Without a leader, the next one restores role ${SIDECAR_ROLE} by itself`,
  };
}
