import type { Command } from "commander";
import { fetchClusterHistory, outagesOf } from "../admin_client/analysis/history.js";
import type { Cluster } from "../admin_client/context.js";
import { addCommonOptions, type CommonOptions } from "../cli/arguments/options.js";
import { requireLimit } from "../cli/arguments/values.js";
import type { CliContext } from "../cli/context.js";
import { runQuery } from "../cli/query.js";
import { surveyNodes } from "../features/quorum_loss/client.js";
import { renderHistory } from "./output/inspection_text.js";

const EXAMPLES = `
Examples:
  quorate history -c quorate.yaml               list all leader changes, with their causes and durations
  quorate history -c quorate.yaml -n 5          list the last five
  quorate history -c quorate.yaml -o json

The history comes from the tables quorate.ruleset_history and quorate.leadership_history on the most up-to-date node.
LSN is the start of the term's timeline. The next columns are the durations of the election phases: from suspicion to
the start of the election, recruitment, promotion, and until a quorum flushed the leader's first record. "-" means that
the leader failed before recording them.

The second table lists the write outages. Each lasts from the last moment at which a leader is known to have served
clients until one serves again, so it includes failure detection, failed elections and the loss of a quorum.

The third table lists the nodes whose last WAL the next leader lacked. Each has either truncated that WAL, or needed a
rewind or a clone for the reason given.

The last table lists the logical slots that a leader change has lost.

Exit codes: 0 success, 1 no sidecar could read the history, 3 no sidecar responded.`;

const NODE_HELP = "query only this node (default: query all, and show the most recent history)";

interface HistoryOptions extends CommonOptions {
  readonly last?: string;
}

/** A node that reaches no leader reports an ongoing outage, also while the primary serves without its sidecar. */
async function withoutRefuted(cluster: Cluster, outages: ReturnType<typeof outagesOf>) {
  const last = outages.at(-1);
  if (last?.to_unix_ms !== null || last.reason !== "no_leader") return outages;
  const { primary } = await surveyNodes(cluster);
  return primary?.evidence === "health_check" ? outages.slice(0, -1) : outages;
}

export function registerHistory(program: Command, context: CliContext): void {
  const command = program
    .command("history")
    .description("show the history of failovers, switchovers and timelines, with their causes")
    .option("-n, --last <count>", "show only this number of most recent terms")
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, NODE_HELP).action(async (options: HistoryOptions) => {
    const last = requireLimit("--last", options.last);
    const fetch = async ({ config, tls }: Cluster) => {
      const history = await fetchClusterHistory(config, options.node ?? null, tls);
      const omitted = history.terms.at(-last - 1)?.term ?? 0;
      const restores = history.restores?.filter(({ term }) => term > omitted);
      const listed = outagesOf(history).filter(({ term }) => term === null || term > omitted);
      const outages = await withoutRefuted({ config, tls }, listed);
      const diverged_wal = history.diverged_wal?.filter(({ timeline }) => timeline >= omitted);
      const lost_slots = history.lost_slots?.filter(({ term }) => term > omitted);
      return { ...history, terms: history.terms.slice(-last), outages, diverged_wal, lost_slots, restores };
    };
    await runQuery(context, options, { fetch, render: renderHistory });
  });
}
