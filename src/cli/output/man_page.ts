import { allEntries, type CommandEntry, describeAlias } from "./command_tree.js";

/** Renders the manual in man(7) format. */
export function manPage(root: CommandEntry, version: string): string {
  const [, ...commands] = allEntries(root);
  const name = root.path;
  return [
    `.TH ${name.toUpperCase()} 1 "" "Quorate ${version}" "Quorate"`,
    ".SH NAME",
    `${name} \\- high availability for PostgreSQL, with no loss of acknowledged commits`,
    ".SH SYNOPSIS",
    `.B ${name}`,
    "[options] command",
    ".SH DESCRIPTION",
    escapeRoff(root.description),
    ...optionsOf(root),
    ".SH COMMANDS",
    ...commands.flatMap(section),
    ".SH NOTES",
    verbatim(root.notes),
    ".SH FILES",
    ".TP",
    ".I /etc/quorate/quorate.yaml",
    "The default configuration file, used if QUORATE_CONFIG is not set and the working directory has none.",
  ].join("\n");
}

function section(entry: CommandEntry): readonly string[] {
  const aliasLines = entry.aliases.flatMap((alias) => [".PP", escapeRoff(describeAlias(alias))]);
  return [
    `.SS "${escapeRoff(entry.usage)}"`,
    escapeRoff(`${capitalize(entry.description)}.`),
    ...aliasLines,
    ...optionsOf(entry),
    ...(entry.notes === "" ? [] : [".PP", verbatim(entry.notes)]),
  ];
}

function optionsOf({ options }: CommandEntry): readonly string[] {
  const documented = options.filter(({ words }) => !words.includes("--help"));
  return documented.flatMap(({ flags, description }) => [
    ".TP",
    `.B ${escapeRoff(flags)}`,
    escapeRoff(capitalize(description)),
  ]);
}

function capitalize(words: string): string {
  return words.charAt(0).toUpperCase() + words.slice(1);
}

function verbatim(lines: string): string {
  return `.nf\n${lines.split("\n").map(escapeRoff).join("\n")}\n.fi`;
}

/**
 * Escapes text for roff: backslashes, quotes, a leading dot or apostrophe, and hyphens, which could be rendered as
 * dashes.
 */
function escapeRoff(words: string): string {
  const escaped = words.replaceAll("\\", "\\e").replaceAll("-", "\\-").replaceAll('"', "\\(dq");
  return escaped.replace(/^(?=[.'])/, "\\&");
}
