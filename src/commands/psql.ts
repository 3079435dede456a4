import { existsSync } from "node:fs";
import { CONFIG_OPTION_HELP } from "../admin_client/configuration/lookup.js";
import { type ClientOptions, resolveConnectionTarget, superuserUri } from "../admin_client/connection/client_uri.js";
import { localHint, openLocalSession, type PrepareLocalLogin } from "../admin_client/connection/local_session.js";
import { localSuperuserPassword } from "../admin_client/connection/passwords.js";
import { createPsqlRunner, type PsqlRun, type RunPsql } from "../admin_client/connection/psql_process.js";
import { writeLines } from "../admin_client/context.js";
import { CommandFailed, EXIT, type ExitCode } from "../admin_client/errors.js";
import { addClientOptions, type CommonOptions, requireConfig } from "../cli/arguments/options.js";
import type { CliContext, RegisterCommand } from "../cli/context.js";
import type { ClusterConfig } from "../config/cluster_config.js";
import { hintLine } from "../core/failure.js";
import { restoredCopyUri } from "../features/restore/copy_uri.js";
import { inKubernetes } from "../platform/deployment.js";

const EXAMPLES = `
Examples:
  sudo quorate psql                              connect to the primary as the superuser
  sudo quorate psql shop -- -c 'select now()'    pass psql options after --
  sudo quorate psql --node n2                    connect to n2, even if it is a standby
  sudo quorate psql --local shop                 connect to this host's node, even without a leader or quorum
  sudo quorate psql --restored shop              inspect the restored copy on this host, read-only
  quorate psql -U shop_app -d shop               psql prompts for the password, or reads ~/.pgpass

On a cluster host, root and the sidecar's user do not need to enter the superuser password. If the superuser cannot log
in, the command uses --local on the leader's host.
--local is for repairs. It bypasses pg_hba.conf, and prints on stderr which guarantees the session lacks.
The exit code is that of psql (0 success, 1 failure, 2 connection failure, 3 script error). It is also 1 if psql is not
installed or --local cannot log in, and 3 if no sidecar responded.`;

/** The exit code of psql if it could not connect, or lost the connection in a script. */
const CONNECTION_FAILED = 2;

interface PsqlOptions extends CommonOptions, ClientOptions {
  readonly restored?: boolean;
  readonly local?: boolean;
  /** Whether `database` is more than the default. */
  readonly namesDatabase: boolean;
}

export function registerPsql(prepareLocal: PrepareLocalLogin, runPsql?: RunPsql): RegisterCommand {
  return (program, context) => {
    const command = program
      .command("psql")
      .usage("[options] [database] [-- psql options]")
      .description("open psql or run a query on the primary")
      .argument("[words...]", "database name; after --, psql options")
      .addHelpText("after", EXAMPLES);
    command.option("-c, --config <file>", CONFIG_OPTION_HELP);
    command.option(
      "--node <id>",
      "connect to this node, regardless of its role (default: the leader; with --local, the node of this host)",
    );
    command.option("--local", "connect to this host's node as a superuser, even if it rejects clients");
    command.option("--restored", "connect to the copy that quorate restore has prepared on this host");
    addClientOptions(command).action(async (words: readonly string[], given: PsqlOptions) => {
      const options = { ...given, namesDatabase: command.getOptionValueSource("database") !== "default" };
      const run = runPsql ?? createPsqlRunner(context.originalEnv);
      context.exitWith((await openPsql(context, prepareLocal, run, options, words)) as ExitCode);
    });
  };
}

async function openPsql(
  context: CliContext,
  prepareLocal: PrepareLocalLogin,
  runPsql: RunPsql,
  given: PsqlOptions,
  words: readonly string[],
): Promise<number> {
  rejectQueryAsConfig(given.config);
  const { rest, ...named } = parsePsqlArguments(words);
  const [first = "-"] = rest;
  const hasDatabase = !first.startsWith("-");
  const namesDatabase = given.namesDatabase || hasDatabase || named.database !== undefined;
  const options = { ...given, ...named, ...(hasDatabase ? { database: first } : {}), namesDatabase };
  rejectConflictWithLocal(options);
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const { alternative, close, ...login } = await chooseLogin(context, config, prepareLocal, options);
  const code = await runPsql({
    ...login,
    args: hasDatabase ? rest.slice(1) : rest,
    binDirs: config.nodes.flatMap(({ postgres }) => postgres.bin_dir ?? []),
  }).finally(close);
  if (code === CONNECTION_FAILED && alternative !== undefined) writeLines(context.stderr, hintLine(alternative));
  if (code !== null) return code;
  const other = options.local === true ? "" : `, or connect with another client to ${login.uri}`;
  throw new CommandFailed(EXIT.failed, "psql_not_installed", "could not find psql", {
    hint: `install postgresql-client${other}`,
    layout: "open",
  });
}

interface Login extends Pick<PsqlRun, "uri" | "password" | "withheld"> {
  /** The hint if the connection fails. */
  readonly alternative?: string;
  readonly close?: () => Promise<void>;
}

async function chooseLogin(
  context: CliContext,
  config: ClusterConfig,
  prepareLocal: PrepareLocalLogin,
  options: PsqlOptions,
): Promise<Login> {
  const userOptions = context.originalEnv.PGOPTIONS;
  if (options.restored === true)
    return { uri: await restoredCopyUri(context, config, options, userOptions), password: null };
  const localLogin = async (node: string | undefined): Promise<Login> => {
    const database = options.namesDatabase ? options.database : undefined;
    return {
      ...(await openLocalSession(context, config, prepareLocal, { node, database, userOptions })),
      password: null,
    };
  };
  if (options.local === true) return localLogin(options.node);
  const target = await resolveConnectionTarget(context, config, options).catch((error: unknown) => {
    if (!(error instanceof CommandFailed) || options.node !== undefined) throw error;
    throw new CommandFailed(
      error.exitCode,
      error.code,
      `${error.message}\n${hintLine(localHint(context, config, null))}`,
    );
  });
  const alternative = localHint(context, config, target.status, options.node);
  if (options.user !== undefined) return { uri: target.uri, password: null, alternative };
  const leader = target.status?.nodes.find(({ id }) => id === target.status?.leader);
  const isSuperuserDisabled = leader?.troubles?.some(({ code }) => code === "no_fallback_superuser") === true;
  if (isSuperuserDisabled && target.status?.established === true && options.node === undefined) {
    // On another host, psql prints why the superuser is refused, and the hint follows.
    const login = await localLogin(leader?.id).catch((error: unknown) => {
      if (!(error instanceof CommandFailed)) throw error;
    });
    if (login !== undefined) return login;
  }
  const password = await localSuperuserPassword(context, config);
  const hint = password === null ? withPasswordHint(alternative) : alternative;
  return { uri: await superuserUri(target, options, password), password, alternative: hint };
}

function withPasswordHint(hint: string): string {
  if (inKubernetes()) return hint;
  return `on a node, sudo quorate password prints the password of the superuser\n${hintLine(hint)}`;
}

function rejectConflictWithLocal({ local, restored, preferStandby, user }: PsqlOptions): void {
  const other =
    restored === true ? "--restored" : preferStandby ? "--prefer-standby" : user === undefined ? null : "-U";
  if (local !== true || other === null) return;
  throw new CommandFailed(
    EXIT.usage,
    "conflicting_arguments",
    `--local cannot be used together with ${other}: it always connects to this host's node as a superuser`,
    { hint: "omit one of the two options" },
  );
}

/** Detects a query passed with `-c`, as in psql, where quorate expects a configuration file. */
function rejectQueryAsConfig(config: string): void {
  if (!/\s/.test(config) || existsSync(config)) return;
  throw new CommandFailed(EXIT.usage, "file_not_found", `configuration file ${JSON.stringify(config)} does not exist`, {
    hint: "-c specifies the configuration; pass psql options after --, as in quorate psql -- -c '...'",
    layout: "open",
  });
}

/** The psql arguments, with the database and user extracted. The leader's URI would silently override those two. */
export interface PsqlArguments {
  readonly rest: readonly string[];
  readonly database?: string;
  readonly user?: string;
}

/** Flags without a value may precede the option, as in `-Atd shop`. */
const SHORT = /^-([aAbeEHlnqsStwWxXz01]*)([dU])(.*)$/s;
const LONG = /^--(dbname|username)(?:=(.*))?$/s;
/** Options whose value is the next argument, even if that looks like an option. */
const TAKES_VALUE =
  /^(-[aAbeEHlnqsStwWxXz01]*[cfFhLoPpRTv]|--(command|file|field-separator|host|log-file|output|pset|port|record-separator|table-attr|set|variable))$/;

export function parsePsqlArguments(words: readonly string[]): PsqlArguments {
  const rest: string[] = [];
  const extracted: { database?: string; user?: string } = {};
  const remaining = [...words];
  for (let word = remaining.shift(); word !== undefined; word = remaining.shift()) {
    const [, flags = "", letter, attached] = SHORT.exec(word) ?? [];
    const [, name, longValue] = LONG.exec(word) ?? [];
    if (letter === undefined && name === undefined) {
      rest.push(word, ...(TAKES_VALUE.test(word) ? remaining.splice(0, 1) : []));
      continue;
    }
    if (flags !== "") rest.push(`-${flags}`);
    extracted[letter === "d" || name === "dbname" ? "database" : "user"] =
      attached || longValue || remaining.shift() || "";
  }
  return { rest, ...extracted };
}
