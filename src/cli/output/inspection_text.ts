/** The text output of `quorate history` and `quorate explain`. The support bundle contains both. */

import { describeSets } from "../../admin/analysis/what_if.js";
import type { ExplainJson, HistoryJson } from "../../api/inspection_schemas.js";
import { renderFields, renderTable } from "./render.js";
import type { Paint } from "./terminal.js";

const HEAD = ["term", "leader", "since (UTC)", "LSN", "suspected", "recruited", "promoted", "established", "by", "why"];

export function renderHistory({ terms }: HistoryJson): string {
  if (terms.length === 0) return "no leader yet: the cluster has not been founded";
  const rows = terms.flatMap((led) => {
    const { phases } = led;
    const row = [
      String(led.term),
      led.leader,
      moment(led.at),
      led.lsn ?? "-",
      ...[phases?.detect_ms, phases?.recruit_ms, phases?.promote_ms].map(cell),
      phases === null && !led.established ? "?" : cell(phases?.establish_ms),
      led.recruited === null ? "-" : led.recruited.join(","),
      whyOf(led),
    ];
    const changes = led.changes.map(({ number, state, at, cause }) => {
      const what = `rules ${number.join(".")} ${state}: ${cause}`;
      return ["", "", moment(at), "", "", "", "", "", "", what];
    });
    return [row, ...changes];
  });
  return renderTable(HEAD, rows);
}

function whyOf({ adopted, founding, cause }: HistoryJson["terms"][number]): string {
  // To the core an adoption is a failover that an operator has ordered.
  if (adopted === true) return `adopted: ${cause.replace(/^failover by an operator: /, "")}`;
  return founding === true ? `founded: ${cause}` : cause;
}

function cell(value: number | null | undefined): string {
  return typeof value === "number" ? `${value} ms` : "-";
}

function moment(iso: string): string {
  return iso.replace("T", " ").replace(/\.\d+Z$/, "");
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
