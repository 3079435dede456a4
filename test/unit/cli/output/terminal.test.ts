import type { Command } from "commander";
import { expect, test } from "vitest";
import { CommandFailed, EXIT } from "../../../../src/admin_client/errors.js";
import type { CliContext } from "../../../../src/cli/context.js";
import { cli } from "../cli_run.js";

const ESC = "\u001b";

function printingCommand(text: string) {
  return (program: Command, context: CliContext) =>
    void program.command("print").action(() => {
      context.stdout.write(`${text}\n`);
      throw new CommandFailed(EXIT.failed, "example", text);
    });
}

test("control sequences from other nodes are escaped, except colors, newlines and tabs", async () => {
  const hostile = `${ESC}]0;title\u0007 ${ESC}[2J ${ESC}[31mred${ESC}[0m\r\t\u009b1A \u202ename\n\u00e9`;
  const escaped = `\\u001b]0;title\\u0007 \\u001b[2J ${ESC}[31mred${ESC}[0m\\u000d\t\\u009b1A \\u202ename\n\u00e9\n`;
  const { stdout, stderr } = await cli(["print"], [printingCommand(hostile)]);
  expect([stdout, stderr]).toEqual([escaped, `${escaped}error code: example\n`]);
});
