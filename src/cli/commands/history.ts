import type { Command } from "commander";
import { askHistory } from "../../admin/analysis/history.js";
import { requireNode } from "../../admin/configuration/lookup.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { requireMaterial } from "../../admin/sidecars/certificates.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { renderHistory } from "../output/inspection_text.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  quorate history -c quorate.yaml               who led when and why, and how long each change of leader took
  quorate history -c quorate.yaml -n 5          the last five
  quorate history -c quorate.yaml -o json

The sidecars read it from the tables quorate.ruleset_history and quorate.leadership_history; the newest log is shown.
LSN: where the timeline of the term begins. The next columns are the phases of the election: from the suspicion to the first
step, recruiting, promoting, and until a quorum had the leader's first record. "-": the leader died before it wrote them down.
Exit codes: 0 done, 1 no sidecar could read the history, 3 no sidecar answered.`;

const ONE_NODE = "ask this node alone (default: all nodes; the newest log is shown)";

interface HistoryOptions extends CommonOptions {
  readonly last?: string;
}

export function registerHistory(program: Command, context: CliContext): void {
  const command = program
    .command("history")
    .description("who led when and why, with the phases of each change of leader")
    .option("-n, --last <count>", "show only so many terms, the last ones")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, ONE_NODE).action(async (_: unknown, self: Command) => {
    const options = self.opts<HistoryOptions>();
    const last = countOf(options.last);
    const config = await requireConfig(context, { config: options.config, secrets: "skip" });
    const only = options.node === undefined ? null : requireNode(context, config, options.node).id;
    const tls = await requireMaterial(context, config, options.node);
    const history = await askHistory(config, only, tls);
    const shown = { ...history, terms: history.terms.slice(-last) };
    if (options.output === "json") writeJson(context.stdout, shown);
    else writeLines(context.stdout, renderHistory(shown));
  });
}

function countOf(text: string | undefined): number {
  if (text === undefined) return Number.MAX_SAFE_INTEGER;
  if (!/^[1-9]\d{0,8}$/.test(text))
    throw new CommandFailed(EXIT.usage, "invalid_argument", `--last ${text}: a count, such as 5`);
  return Number(text);
}
