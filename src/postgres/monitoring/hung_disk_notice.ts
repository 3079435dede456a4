/**
 * How the followers learn that the data disk of a primary without a sidecar hangs or fails: its failsafe process renames its
 * session, which needs no disk. See design/detection.md#hung-disks.
 */

import type { Client } from "pg";
import type { SqlRunner } from "../session/runner.js";

/** Later versions must use the same name. */
const NOTICE = "quorate: data disk hangs";

export async function setHungDiskNotice(session: SqlRunner, hangs: boolean): Promise<void> {
  await session.query(hangs ? `set application_name = '${NOTICE}'` : "reset application_name");
}

/** Every role can read these columns, and every role can choose such a name. A walsender accepts no parameters. */
const HAS_NOTICE = `
  select from pg_stat_get_activity(null) a join pg_roles r on r.oid = a.usesysid
   where a.application_name = '${NOTICE}' and r.rolsuper`;

export async function hasHungDiskNotice(client: Pick<Client, "query">): Promise<boolean> {
  return (await client.query(HAS_NOTICE)).rows.length > 0;
}
