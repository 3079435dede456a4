/** Reads from a PostgreSQL server what the Quorate configuration must preserve so that nothing changes for clients. */

import { join } from "node:path";
import type pg from "pg";
import { Failure, isFailure, withHint } from "../../../core/failure.js";
import { commaSeparated, literal, psqlCommand, sql } from "../../../core/sql_hint.js";
import { connectionErrorMessage, hasCode } from "../../../platform/errors.js";
import { decodeUserText, TRAILING_COMMENT } from "../../../platform/user_text.js";
import { findPostmaster, readPostmasterPid } from "../../../postgres/data_directory/postmaster_pid.js";
import { checkSetting, isRaised, rejectionReason } from "../../../postgres/managed_settings.js";
import {
  type Conninfo,
  conninfo,
  INVALID_CONNINFO,
  isConninfo,
  isUri,
  joinOptions,
  serverName,
  splitServers,
} from "../../../postgres/session/conninfo.js";
import { requireResponse } from "../../../postgres/session/deadline.js";
import { destroyClient } from "../../../postgres/session/destroy_client.js";
import { foreignOptions } from "../../../postgres/session/startup_options.js";
import { PASSWORD_MISSING, TLS_FAILED, TLS_REQUIRED } from "../../../postgres/session/user_connection.js";
import { userParameters } from "../../../postgres/session/user_parameters.js";
import { planLocalAccess } from "../decide/plan_local_access.js";
import { LOGIN_REJECTED, PASSWORD_REJECTED, PERMISSION_DENIED } from "./login_blocker.js";
import { connectToFirst, WRONG_SERVER } from "./plan_connection.js";
import { readStoppedServerConfig } from "./plan_stopped.js";
import { PLAN_FACTS, PLAN_SETTINGS, type PlanFactsRow, type PlanSettingRow } from "./sql.js";

export interface AdoptionPlan {
  readonly version: string;
  /** The cluster name used by PostgreSQL or its manager. It may not be valid in a Quorate configuration. */
  readonly cluster: string;
  /** The host that was connected to, or null if the server was inspected locally. */
  readonly host: string | null;
  readonly dataDir: string;
  readonly port: number;
  /** Null if it is unknown. */
  readonly superuser: string | null;
  /** `dynamic` is Patroni's copy of its dynamic configuration, or null if Patroni does not manage the server. */
  readonly patroni: { readonly dynamic: string | null; readonly standbys: PlanFactsRow["named_standbys"] };
  readonly settings: Readonly<Record<string, string>>;
  /** Parameters that cannot be preserved, each with the reason and a hint. */
  readonly left: readonly { readonly name: string; readonly value: string; readonly why: string }[];
  readonly hba: readonly string[];
  readonly ident: readonly string[];
  readonly socketDirs: readonly string[];
  /** The addresses of the server's standbys. */
  readonly standbys: readonly string[];
  readonly notes: readonly string[];
}

/** Parameters that appear elsewhere in the plan, or have no meaning once the sidecar starts PostgreSQL. */
const OMITTED_PARAMETERS: ReadonlySet<string> = new Set([
  ...["data_directory", "config_file", "hba_file", "external_pid_file", "port", "cluster_name"],
  "dynamic_shared_memory_type",
]);
const LOG_PREFIX_REASON =
  "the sidecar sets its own prefix in order to parse the server log; configure log analyzers for that prefix";

/** While archive_mode is off, as after a restore, PostgreSQL shows archive_command as `(disabled)`. */
const NO_ARCHIVE_REASON =
  "WAL archiving is off; to enable it, set archive_command in postgres.settings, using a separate archive";

/** A superuser's sessions may default to a role with fewer privileges. */
const RESET_ROLE = `
  select pg_catalog.set_config('role', 'none', false) from pg_catalog.pg_roles where rolname = session_user and rolsuper`;

const TOO_LOW_REASON = "too low for the followers and the sidecar; the default is sufficient";

/** @param target a data directory, a connection URI, or a connection string such as `host=db1 user=postgres`. */
export async function readAdoptionPlan(target: string, env = process.env): Promise<AdoptionPlan> {
  if (!isConninfo(target) && (await findPostmaster(target)) === null) {
    const { facts, rows, notes } = await readStoppedServerConfig(target);
    const plan = buildAdoptionPlan(facts, rows);
    return { ...plan, notes: [...notes, ...plan.notes] };
  }
  const servers = (await serversOf(target, env)).map((server) => ({
    ...server,
    options: joinOptions(server.options, foreignOptions()),
  }));
  try {
    const { client, server } = await connectToFirst(servers, env);
    const host = server.host ?? server.hostaddr ?? "localhost";
    const plan = await inspect(client).finally(() => destroyClient(client));
    return { ...plan, host: host.startsWith("/") ? null : host };
  } catch (cause) {
    const name = isConninfo(target) ? servers.map((server) => serverName({ port: "5432", ...server })).join() : target;
    throw new Error(
      `could not inspect ${name}: ${describeFailure(cause, isConninfo(target) ? undefined : servers[0])}`,
      { cause },
    );
  }
}

type AccessFile = "hba" | "ident";

async function inspect(client: pg.Client): Promise<AdoptionPlan> {
  await requireResponse(client, client.query(RESET_ROLE));
  const [facts] = (await client.query<Omit<PlanFactsRow, AccessFile> & Record<AccessFile, Buffer>>(PLAN_FACTS)).rows;
  const { rows } = await requireResponse(client, client.query<PlanSettingRow>(PLAN_SETTINGS));
  if (facts === undefined) throw new Error("the query returned no row");
  const text = (file: AccessFile) => decodeUserText(facts[file], { ignored: TRAILING_COMMENT, path: `${file}_file` });
  return buildAdoptionPlan({ ...facts, hba: text("hba"), ident: text("ident") }, rows);
}

export function buildAdoptionPlan(facts: PlanFactsRow, rows: readonly PlanSettingRow[]): AdoptionPlan {
  const left: AdoptionPlan["left"][number][] = [];
  const settings: Record<string, string> = {};
  const hbaFile = rows.find(({ name }) => name === "hba_file")?.value ?? join(facts.data_directory, "pg_hba.conf");
  const { keepsIdentFile, notes: accessNotes, ...access } = planLocalAccess(facts, hbaFile);
  for (const { name, value } of rows) {
    if (OMITTED_PARAMETERS.has(name) || (name === "ident_file" && !keepsIdentFile)) continue;
    if (name === "unix_socket_directories" && access.socketDirs.length > 0) continue;
    const refusal = checkSetting(name.toLowerCase(), value, 0);
    const why =
      name === "log_line_prefix"
        ? LOG_PREFIX_REASON
        : name === "archive_command" && value === "(disabled)"
          ? NO_ARCHIVE_REASON
          : isRaised(name, value)
            ? TOO_LOW_REASON
            : refusal && rejectionReason(refusal);
    if (why === undefined) settings[name.toLowerCase()] = value;
    else left.push({ name, value, why });
  }
  if (facts.logical_slots.length > 0) settings.wal_level = "logical";
  const notes = [
    ...(settings.ident_file === undefined
      ? []
      : [`Copy ${settings.ident_file} to the same path on every host. It contains the user name maps.`]),
    ...(facts.in_recovery
      ? ["This server is a standby. Run the command against its primary, whose settings apply."]
      : []),
    ...accessNotes,
    ...slotsNote(facts.standby_slots),
    ...facts.idle_slots.map(
      (slot) =>
        `Replication slot ${slot} is inactive and will continue to retain WAL. If it is no longer needed, run after ` +
        `the adoption: ${dropCommand([slot])}`,
    ),
  ];
  const { version, data_directory: dataDir, port, standbys, superuser = null } = facts;
  const cluster = rows.find(({ name }) => name === "cluster_name")?.value ?? "";
  const patroni = { dynamic: facts.patroni_dynamic, standbys: facts.named_standbys };
  return {
    version,
    cluster,
    patroni,
    host: null,
    dataDir,
    port,
    superuser,
    settings,
    left,
    standbys,
    notes,
    ...access,
  };
}

/**
 * The sidecar creates its own slot for each follower. The old slot is indistinguishable from a backup tool's, so it is
 * not dropped automatically.
 */
function slotsNote(slots: readonly string[]): readonly string[] {
  if (slots.length === 0) return [];
  return [
    `The existing slots of the standbys will continue to retain WAL. After the adoption, run: ${dropCommand(slots)}`,
  ];
}

function dropCommand(slots: readonly string[]): string {
  const drops = slots.map((slot) => sql`pg_catalog.pg_drop_replication_slot(${literal(slot)})`);
  return psqlCommand({}, sql`SELECT ${commaSeparated(drops)}`);
}

/** @param socket the server, if the user specified its data directory. */
function describeFailure(cause: unknown, socket?: Conninfo): string {
  const message = connectionErrorMessage(cause);
  const causes = cause instanceof AggregateError ? cause.errors : [cause];
  const any = (...codes: readonly string[]) => causes.some((each) => hasCode(each, ...codes));
  if (socket !== undefined && any(PASSWORD_MISSING, PASSWORD_REJECTED, LOGIN_REJECTED, PERMISSION_DENIED)) {
    const passfile = any(PASSWORD_MISSING, PASSWORD_REJECTED) ? { passfile: "FILE" } : {};
    const login = conninfo({ host: socket.host ?? "", port: socket.port ?? "", user: "SUPERUSER", ...passfile });
    return withHint(
      message,
      `with a data directory, this command logs in as role ${socket.user}. To name the superuser or its password ` +
        `file, run it as the PostgreSQL OS user with a connection string: "${login}"`,
      "open",
    );
  }
  if (any(PERMISSION_DENIED)) return withHint(message, "connect as a superuser (user=NAME)");
  if (any(PASSWORD_REJECTED)) return withHint(message, "check the user and the password");
  if (any(PASSWORD_MISSING))
    return withHint(
      message,
      "specify a password file (passfile=FILE, mode 600), or run this command as the PostgreSQL OS user (sudo -u " +
        "postgres) and specify the data directory",
    );
  if (causes.some((each) => isFailure(each, "SCRAM_REQUIRED") || isFailure(each, INVALID_CONNINFO))) return message;
  if (any(TLS_FAILED, TLS_REQUIRED)) return withHint(message, "check the host, sslmode and sslrootcert");
  if (any(WRONG_SERVER)) return withHint(message, "check the hosts and target_session_attrs");
  if (any("ECONNREFUSED", "ENOENT"))
    return withHint(message, "check the host and port, and that PostgreSQL is running");
  if (socket !== undefined) return withHint(message, "check the server's log");
  return withHint(message, "run this command as the PostgreSQL OS user (sudo -u postgres), or connect as a superuser");
}

async function serversOf(target: string, env: NodeJS.ProcessEnv): Promise<readonly Conninfo[]> {
  const superuser = { user: "postgres", dbname: "postgres" };
  // Only the keyword/value form has these defaults.
  if (isConninfo(target)) return splitServers({ ...(isUri(target) ? {} : superuser), ...userParameters(target, env) });
  const running = await readPostmasterPid(target);
  if (running?.socketDir == null || running.port === null)
    throw new Failure("PLAN_FAILED", `the server running in ${target} has no Unix socket`, {
      hint: "specify a connection string instead",
    });
  return [{ host: running.socketDir, port: String(running.port), ...superuser }];
}
