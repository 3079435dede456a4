/** What a running Postgres says against its adoption. */

import type { Objection } from "../../core/messages/unadopted.js";
import { UNLOGGED } from "../../core/messages/unadopted.js";
import type { PostmasterPid } from "../data_directory/postmaster_pid.js";
import { refuseSetting } from "../managed_settings.js";
import { loginPaths, usesPassword } from "../roles/login_check.js";
import { archiveCommandOf } from "../server/archiving.js";
import { oneRow } from "../session/runner.js";
import type { Session } from "../session/session.js";
import type { AdoptionFactsRow } from "../sql/adoption.js";
import { FILED_SETTINGS, OF_SESSIONS } from "../sql/adoption.js";
import { DEFAULT_RULES, type QueryValue, readLogins } from "../sql/authentication.js";
import { DATABASES, type DatabaseRow, UNLOGGED_TABLES, type UnloggedTablesRow } from "../sql/databases.js";
import { mayHaveSome } from "../watch/unlogged_look.js";
import { oldManager } from "./old_manager.js";
import type { AdoptionOptions } from "./session.js";
import { openForeign } from "./session.js";
import { supervisorOf } from "./supervisor.js";

const FOLLOWERS_ROLE = "quorate_replication";

/** What has to come first: without it Patroni stops Postgres when it ends, and `repmgrd` promotes a standby. */
export function pauseOf(manager: string): string {
  if (manager.startsWith("Patroni")) return "patronictl pause --wait; then ";
  return manager.startsWith("repmgr") ? "sudo -u postgres repmgr service pause; then " : "";
}

export async function objectionsOfRunning(
  options: AdoptionOptions,
  session: Session,
  facts: AdoptionFactsRow,
  postmaster: PostmasterPid,
): Promise<readonly Objection[]> {
  const { start, replicationPassword } = options;
  const found: Objection[] = [];
  const against = (code: string, reason: string, nextStep: string) => found.push({ code, reason, nextStep });
  if (facts.manager !== null)
    against(
      "old_manager",
      `${facts.manager} still manages it, and would start it again`,
      `${pauseOf(facts.manager)}end ${facts.manager} on every host; docs/installation/other-ha-tools.md has the steps`,
    );
  const supervisor = supervisorOf(postmaster.pid);
  if (supervisor !== null)
    against(
      "old_manager",
      `${supervisor.command} (process ${supervisor.pid}) has started it, and may start it again once it is stopped`,
      "end that program for good; if Postgres ends with it, start that again with pg_ctl start",
    );
  const manager = await oldManager(postmaster.pid, facts.config_file);
  if (manager !== null) against("old_manager", `${manager.name} would start it again ${manager.when}`, manager.end);
  const lost = await settingsLost(session, start.userSettings ?? {});
  if (lost.length > 0)
    against(
      "settings",
      `its settings ${lost.join(", ")} stand in files outside its data directory, and would be lost`,
      "write them into postgres.settings; quorate adopt --plan does that",
    );
  // All that follows is copied from the primary, or concerns it alone.
  if (facts.in_recovery) return found;
  if (facts.backs_up) against("backup", "a backup of it runs", "wait until it is done");
  if (facts.has_rules)
    against(
      "has_rules",
      "it has the schema quorate of an earlier cluster",
      "if that cluster is no more: drop schema quorate cascade, then ask again",
    );
  if (facts.has_role && replicationPassword === null && start.hba.replicationUser !== FOLLOWERS_ROLE)
    against(
      "role_taken",
      `role ${start.hba.replicationUser} exists, and would get another password`,
      "write its password into postgres.replication.password_file, or name another role there",
    );
  if (facts.archives !== "" && archiveCommandOf(start.userSettings) === null)
    against(
      "archiving",
      "it archives its log, and would stop that",
      "write its archive_command into postgres.settings",
    );
  const logins = (start.hba.userLines ?? []).length === 0 ? await methodsLost(session) : [];
  if (logins.length > 0)
    against(
      "hba",
      `its clients log in by ${logins.join(", ")}, which the default line of postgres.hba does not take`,
      "write the lines of its pg_hba.conf into postgres.hba; quorate adopt --plan does that",
    );
  const unlogged = await unloggedTables(options, session, postmaster);
  if (unlogged > 0)
    against(
      UNLOGGED,
      `${unlogged} unlogged ${unlogged === 1 ? "table" : "tables"} will be empty: Postgres empties them when it starts as a standby`,
      "copy what you need of them, then ask again with --empty-unlogged",
    );
  return found;
}

/** The ways in which roles log in over TCP today, and that the default rules do not accept. */
async function methodsLost(session: Session): Promise<readonly string[]> {
  const query: QueryValue = async (sql, values) =>
    Object.values((await session.query<Record<string, string>>(sql, values))[0] ?? {})[0] ?? null;
  const databases = (await session.query<DatabaseRow>(DATABASES)).map(({ name }) => name);
  const lost = (await readLogins(query, databases, DEFAULT_RULES))
    .flatMap((login) => loginPaths(login, login.password))
    .filter(({ from, outcome }) => from !== "socket" && outcome !== "accepted");
  return [...new Set(lost.map(({ method }) => (usesPassword(method) ? "md5 passwords" : method)))];
}

/**
 * Settings in force from files that a start by the sidecar does not read: it knows only those of the data directory. Where this
 * session has a value of its own, it takes the others for a moment: so `iso, mdy` and `ISO, MDY` are the same.
 */
const SETTINGS_ELSEWHERE = `
  with ${FILED_SETTINGS}
  select s.name from pg_settings s join filed f on f.name = lower(s.name)
   where not starts_with(f.sourcefile, current_setting('data_directory') || '/')
     and case when s.source = 'configuration file' then s.setting is distinct from s.boot_val
              when s.source in ${OF_SESSIONS}
              then set_config(s.name, f.setting, true) is distinct from set_config(s.name, s.boot_val, true)
              else false end
   order by s.name`;

/** Of the settings that another start would not have, those that a configuration of Quorate could carry. */
async function settingsLost(session: Session, carried: Readonly<Record<string, string>>): Promise<readonly string[]> {
  const names = new Set(Object.keys(carried).map((name) => name.toLowerCase()));
  const rows = await session.query<{ name: string }>(SETTINGS_ELSEWHERE);
  return rows.map(({ name }) => name).filter((name) => !names.has(name.toLowerCase()) && mayBeCarried(name));
}

/** Its own start decides these, and the rest of them tell of files that do not exist then. */
const OF_THE_OLD_START = new Set([
  "listen_addresses",
  "unix_socket_directories",
  "ident_file",
  "cluster_name",
  "log_line_prefix",
  // An archive that is in use has an objection of its own.
  "archive_command",
]);

function mayBeCarried(name: string): boolean {
  return !OF_THE_OLD_START.has(name) && refuseSetting(name.toLowerCase(), "on", 0) === undefined;
}

async function unloggedTables(options: AdoptionOptions, session: Session, postmaster: PostmasterPid): Promise<number> {
  let tables = 0;
  for (const { oid, name } of await session.query<DatabaseRow>(DATABASES)) {
    if (!(await mayHaveSome(options.start.dataDir, oid))) continue;
    const there = await openForeign(options, postmaster, name);
    try {
      tables += (await oneRow<UnloggedTablesRow>(there, UNLOGGED_TABLES)).tables;
    } finally {
      await there.close();
    }
  }
  return tables;
}
