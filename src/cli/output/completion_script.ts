import { allEntries, type CommandEntry, type OptionEntry } from "./command_tree.js";

export const SHELLS = ["bash", "zsh"] as const;
export type Shell = (typeof SHELLS)[number];

const FILE = new Set(["file"]);
const DIRECTORY = new Set(["dir", "directory"]);

/** Generates a script that completes commands, options and values. zsh runs the bash script through bashcompinit. */
export function completionScript(shell: Shell, root: CommandEntry): string {
  const entries = allEntries(root);
  const program = root.path;
  const lines = [
    ...(shell === "zsh" ? ["autoload -U +X compinit && compinit", "autoload -U +X bashcompinit && bashcompinit"] : []),
    `_${program}() {`,
    `  local word at=${program} words= aliases= values=`,
    `  local cur="\${COMP_WORDS[COMP_CWORD]}" prev="\${COMP_WORDS[COMP_CWORD-1]}"`,
    "  COMPREPLY=()",
    `  for word in "\${COMP_WORDS[@]:1:$((COMP_CWORD-1))}"; do`,
    '    case "$at $word" in',
    ...entries.flatMap((entry) => entry.children.flatMap((child) => subcommandCases(entry, child))),
    "    esac",
    "  done",
    '  case "$at $prev" in',
    ...entries.flatMap((entry) => entry.options.flatMap((option) => optionValueCases(entry, option))),
    "  esac",
    '  case "$at" in',
    ...entries.map(wordsCase),
    "  esac",
    '  [ -z "$values" ] || words="$values" aliases=',
    '  COMPREPLY=($(compgen -W "$words" -- "$cur"))',
    `  [ -n "\${COMPREPLY[*]}" ] || COMPREPLY=($(compgen -W "$aliases" -- "$cur"))`,
    "}",
    `complete -o default -F _${program} ${program}`,
  ];
  return lines.join("\n");
}

function subcommandCases({ path }: CommandEntry, child: CommandEntry): readonly string[] {
  const names = [child.path.slice(path.length + 1), ...child.aliases];
  return [`      ${names.map((name) => `'${path} ${name}'`).join("|")}) at='${child.path}' ;;`];
}

/** Completes the value of an option. If there are no candidates, the shell offers file names. */
function optionValueCases({ path }: CommandEntry, { words, value }: OptionEntry): readonly string[] {
  if (value === null) return [];
  const pattern = words.map((word) => `'${path} ${word}'`).join("|");
  if (FILE.has(value.name)) return [`    ${pattern}) COMPREPLY=($(compgen -f -- "$cur")); return ;;`];
  if (DIRECTORY.has(value.name)) return [`    ${pattern}) COMPREPLY=($(compgen -d -- "$cur")); return ;;`];
  return value.choices.length > 0
    ? [`    ${pattern}) values='${value.choices.join(" ")}' ;;`]
    : [`    ${pattern}) return ;;`];
}

/** Aliases are offered only if nothing else matches. */
function wordsCase(entry: CommandEntry): string {
  const aliases = entry.children.flatMap((child) => child.aliases);
  return `    '${entry.path}') words='${wordsOf(entry).join(" ")}' aliases='${aliases.join(" ")}' ;;`;
}

function wordsOf({ path, children, choices, options }: CommandEntry): readonly string[] {
  return [
    ...children.map((child) => child.path.slice(path.length + 1)),
    ...choices,
    ...options.flatMap(({ words }) => words.filter((word) => word.startsWith("--"))),
  ];
}
