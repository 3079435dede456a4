import type { Command } from "commander";
import { addOutputOption, type OutputFormat } from "../cli/arguments/options.js";
import type { CliContext } from "../cli/context.js";
import { printResult } from "../cli/output/render.js";

export function registerVersion(program: Command, context: CliContext): void {
  const command = program.command("version").description("print the versions of Quorate and Node.js");
  addOutputOption(command).action(({ output }: { output: OutputFormat }) => {
    const json = { schema: "quorate.version/1", version: context.version, node: context.nodeVersion };
    printResult(context, { output }, json, ({ version, node }) => `quorate ${version} (Node ${node})`);
  });
}
