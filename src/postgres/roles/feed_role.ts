/**
 * The role by which `quorate feed` logs in, unless its user names another: it reads all tables, and changes none. The
 * superuser's rights would be those of everybody whose tables a feed reads.
 */
import { createHmac } from "node:crypto";
import type { Credentials } from "../../runtime/ports.js";

export const FEED_ROLE = "quorate_feed";

/** By this comment the leader knows its role from one that a user gave the same name. */
export const FEED_ROLE_COMMENT = "quorate feed logs in by it; the leader sets its password";

/**
 * Each node knows it without being told, also one of an earlier version that is upgraded. Whoever knows the replication
 * password has all data anyway.
 */
export function feedPassword({ replicationPassword }: Pick<Credentials, "replicationPassword">): string {
  return createHmac("sha256", replicationPassword).update(FEED_ROLE).digest("base64url");
}
