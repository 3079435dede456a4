/** A command as plain data, from which shell completion, the man page and the reference are generated. */
import type { EventEmitter } from "node:events";
import type { Command, Option } from "commander";

export interface CommandEntry {
  /** The full command, such as `quorate config check`. */
  readonly path: string;
  readonly aliases: readonly string[];
  readonly usage: string;
  readonly description: string;
  readonly arguments: readonly { readonly name: string; readonly description: string }[];
  readonly options: readonly OptionEntry[];
  /** The allowed values of its arguments, if they are restricted. */
  readonly choices: readonly string[];
  readonly children: readonly CommandEntry[];
  /** What `--help` prints before the notes. */
  readonly help: string;
  /** Examples, conditions and exit codes, as `--help` prints them at the end. */
  readonly notes: string;
}

export interface OptionEntry {
  /** Such as `-c, --config <file>`. */
  readonly flags: string;
  readonly words: readonly string[];
  readonly description: string;
  /** Null if the option takes no value. */
  readonly value: { readonly name: string; readonly choices: readonly string[] } | null;
}

/** Omits the commands and options that `--help` hides. */
export function commandTree(command: Command, parentPath = ""): CommandEntry {
  const path = parentPath === "" ? command.name() : `${parentPath} ${command.name()}`;
  const help = command.createHelp();
  const children = help.visibleCommands(command).filter((child) => child.name() !== "help");
  return {
    path,
    aliases: command.aliases(),
    usage: `${path} ${command.usage()}`,
    description: command.description(),
    arguments: help.visibleArguments(command).map((argument) => ({
      name: argument.name(),
      description: help.argumentDescription(argument),
    })),
    options: help.visibleOptions(command).map((option) => optionOf(option, help.optionDescription(option))),
    choices: command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []),
    children: children.map((child) => commandTree(child, path)),
    help: command.helpInformation(),
    notes: notesOf(command),
  };
}

export function describeAlias(alias: string, quote = (name: string) => name): string {
  return `Alias: ${quote(alias)}.`;
}

export function allEntries(root: CommandEntry): readonly CommandEntry[] {
  return [root, ...root.children.flatMap(allEntries)];
}

function optionOf(option: Option, description: string): OptionEntry {
  const takesValue = option.required || option.optional;
  const name = /[<[](.+?)[>\]]/.exec(option.flags)?.[1] ?? "value";
  return {
    flags: option.flags,
    words: [option.short, option.long].filter((word) => word !== undefined),
    description,
    value: takesValue ? { name, choices: option.argChoices ?? [] } : null,
  };
}

/** commander exposes the text of `addHelpText("after", ...)` only through an event listener. */
function notesOf(command: Command): string {
  const written: string[] = [];
  const listeners = command as unknown as EventEmitter;
  listeners.emit("afterHelp", { error: false, command, write: (text: string) => written.push(text) });
  return written.join("").trim();
}
