import type { Command } from "commander";
import { type CliContext, CommandFailed } from "../context.js";
import { EXIT } from "../exit_codes.js";

/** Commands that a later version will have, each with what to do until then: better advice than "unknown command". */
const LATER: Readonly<Record<string, string>> = {
  init: "`quorate run` on every node founds the cluster once all of them run",
};

export function registerNotYet(program: Command, _context: CliContext): void {
  for (const [verb, instead] of Object.entries(LATER)) {
    program
      .command(verb, { hidden: true })
      .argument("[anything...]")
      .allowUnknownOption()
      .helpOption(false)
      .action(() => {
        throw new CommandFailed(
          EXIT.usage,
          "not_implemented",
          `quorate ${verb} is not in this version yet; ${instead}`,
        );
      });
  }
}
