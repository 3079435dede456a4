import type { Command } from "commander";
import { explain } from "../../admin/analysis/explanation.js";
import { electedOf } from "../../admin/analysis/history.js";
import { startAdvice } from "../../admin/analysis/warnings.js";
import { type Lost, whatIf } from "../../admin/analysis/what_if.js";
import { requireNode } from "../../admin/configuration/lookup.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { requireMaterial } from "../../admin/sidecars/certificates.js";
import { ask, best } from "../../admin/sidecars/status_query.js";
import type { WhatIfJson } from "../../api/inspection_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import { addCommonOptions, type CommonOptions, requireConfig } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { renderExplanation } from "../output/inspection_text.js";
import { writeJson } from "../output/render.js";
import { paintFor } from "../output/terminal.js";
import { EVERY_NODE } from "./status.js";

const EXAMPLES = `
Examples:
  quorate explain -c quorate.yaml                show why writes are blocked, or which failures are tolerated
  quorate explain --without n2 --without-zone b  simulate losing these nodes: do writes continue, and which can lead?
  quorate explain --without rack=r2              simulate losing all nodes with this label
  quorate explain -c quorate.yaml -o json

Queries every node, with a timeout of 3 s, and makes no changes.
Exit codes: 0 success, regardless of the cluster state, 3 no sidecar responded.`;

export function registerExplain(program: Command, context: CliContext): void {
  const command = program
    .command("explain")
    .description("diagnose the quorum: why writes are blocked, or which failures are tolerated")
    .option(
      "--without <node|label=value>",
      "simulate the loss of this node, or of the nodes with this label; repeatable",
      oneMore,
    )
    .option("--without-zone <zone>", "simulate the loss of all nodes in this zone; repeatable", oneMore)
    .addHelpText("after", EXAMPLES);
  addCommonOptions(command, EVERY_NODE).action(async (_: unknown, self: Command) => {
    const options = self.opts<ExplainOptions>();
    const config = await requireConfig(context, { config: options.config, secrets: "skip" });
    if (options.node !== undefined) requireNode(context, config, options.node);
    const tls = await requireMaterial(context, config, options.node);
    const answers = await ask(config, tls);
    const start = startAdvice({ config, answers, hosts: context.hosts });
    const explained = explain({ cluster: config.cluster, answers, start });
    const lost = lostBy(options);
    const explanation =
      lost.length === 0
        ? { ...explained, elected: await electedOf(config, explained, tls) }
        : { ...explained, what_if: answerTo(best(answers), lost) };
    if (options.output === "json") writeJson(context.stdout, explanation);
    else
      writeLines(context.stdout, renderExplanation(explanation, paintFor(context.env, process.stdout.isTTY === true)));
    context.exitWith(explanation.state === "unreachable" ? EXIT.nobodyAnswered : EXIT.done);
  });
}

interface ExplainOptions extends CommonOptions {
  readonly without?: readonly string[];
  readonly withoutZone?: readonly string[];
}

function oneMore(value: string, before: readonly string[] = []): readonly string[] {
  return [...before, value];
}

function lostBy({ without = [], withoutZone = [] }: ExplainOptions): Lost[] {
  return [
    ...without.map((text): Lost => {
      const [, label, value] = /^([^=]+)=(.+)$/.exec(text) ?? [];
      return label === undefined || value === undefined ? { node: text } : { label, value };
    }),
    ...withoutZone.map((value) => ({ label: "zone", value })),
  ];
}

function answerTo(status: StatusJson | null, lost: readonly Lost[]): WhatIfJson {
  if (status === null)
    throw new CommandFailed(
      EXIT.nobodyAnswered,
      "no_sidecar_answered",
      "could not read the ruleset: no sidecar responded",
    );
  const found = whatIf(status, lost);
  if (!found.ok) throw new CommandFailed(EXIT.usage, "invalid_argument", found.reason);
  return found.answer;
}
