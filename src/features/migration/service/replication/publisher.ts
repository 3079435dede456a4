/** How the subscriber logs in to the publisher. docs/security/threat-model.md#online-migration */

import { randomBytes } from "node:crypto";
import { escapeLiteral } from "pg";
import { connectionErrorMessage, hasCode } from "../../../../platform/errors.js";
import { deadlineAfter, pollUntil } from "../../../../platform/polling.js";
import { conninfoUri, joinOptions, parseConninfo, without } from "../../../../postgres/session/conninfo.js";
import { uriWithDatabase } from "../../../../postgres/session/logical_session.js";
import { traitsOf } from "../../../../postgres/versions.js";
import type { Endpoint } from "../../schema.js";
import { MigrationRefused } from "../error.js";
import { isSuperuser, majorOf, passwordOf, rejectingHosts, STATE_DATABASE, withSession } from "../session.js";
import { walsenderOptions } from "../session_settings.js";
import { readState } from "../state.js";
import {
  createApplyRole,
  createReplicationRole,
  dropRole,
  REPLICATION_ROLE,
  reserveReplicationRole,
  roleStatus,
} from "./migration_roles.js";
import {
  PASSWORD_FILE,
  removeOtherPasswords,
  storedPassword,
  storePassword,
  USE_PASSWORD_FILE,
} from "./password_file.js";
import { type Publisher, reconfigureSubscription } from "./subscription.js";
import { OWNER_CANNOT_APPLY, recordTrustedDatabases } from "./table_owners.js";

export interface Link {
  readonly publisher: Endpoint;
  readonly subscriber: Endpoint;
  readonly databases: readonly string[];
  /** The values of `--accept`. */
  readonly accepted?: readonly string[] | undefined;
  readonly report: (line: string) => void;
}

const CONNECTION_FAILURE = "08006";
const REJECTION_WAIT_MS = 30_000;
const RETRY_INTERVAL_MS = 500;

/**
 * Creates the roles and the password file, proves that the login works, and updates the subscriptions that exist.
 * Repeatable.
 */
export async function preparePublisher(link: Link): Promise<Publisher> {
  const { publisher, subscriber, databases, report } = link;
  const target = publisher.kind === "target" ? publisher : subscriber;
  const accepted = link.accepted?.includes(OWNER_CANNOT_APPLY) === true ? databases : [];
  const trusted = await recordTrustedDatabases(target, publisher, accepted);
  if (traitsOf(await withSession(subscriber, STATE_DATABASE, majorOf)).appliesAsOwner)
    for (const name of trusted)
      report(`${name}: warning: rows are applied as a superuser, because a table's owner cannot write to it`);
  await createApplyRole(subscriber);
  const major = await withSession(publisher, STATE_DATABASE, majorOf);
  const user = await chooseLogin(link, major);
  const prepared = { uri: connectionString(publisher, user, major), major, trusted };
  for (const database of (await readState(subscriber))?.databases ?? [])
    await withSession(subscriber, database.name, (client) => reconfigureSubscription(client, database, prepared));
  await removeOtherPasswords(subscriber, user);
  return prepared;
}

/**
 * Prefers the migration's own role. A source that cannot have it is read as the role that runs the command.
 * @returns the role.
 */
async function chooseLogin(link: Link, major: number): Promise<string> {
  const { publisher, subscriber, databases, report } = link;
  let reason = publisher.kind === "source" ? await replicationRoleBlocker(publisher) : null;
  if (reason === null) {
    if (subscriber.kind === "target") await reserveReplicationRole(subscriber);
    // A new password would fail the workers that connect before the file has it.
    const password = (await storedPassword(subscriber, REPLICATION_ROLE)) ?? randomBytes(24).toString("hex");
    await createReplicationRole(publisher, password, databases);
    await storePassword(subscriber, REPLICATION_ROLE, password);
    reason = await loginError(link, connectionString(publisher, REPLICATION_ROLE, major));
    if (reason === null) return REPLICATION_ROLE;
    if (publisher.kind === "target") throw loginFailed(link, reason);
  }
  const { user, password } = await withSession(publisher, STATE_DATABASE, async (client) => ({
    user: client.user ?? "",
    password: passwordOf(client),
  }));
  await storePassword(subscriber, user, password);
  const error = await loginError(link, connectionString(publisher, user, major));
  if (error !== null) throw loginFailed(link, error);
  await withSession(publisher, STATE_DATABASE, (client) => dropRole(publisher, client, REPLICATION_ROLE));
  report(
    `warning: replicating as role ${user} instead of ${REPLICATION_ROLE}: ${reason}. Until the migration ends, ` +
      `its password is in ${PASSWORD_FILE} in the data directory of the primary of ${subscriber.name}`,
  );
  return user;
}

async function replicationRoleBlocker(source: Endpoint): Promise<string | null> {
  if (!(await isSuperuser(source))) return "creating that role requires a superuser";
  const status = await withSession(source, STATE_DATABASE, (client) => roleStatus(source, client, REPLICATION_ROLE));
  return status === "foreign" ? "another role has that name" : null;
}

function connectionString({ uri }: Endpoint, user: string, major: number): string {
  const parameters = without(parseConninfo(uri, "lenient"), "passfile", "password");
  const options = joinOptions(parameters.options, walsenderOptions(major));
  // Not `read-write`: a database may be read-only by default.
  return conninfoUri({ ...parameters, user, target_session_attrs: "primary", options, ...USE_PASSWORD_FILE });
}

/**
 * Returns null if the login works. libpq does not try the next host after a rejection, so a node that does not accept
 * clients yet fails a login that would succeed on the primary.
 */
async function loginError(link: Link, uri: string): Promise<string | null> {
  const { publisher, report } = link;
  let error = await attemptLogin(link, uri);
  if (error === null) return null;
  let isReported = false;
  await pollUntil(deadlineAfter(REJECTION_WAIT_MS), RETRY_INTERVAL_MS, async () => {
    const hosts = await rejectingHosts(publisher);
    error = await attemptLogin(link, uri);
    if (error === null || hosts.length === 0) return true;
    if (!isReported) report(`waiting for ${hosts.join(", ")} of ${publisher.name} to accept connections`);
    isReported = true;
    return false;
  });
  return error;
}

/**
 * Connects from the subscriber's server to each database, as the workers will: pg_hba.conf may distinguish hosts and
 * databases.
 */
function attemptLogin({ subscriber, databases }: Link, uri: string): Promise<string | null> {
  return withSession(subscriber, STATE_DATABASE, async (client) => {
    const name = `quorate_move_login_${randomBytes(4).toString("hex")}`;
    // The publication does not exist, which is only a warning.
    await client.query("set log_min_messages = error");
    try {
      for (const database of databases)
        await client.query(`
          begin;
          create subscription ${name} connection ${escapeLiteral(uriWithDatabase(uri, database))} publication ${name}
            with (create_slot = false, enabled = false, slot_name = none, copy_data = false);
          rollback`);
      return null;
    } catch (error) {
      if (!hasCode(error, CONNECTION_FAILURE)) throw error;
      return connectionErrorMessage(error).replaceAll(/\s*\n\s*/g, " ");
    }
  });
}

function loginFailed({ publisher, subscriber }: Link, error: string): MigrationRefused {
  return new MigrationRefused(
    `could not log in to ${publisher.name} from ${subscriber.name}: ${error}`,
    `make the address reachable from the servers of ${subscriber.name}, copy the TLS files that it names to them, and admit role ${REPLICATION_ROLE} in pg_hba.conf`,
    "subscriber_login_failed",
  );
}
