/** docs/reference/cli.md, from the same command tree as the man page. */
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { EXIT, STATUS_EXIT } from "../../src/admin_client/errors.js";
import { allEntries, type CommandEntry, describeAlias, type OptionEntry } from "../../src/cli/output/command_tree.js";
import { capitalized, code, codeBlock, escapeMarkdown, page, paragraph, table } from "./markdown.js";

const EXIT_MEANINGS: Readonly<Record<keyof typeof EXIT, string>> = {
  done: "Success.",
  failed: "The command failed. The message reports what had changed before the failure.",
  unreachable: "No sidecar could be reached.",
  refused: "The request was refused because it is not safe now.",
  positionLost: "`quorate feed` cannot continue without a gap. The consumer must be resynchronized.",
  usage: "Invalid command line.",
  configuration: "Invalid configuration.",
  interrupted: "Interrupted by Ctrl-C.",
  recoveryMustFail: "`quorate fetch-wal` could not read the archive.",
};

const STATUS_MEANINGS: Readonly<Record<keyof typeof STATUS_EXIT, string>> = {
  healthy: "The cluster is healthy.",
  degraded: "The cluster is degraded.",
  noLeader: "The cluster has no leader.",
  unreachable: "No sidecar could be reached.",
};

/** Described once. A command whose option of this name has another meaning keeps its own row. */
const COMMON_FLAGS = ["-c, --config <file>", "-o, --output <format>", "--json"];

/** The entry point assembles the commands, and runs as soon as it is imported. */
export function readCommandTree(): CommandEntry {
  const main = fileURLToPath(new URL("../../src/main.ts", import.meta.url));
  const json = execFileSync(process.execPath, ["--import", "tsx", main, "man", "--tree"], { encoding: "utf8" });
  return JSON.parse(json) as CommandEntry;
}

export function cliPage(root: CommandEntry): string {
  const [, ...commands] = allEntries(root);
  const common = commonOptions(commands);
  return page("Command-line reference", "the command definitions in src", [
    paragraph(`Every command, argument and option of \`quorate\`. \`quorate COMMAND --help\` and \`man quorate\` show the
      same text.`),
    table(
      ["Command", "Description"],
      commands.map(({ path, description }) => [
        `[${code(path)}](#${path.replaceAll(" ", "-")})`,
        escapeMarkdown(capitalized(description)),
      ]),
    ),
    "## Common options",
    "Each command's section names those of these options that it accepts.",
    optionTable(common),
    paragraph(`Commands read the [configuration file](configuration.md) given with \`-c\`, or else the one in
      \`QUORATE_CONFIG\`, or else \`quorate.yaml\` in the working directory, or else \`/etc/quorate/quorate.yaml\`.`),
    "## Exit codes",
    exitTable(EXIT, EXIT_MEANINGS),
    "`quorate status` uses the exit codes of monitoring plugins:",
    exitTable(STATUS_EXIT, STATUS_MEANINGS),
    paragraph(`A command that fails before it has a result prints \`error code: NAME\` on standard error. If the cluster
      refuses a request, \`-o json\` has the cause in \`refusal.code\`. Scripts should match these codes, because the wording
      of messages can change.`),
    ...[root, ...commands].flatMap((entry) => section(entry, common)),
  ]);
}

function exitTable<Name extends string>(
  codes: Readonly<Record<Name, number>>,
  meanings: Readonly<Record<Name, string>>,
) {
  const names = Object.keys(codes) as Name[];
  return table(
    ["Exit code", "Meaning"],
    names.map((name) => [String(codes[name]), meanings[name]]),
  );
}

const isSameOption = (a: OptionEntry, b: OptionEntry) => a.flags === b.flags && a.description === b.description;

/** Returns the most frequent definition of each common option. */
function commonOptions(commands: readonly CommandEntry[]): readonly OptionEntry[] {
  const all = commands.flatMap(({ options }) => options);
  const uses = (option: OptionEntry) => all.filter((other) => isSameOption(option, other)).length;
  return COMMON_FLAGS.map((flags) => {
    const [usual] = all.filter((option) => option.flags === flags).sort((a, b) => uses(b) - uses(a));
    if (usual === undefined) throw new Error(`no command has the common option ${flags}`);
    return usual;
  });
}

function optionTable(options: readonly OptionEntry[]): string {
  return table(
    ["Option", "Description"],
    options.map(({ flags, description }) => [code(flags), escapeMarkdown(capitalized(description))]),
  );
}

function section(entry: CommandEntry, common: readonly OptionEntry[]): readonly string[] {
  const options = entry.options.filter(({ words: spellings }) => !spellings.includes("--help"));
  const shared = common.filter((option) => options.some((own) => isSameOption(own, option)));
  const sharedNames = shared.map(({ words: [name = ""] }) => code(name)).join(", ");
  return [
    `## ${entry.path}`,
    paragraph(escapeMarkdown(capitalized(entry.description.replace(/\.?$/, ".")))),
    codeBlock(entry.usage),
    ...entry.aliases.map((alias) => describeAlias(alias, code)),
    table(
      ["Argument", "Description"],
      entry.arguments.map(({ name, description }) => [code(name), escapeMarkdown(capitalized(description))]),
    ),
    optionTable(options.filter((own) => !shared.some((option) => isSameOption(own, option)))),
    shared.length === 0 ? "" : `[Common options](#common-options): ${sharedNames}.`,
    codeBlock(entry.notes),
  ];
}
