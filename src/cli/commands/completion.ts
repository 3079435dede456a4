import { Argument, type Command } from "commander";
import { writeLines } from "../../admin/context.js";
import type { CliContext } from "../context.js";
import { commandTree } from "../output/command_tree.js";
import { completionScript, SHELLS, type Shell } from "../output/completion_script.js";
import { manPage } from "../output/man_page.js";

const EXAMPLES = `
Examples:
  source <(quorate completion bash)              for this shell
  quorate completion bash | sudo tee /etc/bash_completion.d/quorate >/dev/null
  echo 'source <(quorate completion zsh)' >>~/.zshrc`;

export function registerCompletion(program: Command, context: CliContext): void {
  program
    .command("completion")
    .description("print a script that completes commands and options in your shell")
    .addArgument(new Argument("<shell>", "your shell").choices(SHELLS))
    .addHelpText("after", EXAMPLES)
    .action((shell: Shell) => writeLines(context.stdout, completionScript(shell, commandTree(program))));
}

const MAN_EXAMPLES = `
Examples:
  man quorate                                    where npm has installed the command globally
  quorate man | man -l -                         elsewhere`;

export function registerMan(program: Command, context: CliContext): void {
  program
    .command("man")
    .description("print the manual of all commands, for man")
    .addHelpText("after", MAN_EXAMPLES)
    .action(() => writeLines(context.stdout, manPage(commandTree(program), context.version)));
}
