import { allEntries, type CommandEntry } from "./command_tree.js";

/** The manual in the language of man(7). */
export function manPage(root: CommandEntry, version: string): string {
  const [, ...commands] = allEntries(root);
  const name = root.path;
  return [
    `.TH ${name.toUpperCase()} 1 "" "Quorate ${version}" "Quorate"`,
    ".SH NAME",
    `${name} \\- automatic failover for Postgres that loses no acknowledged commit`,
    ".SH SYNOPSIS",
    `.B ${name}`,
    "[options] command",
    ".SH DESCRIPTION",
    text(root.description),
    ...optionsOf(root),
    ".SH COMMANDS",
    ...commands.flatMap(section),
    ".SH NOTES",
    verbatim(root.notes),
    ".SH FILES",
    ".TP",
    ".I /etc/quorate/quorate.yaml",
    "The configuration, if QUORATE_CONFIG names no other, and the working directory has none.",
  ].join("\n");
}

function section(entry: CommandEntry): readonly string[] {
  const also = entry.aliases.length === 0 ? [] : [".PP", text(`Also: ${entry.aliases.join(", ")}.`)];
  return [
    `.SS "${text(entry.usage)}"`,
    text(`${capital(entry.description)}.`),
    ...also,
    ...optionsOf(entry),
    ...(entry.notes === "" ? [] : [".PP", verbatim(entry.notes)]),
  ];
}

function optionsOf({ options }: CommandEntry): readonly string[] {
  const own = options.filter(({ words }) => !words.includes("--help"));
  return own.flatMap(({ flags, description }) => [".TP", `.B ${text(flags)}`, text(capital(description))]);
}

function capital(words: string): string {
  return words.charAt(0).toUpperCase() + words.slice(1);
}

function verbatim(lines: string): string {
  return `.nf\n${lines.split("\n").map(text).join("\n")}\n.fi`;
}

/** A backslash begins an escape, and so does a dot or an apostrophe at the beginning of a line. A bare hyphen may become a dash. */
function text(words: string): string {
  const escaped = words.replaceAll("\\", "\\e").replaceAll("-", "\\-").replaceAll('"', "\\(dq");
  return escaped.replace(/^(?=[.'])/, "\\&");
}
