/**
 * Checks and restores the superuser password that the sidecars store. It can be changed by SQL, which a dump of another
 * cluster does in its first lines: docs/security/roles.md#restoring-a-dump
 */
import { LocalConnector } from "../session/local_connector.js";
import { ITERATIONS, passwordCertainlyWrong, scramVerifier } from "../session/scram_verifier.js";
import { alterRolePassword, type FactsRow, neverExpire, permitLogin, ROLE_FACTS } from "../sql/roles.js";
import { MAJOR_MIN } from "../versions.js";

/** A node on this host. */
export interface SuperuserTarget {
  readonly socketDir: string;
  readonly port: number;
  readonly superuser: string;
}

/** All later versions also accept this version's session parameters. */
const OLDEST_MAJOR = MAJOR_MIN;
const LOCK_TIMEOUT_MS = 5_000;

/** Returns false only if PostgreSQL would certainly reject the login. @throws if the server cannot be queried. */
export async function canSuperuserLogIn(target: SuperuserTarget, password: string): Promise<boolean> {
  return withSuperuserRole(
    target,
    async ({ login, expired, verifier }) => login && !expired && !passwordCertainlyWrong(verifier, password),
  );
}

/** Restores the superuser's password and ability to log in. Returns false on a standby, which is read-only. */
export async function restoreSuperuserPassword(target: SuperuserTarget, password: string): Promise<boolean> {
  return withSuperuserRole(target, async ({ in_recovery }, query) => {
    if (in_recovery) return false;
    const verifier = scramVerifier(password, ITERATIONS);
    const { superuser } = target;
    for (const statement of [alterRolePassword(superuser, verifier), permitLogin(superuser), neverExpire(superuser)])
      await query(statement);
    return true;
  });
}

async function withSuperuserRole(
  { socketDir, port, superuser }: SuperuserTarget,
  work: (role: FactsRow, query: (statement: string) => Promise<unknown>) => Promise<boolean>,
): Promise<boolean> {
  const connector = new LocalConnector({ socketDir, port, superuser, major: OLDEST_MAJOR, warn: () => undefined });
  const session = await connector.open({ lockTimeoutMs: LOCK_TIMEOUT_MS });
  try {
    const [role] = await session.query<FactsRow>(ROLE_FACTS, [[superuser]]);
    if (role === undefined || role.name === null) throw new Error(`role ${superuser} does not exist`);
    return await work(role, (statement) => session.query(statement));
  } finally {
    await session.close();
  }
}
