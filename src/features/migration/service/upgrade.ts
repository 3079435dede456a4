/**
 * Corrects a running migration that was started with a password in its subscriptions, or with superuser rights for
 * table owners.
 */

import { escapeLiteral } from "pg";
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { conninfoUri, parseConninfo } from "../../../postgres/session/conninfo.js";
import type { Endpoint } from "../schema.js";
import { storePassword, USE_PASSWORD_FILE } from "./replication/password_file.js";
import { type Link, preparePublisher } from "./replication/publisher.js";
import { slotOf } from "./replication/subscription.js";
import { OWNER_CANNOT_APPLY } from "./replication/table_owners.js";
import { upgradeDdlApply } from "./schema/ddl_apply.js";
import { firstValue, isSuperuser, STATE_DATABASE, withSession } from "./session.js";
import { loginIn, recordedSourceAddress, requireSameMigration } from "./source_address.js";
import { type MigratedDatabase, readState } from "./state.js";

const OUTDATED = "select 1 from pg_subscription where subname = any($1) and strpos(subconninfo, 'row_security') = 0";
const WORKER = "select pid from pg_stat_subscription where subname = $1 and relid is null";
const RESTART_MS = 10_000;
const POLL_MS = 50;

/** Returns the address of the source, after hiding its password on the target. The source need not be reachable. */
export async function guardedSourceAddress(target: Endpoint): Promise<string | null> {
  for (const database of (await readState(target))?.databases ?? []) await hidePassword(target, database);
  return recordedSourceAddress(target);
}

async function hidePassword(target: Endpoint, database: MigratedDatabase): Promise<void> {
  const name = slotOf(database);
  const uri = await withSession(target, STATE_DATABASE, (client) =>
    firstValue(client, "select subconninfo from pg_subscription where subname = $1", [name]),
  );
  const { user, password } = loginIn(uri ?? "");
  if (uri === null || password === null) return;
  await storePassword(target, user, password);
  await withSession(target, database.name, async (client) => {
    const worker = await firstValue(client, WORKER, [name]);
    const connection = escapeLiteral(conninfoUri({ ...parseConninfo(uri, "lenient"), ...USE_PASSWORD_FILE }));
    await client.query(`alter subscription ${name} connection ${connection}`);
    // The worker restarts, which the command must not report as a failure.
    const hasRestarted = async () => ![null, worker].includes(await firstValue(client, WORKER, [name]));
    if (worker !== null) await pollUntil(deadlineAfter(RESTART_MS), POLL_MS, hasRestarted);
  });
}

/**
 * Also applies `--accept owner_cannot_apply` to the running subscriptions.
 * @param from the cluster that serves. Nothing changes unless `to` subscribes to it.
 */
export async function upgradeMigration(
  from: Endpoint,
  to: Endpoint,
  { accepted, report }: Pick<Link, "accepted" | "report">,
): Promise<void> {
  const [serving, subscribing] = [await readState(from), await readState(to)];
  if (serving?.access.state !== "open" || subscribing?.access.state !== "follows") return;
  if (serving.access.turn !== subscribing.access.turn || !(await isSuperuser(to))) return;
  await requireSameMigration(to, subscribing, from);
  await requireSameMigration(from, serving, to);
  const target = to.kind === "target" ? to : from;
  await recordedSourceAddress(target);
  const databases = serving.databases.map(({ name }) => name);
  for (const { name } of (target === to ? subscribing : serving).databases)
    await withSession(target, name, upgradeDdlApply);
  const outdated = await withSession(to, STATE_DATABASE, (client) =>
    firstValue(client, OUTDATED, [subscribing.databases.map(slotOf)]),
  );
  if (outdated === null && accepted?.includes(OWNER_CANNOT_APPLY) !== true) return;
  report("updating the login and the privileges of the subscriptions");
  await preparePublisher({ publisher: from, subscriber: to, databases, accepted, report });
}
