/** Registers the commands for cluster-wide settings. Their actions are loaded lazily, for `config check`'s sake. */

import { type Command, InvalidArgumentError, Option } from "commander";
import { addCommonOptions } from "../../cli/arguments/options.js";
import { collect, parseDurationOption } from "../../cli/arguments/values.js";
import type { CliContext } from "../../cli/context.js";

const actions = () => import("./command/actions.js");

const EXIT_CODES = `

Exit codes: 0 applied on every reachable data node, or no changes; 1 outcome unknown, not applied everywhere, or the
restart failed; 3 no sidecar responded; 4 refused for now (no leader, a concurrent or unconfirmed
change); 64 usage error; 78 invalid settings; 130 interrupted. A script may retry after 1, 3 and 4.`;

const SET_HELP = `
Examples:
  quorate config set work_mem=64MB log_lock_waits=on
  quorate config set shared_buffers=8GB --restart      also perform the rolling restart
  quorate config set --unset work_mem --yes            return to the default, without a prompt

PostgreSQL validates the change on every reachable data node, and one refusal rejects it. A node that is down applies
it when it returns. The first change stores the settings that the nodes have loaded from their files as version 1.`;

const EDIT_HELP = `
Examples:
  quorate config edit
  quorate config edit --confirm-within 2m              roll back unless quorate config confirm follows in time

Runs VISUAL, EDITOR or vi. If the change is not stored, the edited file is kept. A concurrent change of other settings
is merged, and one of the same setting is a conflict.`;

const APPLY_HELP = `
Examples:
  quorate config apply settings.yaml --dry-run         validate the file, and show the changes
  quorate config apply /etc/quorate/quorate.yaml --yes

The file replaces all cluster-wide settings. It has the keys that quorate config show prints, or is a configuration
file, whose top-level postgres.settings, postgres.hba and postgres.ident are used.`;

const TUNE_HELP = `
Examples:
  quorate config tune --dry-run                        show the proposal
  quorate config tune --restart

Sizes memory and parallel workers for the smallest node that may lead, and max_wal_size for the smallest disk. Keeps the
values that you have set. If Ansible or Helm manages the settings, prints the lines to paste and changes nothing.`;

const ROLLBACK_HELP = `
Examples:
  quorate config rollback                              undo the last change
  quorate config rollback 3 --restart

Stores the earlier settings as a new version.`;

const CONFIRM_HELP = `
Examples:
  quorate config confirm
  quorate config confirm 5 --restart                   confirm version 5, then perform the rolling restart

Refuses if the version has already been rolled back.`;

const SHOW_HELP = `
Examples:
  quorate config show > settings.yaml                  valid input for quorate config apply
  quorate config show 3 --json

Before the first change, prints the settings that the nodes have loaded from their files.`;

const HISTORY_HELP = `
Examples:
  quorate config history --limit 5`;

const NODE_HELP = "node whose certificate to use; the leader handles the request";
const DEFAULT_DEADLINE_MS = 60_000;
const DEFAULT_HISTORY_LIMIT = 20;
/** A shorter time could expire before the nodes have applied the change. */
const CONFIRM_WITHIN_MS = { min: 5_000, max: 24 * 3_600_000 };

const integerFrom = (min: number) => (text: string) => {
  if (!/^\d{1,9}$/.test(text) || Number(text) < min) throw new InvalidArgumentError(`Expected an integer from ${min}.`);
  return Number(text);
};

function parseConfirmWithin(text: string): number {
  const ms = parseDurationOption(text);
  if (ms < CONFIRM_WITHIN_MS.min || ms > CONFIRM_WITHIN_MS.max) throw new InvalidArgumentError("Expected 5s to 24h.");
  return ms;
}

function addWaitOptions(command: Command, help: string): Command {
  const deadline = new Option(
    "--deadline <duration>",
    "time to wait for a leader, for the nodes, and for each restart",
  );
  command
    .option("--restart", "then restart the nodes with a pending restart, one at a time")
    .addOption(deadline.argParser(parseDurationOption).default(DEFAULT_DEADLINE_MS, "60s"))
    .addHelpText("after", `${help}${EXIT_CODES}`);
  return addCommonOptions(command, NODE_HELP);
}

function addChangeOptions(command: Command, help: string): Command {
  command
    .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
    .option("--dry-run", "validate and show the change, but do not store it")
    .option(
      "--confirm-within <duration>",
      "roll back unless quorate config confirm follows in time",
      parseConfirmWithin,
    )
    .option("--if-version <version>", "refuse unless this is the current settings version", integerFrom(0))
    .option("--reason <text>", "reason to record in the history");
  return addWaitOptions(command, help);
}

export function addSettingsCommands(config: Command, context: CliContext): void {
  const subcommand = (usage: string, description: string) => config.command(usage).description(description);
  const show = subcommand("show", "print the cluster-wide PostgreSQL settings")
    .argument("[version]", "settings version (default: the current one)", integerFrom(1))
    .addHelpText("after", SHOW_HELP);
  addCommonOptions(show, NODE_HELP).action(async (version, options) =>
    (await actions()).show(context, version ?? null, options),
  );
  const set = subcommand("set", "change PostgreSQL parameters on all nodes")
    .argument("[name=value...]", "parameters to set")
    .option("--unset <name>", "remove a parameter; can be repeated", collect);
  addChangeOptions(set, SET_HELP).action(async (assignments, options) =>
    (await actions()).set(context, assignments, options),
  );
  addChangeOptions(subcommand("edit", "edit the parameters, hba and ident rules of all nodes"), EDIT_HELP).action(
    async (options) => (await actions()).edit(context, options),
  );
  const apply = subcommand("apply", "replace the cluster-wide settings with those of a file").argument(
    "<file>",
    "YAML file, or - for standard input",
  );
  addChangeOptions(apply, APPLY_HELP).action(async (file, options) => (await actions()).apply(context, file, options));
  addChangeOptions(subcommand("tune", "size PostgreSQL's parameters for the nodes' memory and CPUs"), TUNE_HELP).action(
    async (options) => (await actions()).tune(context, options),
  );
  const history = subcommand("history", "list the versions of the cluster-wide settings, with their changes")
    .option("--limit <count>", "maximum number of versions", integerFrom(1), DEFAULT_HISTORY_LIMIT)
    .addHelpText("after", HISTORY_HELP);
  addCommonOptions(history, NODE_HELP).action(async (options) => (await actions()).history(context, options));
  const rollback = subcommand("rollback", "restore an earlier version of the cluster-wide settings").argument(
    "[version]",
    "settings version (default: the previous one)",
    integerFrom(1),
  );
  addChangeOptions(rollback, ROLLBACK_HELP).action(async (version, options) =>
    (await actions()).rollback(context, version ?? null, options),
  );
  const confirm = subcommand("confirm", "keep a change that was made with --confirm-within").argument(
    "[version]",
    "settings version (default: the unconfirmed one)",
    integerFrom(1),
  );
  addWaitOptions(confirm, CONFIRM_HELP).action(async (version, options) =>
    (await actions()).confirm(context, version ?? null, options),
  );
}
