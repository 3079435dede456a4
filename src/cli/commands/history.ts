import type { Command } from "commander";
import { fetchClusterHistory } from "../../admin/analysis/history.js";
import { requireNode } from "../../admin/configuration/lookup.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { requireClientTls } from "../../admin/sidecars/certificates.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { renderHistory } from "../output/inspection_text.js";
import { writeJson } from "../output/render.js";

const EXAMPLES = `
Examples:
  quorate history -c quorate.yaml               list all leader changes, with their causes and durations
  quorate history -c quorate.yaml -n 5          list the last five
  quorate history -c quorate.yaml -o json

The history comes from the tables quorate.ruleset_history and quorate.leadership_history on the most up-to-date node.
LSN is the start of the term's timeline. The next columns are the durations of the election phases: from suspicion to
the start of the election, recruitment, promotion, and until a quorum flushed the leader's first record. "-" means that
the leader failed before recording them.

Exit codes: 0 success, 1 no sidecar could read the history, 3 no sidecar responded.`;

const NODE_HELP = "query only this node (default: query all, and show the most recent history)";

interface HistoryOptions extends CommonOptions {
  readonly last?: string;
}

export function registerHistory(program: Command, context: CliContext): void {
  const command = program
    .command("history")
    .description("show the history of failovers, switchovers and timelines, with causes and durations")
    .option("-n, --last <count>", "show only this number of most recent terms")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, NODE_HELP).action(async (_: unknown, self: Command) => {
    const options = self.opts<HistoryOptions>();
    const last = parseCount(options.last);
    const config = await requireConfig(context, { config: options.config, secrets: "skip" });
    const only = options.node === undefined ? null : requireNode(context, config, options.node).id;
    const tls = await requireClientTls(context, config, options.node);
    const history = await fetchClusterHistory(config, only, tls);
    const omitted = history.terms.at(-last - 1)?.term ?? 0;
    const restores = history.restores?.filter(({ term }) => term > omitted);
    const recent = { ...history, terms: history.terms.slice(-last), restores };
    if (options.output === "json") writeJson(context.stdout, recent);
    else writeLines(context.stdout, renderHistory(recent));
  });
}

function parseCount(text: string | undefined): number {
  if (text === undefined) return Number.MAX_SAFE_INTEGER;
  if (!/^[1-9]\d{0,8}$/.test(text))
    throw new CommandFailed(EXIT.usage, "invalid_argument", `invalid --last ${text}: expected a positive integer`);
  return Number(text);
}
