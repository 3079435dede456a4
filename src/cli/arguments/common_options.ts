/** Prepares the options that nearly all commands have, before a command is loaded or runs. */
import { Command } from "commander";
import { findConfig, NAMES } from "../../admin/configuration/lookup.js";
import type { CliContext } from "../context.js";

/** The options that nearly all commands have. Each takes a value. */
const COMMON = /^(?:(-[co]|--config|--node|--output)|(?:-[co].+|--(?:config|node|output)=.*))$/;

/**
 * People write `quorate -c FILE status`, or have an alias with `-c FILE` in it. Moves such options behind the command. Those
 * that it does not have are left out: `version` needs no configuration.
 */
export function commonFirst(argv: readonly string[], program: Command): string[] {
  const first: string[][] = [];
  let rest = [...argv];
  for (let match = COMMON.exec(rest[0] ?? ""); match !== null; match = COMMON.exec(rest[0] ?? "")) {
    const words = match[1] === undefined ? 1 : 2;
    // A value is missing: commander says so.
    if (rest.length < words) return [...argv];
    first.push(rest.slice(0, words));
    rest = rest.slice(words);
  }
  let command = program;
  let depth = 0;
  for (const word of rest) {
    const child = command.commands.find((each) => each.name() === word || each.aliases().includes(word));
    if (child === undefined) break;
    command = child;
    depth += 1;
  }
  const known = first.filter(([option = ""]) =>
    command.options.some(({ short, long }) => option.split("=")[0] === long || option.slice(0, 2) === short),
  );
  return [...rest.slice(0, depth), ...known.flat(), ...rest.slice(depth)];
}

/** Before a command acts: gives it the configuration that it was not told. */
export function setConfig(command: Command, { env, stderr }: CliContext): void {
  const takes = command.options.some(({ long }) => long === "--config");
  if (!takes || command.getOptionValue("config") !== undefined) return;
  const found = findConfig(env);
  // Such a file is missing, and the message of `noConfig` says so.
  command.setOptionValueWithSource("config", found?.file ?? NAMES[0], found?.source ?? "default");
  if (found?.ignored == null || command.args.length > 0) return;
  stderr.write(`${found.ignored} is not read, since ${found.file} is there too; remove one of them (warning)\n`);
}
