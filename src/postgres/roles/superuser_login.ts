/**
 * Whether the superuser gets in with the password that the sidecars keep. Anybody may change it by SQL, and a dump of
 * another Postgres does so in its first lines: docs/security/roles.md#restoring-a-dump
 */
import { Entrance } from "../session/entrance.js";
import { ITERATIONS, refutes, scramVerifier } from "../session/scram_verifier.js";
import { alterRolePassword, type FactsRow, neverExpire, permitLogin, ROLE_FACTS } from "../sql/roles.js";

/** A node of this machine. */
export interface SuperuserPlace {
  readonly socketDir: string;
  readonly port: number;
  readonly superuser: string;
}

/** Its settings are known to every later version too. */
const OLDEST_MAJOR = 15;
const LOCK_TIMEOUT_MS = 5_000;

/** False only if Postgres surely refuses it. @throws if this Postgres cannot be asked. */
export async function letsIn(place: SuperuserPlace, password: string): Promise<boolean> {
  return inside(place, async ({ login, expired, verifier }) => login && !expired && !refutes(verifier, password));
}

/** Makes the password the superuser's again. False: this Postgres follows, and can change nothing. */
export async function putInForce(place: SuperuserPlace, password: string): Promise<boolean> {
  return inside(place, async ({ in_recovery }, query) => {
    if (in_recovery) return false;
    const verifier = scramVerifier(password, ITERATIONS);
    const { superuser } = place;
    for (const statement of [alterRolePassword(superuser, verifier), permitLogin(superuser), neverExpire(superuser)])
      await query(statement);
    return true;
  });
}

async function inside(
  { socketDir, port, superuser }: SuperuserPlace,
  work: (role: FactsRow, query: (statement: string) => Promise<unknown>) => Promise<boolean>,
): Promise<boolean> {
  const entrance = new Entrance({ socketDir, port, superuser, major: OLDEST_MAJOR, warn: () => undefined });
  const session = await entrance.open({ lockTimeoutMs: LOCK_TIMEOUT_MS });
  try {
    const [role] = await session.query<FactsRow>(ROLE_FACTS, [[superuser]]);
    if (role === undefined || role.name === null) throw new Error(`there is no role ${superuser}`);
    return await work(role, (statement) => session.query(statement));
  } finally {
    await session.close();
  }
}
