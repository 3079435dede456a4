/**
 * The default role of `quorate feed`, which can read all tables and modify none. Connecting as a superuser would expose
 * superuser privileges to the owner of every table that is read.
 */
import { createHmac } from "node:crypto";
import type { Credentials } from "../../core/ports.js";
import { FEED_ROLE } from "../sql/roles.js";

export { FEED_ROLE };

/** Distinguishes the managed role from a user's role with the same name. */
export const FEED_ROLE_COMMENT = "quorate feed logs in by it; the leader sets its password";

/**
 * Derived from the replication password, so every node can compute it, including one upgraded from an older version.
 * That password already gives access to all data.
 */
export function feedPassword({ replicationPassword }: Pick<Credentials, "replicationPassword">): string {
  return createHmac("sha256", replicationPassword).update(FEED_ROLE).digest("base64url");
}
