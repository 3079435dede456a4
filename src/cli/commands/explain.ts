import type { Command } from "commander";
import { explain } from "../../admin/analysis/explanation.js";
import { startAdvice } from "../../admin/analysis/warnings.js";
import { describeSets, type Lost, whatIf } from "../../admin/analysis/what_if.js";
import { writeLines } from "../../admin/context.js";
import { CommandFailed, EXIT } from "../../admin/errors.js";
import { requireMaterial } from "../../admin/sidecars/certificates.js";
import { ask, best, readAnswer } from "../../admin/sidecars/status_query.js";
import { type ExplainJson, historyShape, type WhatIfJson } from "../../api/inspection_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import type { TlsMaterial } from "../../tls/material.js";
import { fetchHistory } from "../../transport/admin_client.js";
import { addCommonOptions, type CommonOptions, requireConfig, requireNode } from "../arguments/options.js";
import type { CliContext } from "../context.js";
import { renderFields, writeJson } from "../output/render.js";
import { type Paint, paintFor } from "../output/terminal.js";
import { EVERY_NODE } from "./status.js";

const EXAMPLES = `
Examples:
  quorate explain -c quorate.yaml               why do writes wait, or which nodes may fail next?
  quorate explain --without n2 --without-zone b  what if these were lost: do writes go on, and who could lead?
  quorate explain --without rack=r2             the same for another label
  quorate explain -c quorate.yaml -o json

Asks every node, for three seconds at most, and changes nothing.
Exit codes: 0 explained, whatever the state is, 3 no sidecar answered.`;

const HISTORY_WITHIN_MS = 2000;

export function registerExplain(program: Command, context: CliContext): void {
  const command = program
    .command("explain")
    .description("say why writes wait and which nodes are missing, or which nodes may fail next")
    .option("--without <node|label=value>", "say what would happen without this node, or these; repeatable", oneMore)
    .option("--without-zone <zone>", "the same for all nodes of a zone; repeatable", oneMore)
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

/** The leader's own log says how it came to lead. If it does not answer, the rest of the explanation is shown. */
async function electedOf(
  { cluster, nodes }: ClusterConfig,
  { leader, term }: ExplainJson,
  tls: TlsMaterial | null,
): Promise<ExplainJson["elected"]> {
  const node = nodes.find(({ id }) => id === leader);
  if (node === undefined) return null;
  const { id, host, port, data_dir: dataDir } = node;
  const reply = await fetchHistory({ node: id, host, port, dataDir, cluster, deadlineMs: HISTORY_WITHIN_MS, tls });
  const parsed = reply.ok ? readAnswer(historyShape, reply.json) : null;
  const led = parsed?.success === true ? parsed.data.terms.find((one) => one.term === term) : undefined;
  if (led === undefined) return null;
  return { term: led.term, leader: led.leader, at: led.at, cause: led.cause, chosen: led.chosen ?? null };
}

function answerTo(status: StatusJson | null, lost: readonly Lost[]): WhatIfJson {
  if (status === null)
    throw new CommandFailed(EXIT.nobodyAnswered, "no_sidecar_answered", "no sidecar answered: the rules are not known");
  const found = whatIf(status, lost);
  if (!found.ok) throw new CommandFailed(EXIT.usage, "invalid_argument", found.reason);
  return found.answer;
}

export function renderExplanation(explanation: ExplainJson, paint: Paint): string {
  const { cluster, summary, reasons, enough, next_step, writable, nodes } = explanation;
  const colour = explanation.state === "healthy" ? paint.green : writable ? paint.yellow : paint.red;
  const lines = [`${cluster}: ${colour(summary)}`];
  // The person asked for this alone.
  if (explanation.what_if !== undefined) return [...lines, "", explanation.what_if.says].join("\n");
  if (reasons.length > 0) lines.push("", ...reasons.map((reason) => `  ${reason}`));
  if (enough.length > 0) lines.push("", `would be enough: ${describeSets(enough)}`);
  if (next_step !== null) lines.push(`next: ${next_step}`);
  const silent = nodes.filter(({ id, answers }) => !answers && enough.flat().includes(id)).map(({ id }) => id);
  if (silent.length > 0)
    lines.push(`only if they are gone for good: quorate give-up ${silent.join(" ")} --dry-run says what would be lost`);
  if (writable) lines.push("", mayDie(explanation));
  if (explanation.copies !== undefined) lines.push("", `copies of the data: ${explanation.copies}`);
  if (explanation.elected != null) lines.push("", electedText(explanation.elected));
  lines.push("", "what each node says:", indent(renderFields(nodes.map(({ id, says }) => [id, says]))));
  return lines.join("\n");
}

function electedText({ leader, term, at, cause, chosen }: NonNullable<ExplainJson["elected"]>): string {
  const since = `${at.replace("T", " ").replace(/\.\d+Z$/, "")} UTC`;
  return `${leader} leads term ${term} since ${since}: ${cause}${chosen === null ? "" : `\n  chosen since ${chosen}`}`;
}

function mayDie({ leader, may_die: { without_pause, with_failover } }: ExplainJson): string {
  const followers = without_pause.length === 0 ? "none: if one more fails, commits wait" : describeSets(without_pause);
  const withLeader =
    with_failover.length === 0
      ? `no: if ${leader} fails, no node can take over until it or others are back`
      : `${describeSets(with_failover)}, after a failover`;
  return `may fail now, and writes go on:\n${indent(
    renderFields([
      ["followers", followers],
      ["with the leader", withLeader],
    ]),
  )}`;
}

function indent(text: string): string {
  return text.replace(/^/gm, "  ");
}
