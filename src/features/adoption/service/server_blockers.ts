/** Finds adoption blockers by querying a running server. */

import type { AdoptionBlocker } from "../../../core/messages/unmanaged.js";
import { UNLOGGED } from "../../../core/messages/unmanaged.js";
import { runOnServer, sql } from "../../../core/sql_hint.js";
import type { PostmasterPid } from "../../../postgres/data_directory/postmaster_pid.js";
import { checkSetting } from "../../../postgres/managed_settings.js";
import { mayHaveUnloggedTables } from "../../../postgres/monitoring/unlogged_table_monitor.js";
import { REFUSES_ARCHIVED_FILES, refusesArchivedFiles, repeatableHint } from "../../../postgres/repeatable_archive.js";
import { archiveCommandOf } from "../../../postgres/server/archiving.js";
import { oneRow, type SqlRunner } from "../../../postgres/session/runner.js";
import {
  DATABASES,
  type DatabaseRow,
  UNLOGGED_TABLES,
  type UnloggedTablesRow,
} from "../../../postgres/sql/databases.js";
import { findPreviousManager } from "./previous_manager.js";
import type { AdoptionOptions } from "./session.js";
import { openUnmanagedSession } from "./session.js";
import type { AdoptionFactsRow } from "./sql.js";
import { FILE_SETTINGS_CTE, SESSION_SOURCES } from "./sql.js";
import { findSupervisor } from "./supervisor.js";

const DROP_OLD_SCHEMA = runOnServer("the server to adopt", "postgres", sql`DROP SCHEMA quorate CASCADE`);
export const OLD_SCHEMA_HINT =
  "to continue that cluster, see docs/operations/disaster-recovery.md. To create a new one, and only if the old one no " +
  `longer exists: with PostgreSQL running, ${DROP_OLD_SCHEMA}`;

const DEFAULT_REPLICATION_ROLE = "quorate_replication";

/**
 * The step that must precede stopping the manager. Without it, Patroni stops PostgreSQL on exit, and `repmgrd` promotes
 * a standby.
 */
export function pauseStepFor(manager: string): string {
  if (manager.startsWith("Patroni")) return "patronictl pause --wait; then ";
  return manager.startsWith("repmgr") ? "sudo -u postgres repmgr service pause; then " : "";
}

export async function findServerBlockers(
  options: AdoptionOptions,
  session: SqlRunner,
  facts: AdoptionFactsRow,
  postmaster: PostmasterPid,
): Promise<readonly AdoptionBlocker[]> {
  const blockers: AdoptionBlocker[] = [];
  const addBlocker = (code: string, reason: string, nextStep: string) => blockers.push({ code, reason, nextStep });
  if (facts.manager !== null)
    addBlocker(
      "old_manager",
      `${facts.manager} still manages the server and would restart it`,
      `${pauseStepFor(facts.manager)}stop ${facts.manager} on every host; see docs/installation/converting.md#migrating-from-patroni-repmgr-or-pg_auto_failover`,
    );
  const supervisor = await findSupervisor(postmaster.pid);
  if (supervisor !== null)
    addBlocker(
      "old_manager",
      `${supervisor.command} (PID ${supervisor.pid}) started the server and may restart it after it is stopped`,
      "stop that process permanently; if PostgreSQL stops with it, run pg_ctl start",
    );
  const manager = await findPreviousManager(postmaster.pid, facts.config_file);
  if (manager !== null)
    addBlocker("old_manager", `${manager.name} would restart the server ${manager.when}`, manager.disableHint);
  const countUnlogged = () => countUnloggedTables(options, session, postmaster);
  return [...blockers, ...(await findContentBlockers(options, session, facts, countUnlogged))];
}

/** The blockers in the server's configuration and data, which also apply to a server on another host. */
export async function findContentBlockers(
  { start, replicationPassword }: AdoptionOptions,
  session: SqlRunner,
  facts: AdoptionFactsRow,
  countUnlogged: () => Promise<number>,
): Promise<readonly AdoptionBlocker[]> {
  const blockers: AdoptionBlocker[] = [];
  const addBlocker = (code: string, reason: string, nextStep: string) => blockers.push({ code, reason, nextStep });
  const lost = await findLostSettings(session, start.userSettings ?? {});
  if (lost.length > 0)
    addBlocker(
      "settings",
      `parameters set in files outside the data directory would be lost: ${lost.join(", ")}`,
      "add them to postgres.settings; quorate adopt --plan generates the entries",
    );
  // The remaining checks concern only the primary, or data that is replicated from it.
  if (facts.in_recovery) return blockers;
  if (facts.backs_up) addBlocker("backup", "a backup of the server is in progress", "wait for the backup to finish");
  if (facts.has_rules)
    addBlocker("has_rules", "the server contains schema quorate from an earlier cluster", OLD_SCHEMA_HINT);
  if (facts.has_role && replicationPassword === null && start.hba.replicationUser !== DEFAULT_REPLICATION_ROLE)
    addBlocker(
      "role_taken",
      `role ${start.hba.replicationUser} already exists, and its password would be changed`,
      "store the role's password in postgres.replication.password_file, or configure a different replication role",
    );
  const command = archiveCommandOf(start.userSettings);
  if (command !== null && refusesArchivedFiles(command))
    addBlocker("archive_command_refuses", `archive_command: ${REFUSES_ARCHIVED_FILES}`, repeatableHint(command));
  if (facts.archives !== "" && command === null)
    addBlocker(
      "archiving",
      "the server archives WAL, and archiving would stop",
      "add the server's archive_command to postgres.settings",
    );
  const unlogged = await countUnlogged();
  if (unlogged > 0)
    addBlocker(
      UNLOGGED,
      `${unlogged} unlogged ${unlogged === 1 ? "table" : "tables"} would be emptied if another server ` +
        "becomes the primary",
      "save any unlogged data that you need, then try again with --empty-unlogged",
    );
  return blockers;
}

/**
 * Finds parameters whose effective value comes from a file outside the data directory, which the sidecar would not
 * read. If this session overrides a parameter, the file's value and the default are applied briefly to normalize them,
 * so that `iso, mdy` equals `ISO, MDY`.
 */
const EXTERNAL_SETTINGS = `
  with ${FILE_SETTINGS_CTE}
  select s.name from pg_settings s join filed f on f.name = lower(s.name)
   where not starts_with(f.sourcefile, current_setting('data_directory') || '/')
     and case when s.source = 'configuration file' then s.setting is distinct from s.boot_val
              when s.source in ${SESSION_SOURCES}
              then set_config(s.name, f.setting, true) is distinct from set_config(s.name, s.boot_val, true)
              else false end
   order by s.name`;

/** Returns the parameters that would be lost at the next start and that `postgres.settings` could preserve. */
async function findLostSettings(
  session: SqlRunner,
  configured: Readonly<Record<string, string>>,
): Promise<readonly string[]> {
  const names = new Set(Object.keys(configured).map((name) => name.toLowerCase()));
  const rows = await session.query<{ name: string }>(EXTERNAL_SETTINGS);
  return rows.map(({ name }) => name).filter((name) => !names.has(name.toLowerCase()) && isConfigurable(name));
}

/** Parameters that the sidecar sets itself, or that refer to files that it does not use. */
const IGNORED_PARAMETERS = new Set([
  "listen_addresses",
  "unix_socket_directories",
  "ident_file",
  "cluster_name",
  "log_line_prefix",
  // Without these, the log goes to the sidecar's file.
  "logging_collector",
  "log_destination",
  // Active archiving has a separate blocker.
  "archive_command",
]);

function isConfigurable(name: string): boolean {
  return !IGNORED_PARAMETERS.has(name) && checkSetting(name.toLowerCase(), "on", 0) === undefined;
}

async function countUnloggedTables(
  options: AdoptionOptions,
  session: SqlRunner,
  postmaster: PostmasterPid,
): Promise<number> {
  let tables = 0;
  for (const { oid, name } of await session.query<DatabaseRow>(DATABASES)) {
    if (!(await mayHaveUnloggedTables(options.start.dataDir, oid))) continue;
    const databaseSession = await openUnmanagedSession(options, postmaster, name);
    try {
      tables += (await oneRow<UnloggedTablesRow>(databaseSession, UNLOGGED_TABLES)).tables;
    } finally {
      await databaseSession.close();
    }
  }
  return tables;
}
