/** docs/reference/cli.md, from the same command tree as the man page. */
import { execFileSync } from "node:child_process";
import { fileURLToPath } from "node:url";
import { EXIT, STATUS_EXIT } from "../../src/admin_client/errors.js";
import { allEntries, type CommandEntry, describeAlias } from "../../src/cli/output/command_tree.js";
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

/** The entry point assembles the commands, and runs as soon as it is imported. */
export function readCommandTree(): CommandEntry {
  const main = fileURLToPath(new URL("../../src/main.ts", import.meta.url));
  const json = execFileSync(process.execPath, ["--import", "tsx", main, "man", "--tree"], { encoding: "utf8" });
  return JSON.parse(json) as CommandEntry;
}

export function cliPage(root: CommandEntry): string {
  const [, ...commands] = allEntries(root);
  return page("Command-line reference", "the command definitions in src", [
    paragraph(`Every command, argument and option of \`quorate\`. \`quorate COMMAND --help\` and \`man quorate\` show the
      same text.`),
    paragraph(`Commands read the [configuration file](configuration.md) given with \`-c\`, or else the one in
      \`QUORATE_CONFIG\`, or else \`quorate.yaml\` in the working directory, or else \`/etc/quorate/quorate.yaml\`.`),
    table(
      ["Command", "Description"],
      commands.map(({ path, description }) => [
        `[${code(path)}](#${path.replaceAll(" ", "-")})`,
        escapeMarkdown(capitalized(description)),
      ]),
    ),
    "## Exit codes",
    exitTable(EXIT, EXIT_MEANINGS),
    "`quorate status` uses the exit codes of monitoring plugins:",
    exitTable(STATUS_EXIT, STATUS_MEANINGS),
    paragraph(`A command that fails before it has a result prints \`error code: NAME\` on standard error. If the cluster
      refuses a request, \`-o json\` has the cause in \`refusal.code\`. Scripts should match these codes, because the wording
      of messages can change.`),
    ...[root, ...commands].flatMap(section),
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

function section(entry: CommandEntry): readonly string[] {
  const options = entry.options.filter(({ words: spellings }) => !spellings.includes("--help"));
  return [
    `## ${entry.path}`,
    paragraph(escapeMarkdown(capitalized(entry.description.replace(/\.?$/, ".")))),
    codeBlock(entry.usage),
    ...entry.aliases.map((alias) => describeAlias(alias, code)),
    table(
      ["Argument", "Description"],
      entry.arguments.map(({ name, description }) => [code(name), escapeMarkdown(capitalized(description))]),
    ),
    table(
      ["Option", "Description"],
      options.map(({ flags, description }) => [code(flags), escapeMarkdown(capitalized(description))]),
    ),
    codeBlock(entry.notes),
  ];
}
