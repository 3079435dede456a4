import type { Command } from "commander";
import { explainCluster } from "../admin_client/analysis/explanation.js";
import { fetchLeaderElection } from "../admin_client/analysis/history.js";
import { sidecarStartHint } from "../admin_client/analysis/warnings.js";
import { type NodeSelector, whatIf } from "../admin_client/analysis/what_if.js";
import type { Cluster } from "../admin_client/context.js";
import { CommandFailed, EXIT } from "../admin_client/errors.js";
import { mostCurrentStatus } from "../admin_client/sidecars/status_query.js";
import { addCommonOptions, type CommonOptions } from "../cli/arguments/options.js";
import { collect } from "../cli/arguments/values.js";
import type { CliContext } from "../cli/context.js";
import { paintFor } from "../cli/output/terminal.js";
import { runQuery } from "../cli/query.js";
import { surveyNodes } from "../features/quorum_loss/client.js";
import { fetchSilences } from "../features/silences/command.js";
import type { WhatIfJson } from "../json_output/inspection_schemas.js";
import type { StatusJson } from "../json_output/schemas.js";
import { renderExplanation } from "./output/inspection_text.js";
import { ALL_NODES_HELP } from "./status.js";

const EXAMPLES = `
Examples:
  quorate explain -c quorate.yaml                show why writes are blocked, or which failures are tolerated
  quorate explain --without n2 --without-zone b  simulate losing these nodes: do writes continue, and which can lead?
  quorate explain --without rack=r2              simulate losing all nodes with this label
  quorate explain -c quorate.yaml -o json

Also shows each node's longest silence in the last 30 days, and the timings.detect that would tolerate it.
Queries every node, with a timeout of 3 s, and makes no changes.
Exit codes: 0 success, regardless of the cluster state, 3 no sidecar responded.`;

export function registerExplain(program: Command, context: CliContext): void {
  const command = program
    .command("explain")
    .description("diagnose the quorum: why writes are blocked, or which failures are tolerated")
    .option(
      "--without <node|label=value>",
      "simulate the loss of this node, or of the nodes with this label; repeatable",
      collect,
    )
    .option("--without-zone <zone>", "simulate the loss of all nodes in this zone; repeatable", collect)
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, ALL_NODES_HELP).action((options: ExplainOptions) =>
    runQuery(context, options, {
      fetch: (cluster) => explain(context, cluster, options),
      render: (json) => renderExplanation(json, paintFor(context.env, process.stdout.isTTY === true)),
      exitCode: ({ state }) => (state === "unreachable" ? EXIT.unreachable : EXIT.done),
    }),
  );
}

async function explain(context: CliContext, { config, tls }: Cluster, options: ExplainOptions) {
  const { responses: answers, primary } = await surveyNodes({ config, tls });
  const start = sidecarStartHint({ config, answers, hosts: context.hosts });
  const explained = explainCluster({ cluster: config.cluster, answers, startHint: start, primary });
  const lost = simulatedLosses(options);
  if (lost.length > 0) return { ...explained, what_if: simulateLoss(mostCurrentStatus(answers), lost) };
  const unreachable = answers.filter(({ status }) => status === null).map(({ id }) => id);
  const [elected, silences] = await Promise.all([
    fetchLeaderElection(config, explained, tls),
    fetchSilences({ config, tls }, unreachable),
  ]);
  return { ...explained, elected, silences };
}

interface ExplainOptions extends CommonOptions {
  readonly without?: readonly string[];
  readonly withoutZone?: readonly string[];
}

function simulatedLosses({ without = [], withoutZone = [] }: ExplainOptions): NodeSelector[] {
  return [
    ...without.map((text): NodeSelector => {
      const [, label, value] = /^([^=]+)=(.+)$/.exec(text) ?? [];
      return label === undefined || value === undefined ? { node: text } : { label, value };
    }),
    ...withoutZone.map((value) => ({ label: "zone", value })),
  ];
}

function simulateLoss(status: StatusJson | null, lost: readonly NodeSelector[]): WhatIfJson {
  if (status === null)
    throw new CommandFailed(
      EXIT.unreachable,
      "no_sidecar_answered",
      "could not read the members and durability policy: no sidecar responded",
    );
  const result = whatIf(status, lost);
  if (!result.ok) throw new CommandFailed(EXIT.usage, "invalid_argument", result.reason);
  return result.answer;
}
