/** A lazily loaded group of commands. Loading all of them would take half a second of CPU time. */

import type { Command } from "commander";
import { assert } from "../core/assert.js";
import type { CliContext, RegisterCommand } from "./context.js";

export interface CommandModule {
  /** The names and aliases of the commands that it registers. */
  readonly names: readonly string[];
  readonly load: () => Promise<RegisterCommand>;
  /** True if it needs all other commands to be loaded, as `man` does. */
  readonly describesAll?: boolean;
}

export function commandModule(
  names: CommandModule["names"],
  load: CommandModule["load"],
  more: Pick<CommandModule, "describesAll"> = {},
): CommandModule {
  return { names, load, ...more };
}

/** Selects the modules to load. Help, an unknown command and leading options may need all of them. */
export function modulesFor(
  [first = ""]: readonly string[],
  modules: readonly CommandModule[],
): readonly CommandModule[] {
  if (first === "--version" || first === "-V") return [];
  const match = modules.find(({ names }) => names.includes(first));
  return match === undefined || match.describesAll === true ? modules : [match];
}

export async function registerModules(
  program: Command,
  context: CliContext,
  modules: readonly CommandModule[],
): Promise<void> {
  for (const { names, load } of modules) {
    const register = await load();
    const before = program.commands.length;
    register(program, context);
    const added = commandNames(program, before);
    assert(
      added.join() === names.join(),
      `the module for ${names.join(", ")} registered the commands ${added.join(", ")}`,
    );
  }
}

/** Returns the names and aliases of the commands from index `from` on. */
export function commandNames({ commands }: Command, from = 0): string[] {
  return commands.slice(from).flatMap((command) => [command.name(), ...command.aliases()]);
}
