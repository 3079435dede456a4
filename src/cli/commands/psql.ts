import { existsSync } from "node:fs";
import { CONFIG_OPTION_HELP } from "../../admin/configuration/lookup.js";
import { type ClientOptions, resolveConnectionTarget, superuserUri } from "../../admin/connection/client_uri.js";
import { localSuperuserPassword } from "../../admin/connection/passwords.js";
import { createPsqlRunner, type RunPsql } from "../../admin/connection/psql_process.js";
import { CommandFailed, EXIT, type ExitCode } from "../../admin/errors.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { restoredCopyUri } from "../../features/restore/copy_uri.js";
import { addClientOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext, RegisterCommand } from "../context.js";

const EXAMPLES = `
Examples:
  sudo quorate psql                              connect to the primary as the superuser
  sudo quorate psql shop -- -c 'select now()'    pass psql options after --
  sudo quorate psql --node n2                    connect to n2, even if it is a standby
  sudo quorate psql --restored shop              inspect the restored copy on this host, read-only
  quorate psql -U shop_app -d shop               psql prompts for the password, or reads ~/.pgpass

On a cluster host, root and the sidecar's user do not need to enter the superuser password.
The exit code is that of psql (0 success, 1 failure, 2 connection failure, 3 script error). It is also 1 if psql is not
installed, and 3 if no sidecar responded.`;

interface PsqlOptions extends CommonOptions, ClientOptions {
  readonly restored?: boolean;
}

export function registerPsql(runPsql?: RunPsql): RegisterCommand {
  return (program, context) => {
    const command = program
      .command("psql")
      .usage("[options] [database] [-- psql options]")
      .description("open psql or run a query on the primary")
      .argument("[words...]", "database name; after --, psql options")
      .addHelpText("after", EXAMPLES);
    command.option("-c, --config <file>", CONFIG_OPTION_HELP);
    command.option("--node <id>", "connect to this node, regardless of its role (default: the leader)");
    command.option("--restored", "connect to the copy that quorate restore has prepared on this host");
    addClientOptions(command).action(async (words: readonly string[], options: PsqlOptions) => {
      const code = await openPsql(context, runPsql ?? createPsqlRunner(context.originalEnv), options, words);
      context.exitWith(code as ExitCode);
    });
  };
}

async function openPsql(
  context: CliContext,
  runPsql: RunPsql,
  given: PsqlOptions,
  words: readonly string[],
): Promise<number> {
  rejectQueryAsConfig(given.config);
  const { rest, ...named } = parsePsqlArguments(words);
  const [first = "-"] = rest;
  const hasDatabase = !first.startsWith("-");
  const options = { ...given, ...named, ...(hasDatabase ? { database: first } : {}) };
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const { uri, password } = await chooseLogin(context, config, options);
  const code = await runPsql({
    args: hasDatabase ? rest.slice(1) : rest,
    uri,
    password,
    binDirs: config.nodes.flatMap(({ postgres }) => postgres.bin_dir ?? []),
  });
  if (code !== null) return code;
  throw new CommandFailed(
    EXIT.failed,
    "psql_not_installed",
    `could not find psql. Hint: install postgresql-client, or connect with another client to ${uri}`,
  );
}

async function chooseLogin(context: CliContext, config: ClusterConfig, options: PsqlOptions) {
  if (options.restored === true) return { uri: await restoredCopyUri(context, config, options), password: null };
  const target = await resolveConnectionTarget(context, config, options);
  if (options.user !== undefined) return { uri: target.uri, password: null };
  const password = await localSuperuserPassword(context, config);
  return { uri: await superuserUri(target, options, password), password };
}

/** Detects a query passed with `-c`, as in psql, where quorate expects a configuration file. */
function rejectQueryAsConfig(config: string): void {
  if (!/\s/.test(config) || existsSync(config)) return;
  throw new CommandFailed(
    EXIT.usage,
    "file_not_found",
    `configuration file ${JSON.stringify(config)} does not exist. Hint: -c specifies the configuration; pass ` +
      "psql options after --, as in quorate psql -- -c '...'",
  );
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
