/** A lazily loaded group of commands. Loading all of them would take half a second of CPU time. */

import type { Command } from "commander";
import { assert } from "../core/assert.js";
import type { CliContext, RegisterCommand } from "./context.js";

export interface Part {
  /** The names and aliases of the commands that it registers. */
  readonly names: readonly string[];
  readonly load: () => Promise<RegisterCommand>;
  /** True if it needs all other commands to be loaded, as `man` does. */
  readonly describesAll?: boolean;
}

export function part(names: Part["names"], load: Part["load"], more: Pick<Part, "describesAll"> = {}): Part {
  return { names, load, ...more };
}

/** Selects the modules to load. Help, an unknown command and leading options may need all of them. */
export function partsFor([first = ""]: readonly string[], parts: readonly Part[]): readonly Part[] {
  if (first === "--version" || first === "-V") return [];
  const own = parts.find(({ names }) => names.includes(first));
  return own === undefined || own.describesAll === true ? parts : [own];
}

export async function addParts(program: Command, context: CliContext, parts: readonly Part[]): Promise<void> {
  for (const { names, load } of parts) {
    const register = await load();
    const before = program.commands.length;
    register(program, context);
    const added = namesOf(program, before);
    assert(
      added.join() === names.join(),
      `the module for ${names.join(", ")} registered the commands ${added.join(", ")}`,
    );
  }
}

/** Returns the names and aliases of the commands from index `from` on. */
export function namesOf({ commands }: Command, from = 0): string[] {
  return commands.slice(from).flatMap((command) => [command.name(), ...command.aliases()]);
}
