import { Argument, type Command, Option } from "commander";
import { writeLines } from "../admin_client/context.js";
import type { CliContext } from "../cli/context.js";
import { commandTree } from "../cli/output/command_tree.js";
import { completionScript, SHELLS, type Shell } from "../cli/output/completion_script.js";
import { manPage } from "../cli/output/man_page.js";

const EXAMPLES = `
Examples:
  source <(quorate completion bash)              enable completion in the current shell
  quorate completion bash | sudo tee /etc/bash_completion.d/quorate >/dev/null
  echo 'source <(quorate completion zsh)' >>~/.zshrc`;

export function registerCompletion(program: Command, context: CliContext): void {
  program
    .command("completion")
    .description("print a shell completion script")
    .addArgument(new Argument("<shell>", "shell type").choices(SHELLS))
    .addHelpText("after", EXAMPLES)
    .action((shell: Shell) => writeLines(context.stdout, completionScript(shell, commandTree(program))));
}

const MAN_EXAMPLES = `
Examples:
  man quorate                                    after installing Quorate
  quorate man | man -l -                         with any other installation`;

export function registerMan(program: Command, context: CliContext): void {
  program
    .command("man")
    .description("print the man page")
    .addOption(new Option("--tree", "print the command tree as JSON, for npm run generate:reference").hideHelp())
    .addHelpText("after", MAN_EXAMPLES)
    .action((options: { readonly tree?: true }) => {
      const tree = commandTree(program);
      writeLines(context.stdout, options.tree ? JSON.stringify(tree) : manPage(tree, context.version));
    });
}
