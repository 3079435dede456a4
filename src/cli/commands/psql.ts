import { existsSync } from "node:fs";
import type { Command } from "commander";
import { WHICH_CONFIG } from "../../admin/configuration/lookup.js";
import { type ClientOptions, placeFor, superuserUri } from "../../admin/connection/client_uri.js";
import { passwordHere } from "../../admin/connection/passwords.js";
import type { RunPsql } from "../../admin/connection/psql_process.js";
import { CommandFailed, EXIT, type ExitCode } from "../../admin/errors.js";
import { addClientOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext, RegisterCommand } from "../context.js";

const EXAMPLES = `
Examples:
  sudo quorate psql                              the leader, as the superuser
  sudo quorate psql shop -- -c 'select now()'    options of psql come after --
  sudo quorate psql --node n2                    this very node, also a follower
  quorate psql -U shop_app -d shop               psql asks for the password, or takes it from ~/.pgpass

On a host of the cluster, root and the sidecar's user need no password of the superuser.
The exit code is that of psql (0 done, 1 failed, 2 no connection, 3 an error in a script); also 1 if psql is not
installed, and 3 if no sidecar answered.`;

interface PsqlOptions extends CommonOptions, ClientOptions {}

export function registerPsql(runPsql: RunPsql): RegisterCommand {
  return (program, context) => {
    const command = program
      .command("psql")
      .usage("[options] [database] [-- options of psql]")
      .description("open psql on the leader")
      .argument("[words...]", "the database; after --, options of psql")
      .addHelpText("after", EXAMPLES);
    command.option("-c, --config <file>", WHICH_CONFIG);
    command.option("--node <id>", "connect to this node, whatever it is (default: the leader)");
    addClientOptions(command).action(async (words: readonly string[], _: unknown, self: Command) => {
      const code = await openPsql(context, runPsql, self.opts<PsqlOptions>(), words);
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
  refuseQuery(given.config);
  const { rest, ...named } = psqlWords(words);
  const [first = "-"] = rest;
  const isNamed = !first.startsWith("-");
  const options = { ...given, ...named, ...(isNamed ? { database: first } : {}) };
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  const place = await placeFor(context, config, options);
  const password = options.user === undefined ? await passwordHere(context, config) : null;
  const uri = options.user === undefined ? await superuserUri(place, options, password) : place.uri;
  const code = await runPsql({
    args: isNamed ? rest.slice(1) : rest,
    uri,
    password,
    binDirs: config.nodes.flatMap(({ postgres }) => postgres.bin_dir ?? []),
  });
  if (code !== null) return code;
  throw new CommandFailed(
    EXIT.failed,
    "psql_not_installed",
    `psql is not installed here; install postgresql-client, or use ${uri}`,
  );
}

/** With psql, `-c` is a query. */
function refuseQuery(config: string): void {
  if (!/\s/.test(config) || existsSync(config)) return;
  throw new CommandFailed(
    EXIT.usage,
    "file_not_found",
    `-c names the configuration, and there is no file ${JSON.stringify(config)}; options of psql come after --: quorate psql -- -c '...'`,
  );
}

/** The words for psql, without those that name a database or a role. The address of the leader would win over these, and psql says nothing. */
export interface PsqlWords {
  readonly rest: readonly string[];
  readonly database?: string;
  readonly user?: string;
}

/** Flags that take no value may stand before, as in `-Atd shop`. */
const SHORT = /^-([aAbeEHlnqsStwWxXz01]*)([dU])(.*)$/s;
const LONG = /^--(dbname|username)(?:=(.*))?$/s;
/** The next word is its value, whatever that looks like. */
const TAKES_VALUE =
  /^(-[aAbeEHlnqsStwWxXz01]*[cfFhLoPpRTv]|--(command|file|field-separator|host|log-file|output|pset|port|record-separator|table-attr|set|variable))$/;

export function psqlWords(words: readonly string[]): PsqlWords {
  const rest: string[] = [];
  const found: { database?: string; user?: string } = {};
  const left = [...words];
  for (let word = left.shift(); word !== undefined; word = left.shift()) {
    const [, flags = "", letter, attached] = SHORT.exec(word) ?? [];
    const [, name, said] = LONG.exec(word) ?? [];
    if (letter === undefined && name === undefined) {
      rest.push(word, ...(TAKES_VALUE.test(word) ? left.splice(0, 1) : []));
      continue;
    }
    if (flags !== "") rest.push(`-${flags}`);
    found[letter === "d" || name === "dbname" ? "database" : "user"] = attached || said || left.shift() || "";
  }
  return { rest, ...found };
}
