import type { Command } from "commander";
import { describe, expect, test } from "vitest";
import type { RegisterCommand } from "../../../../src/cli/context.js";
import { registerMigration } from "../../../../src/features/migration/command.js";
import { registerPooler } from "../../../../src/features/pooler/command.js";
import { cli } from "../cli_run.js";

const COMMANDS = [registerMigration, registerPooler()];

/** The options that the action of the command would receive. The action itself does not run. */
async function parsedOptions(argv: readonly string[]): Promise<unknown> {
  let options: unknown;
  const replaceActions = (command: Command): void => {
    if (command.commands.length > 0) return command.commands.forEach(replaceActions);
    command.action(() => {
      options = command.opts();
    });
  };
  const withoutActions = COMMANDS.map(
    (register): RegisterCommand =>
      (program, context) => {
        register(program, context);
        program.commands.forEach(replaceActions);
      },
  );
  expect((await cli([...argv, "-c", "quorate.yaml"], withoutActions)).code).toBe(0);
  return options;
}

describe.for([
  { command: ["move", "start"], option: "--resync", alias: "--anew", value: [], sets: { resync: true } },
  {
    command: ["move", "back"],
    option: "--discard-schema-changes",
    alias: "--leave-definitions",
    value: [],
    sets: { discardSchemaChanges: true },
  },
  {
    command: ["pooler"],
    option: "--target-config",
    alias: "--also",
    value: ["new.yaml"],
    sets: { targetConfig: "new.yaml" },
  },
])("$alias, the 0.1.0 spelling of $option", ({ command, option, alias, value, sets }) => {
  test("has the same effect", async () => {
    expect(await parsedOptions(command)).not.toMatchObject(sets);
    expect(await parsedOptions([...command, option, ...value])).toMatchObject(sets);
    expect(await parsedOptions([...command, alias, ...value])).toMatchObject(sets);
  });

  test("is hidden from the help", async () => {
    const { stdout } = await cli([...command, "--help"], COMMANDS);
    expect(stdout).toContain(option);
    expect(stdout).not.toContain(alias);
  });
});
