import type { Command } from "commander";
import { writeLines } from "../../admin/context.js";
import { addOutputOption, type OutputFormat } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { writeJson } from "../output/render.js";

export function registerVersion(program: Command, context: CliContext): void {
  const command = program.command("version").description("print the versions of Quorate and Node.js");
  addOutputOption(command).action(({ output }: { output: OutputFormat }) => {
    if (output === "json") {
      writeJson(context.stdout, { schema: "quorate.version/1", version: context.version, node: context.nodeVersion });
    } else {
      writeLines(context.stdout, `quorate ${context.version} (Node ${context.nodeVersion})`);
    }
  });
}
