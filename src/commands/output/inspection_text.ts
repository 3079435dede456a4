/** The text output of `quorate history` and `quorate explain`. The support bundle contains both. */

import { outagesOf } from "../../admin_client/analysis/history.js";
import { describeSets } from "../../admin_client/analysis/what_if.js";
import { renderFields, renderTable } from "../../cli/output/render.js";
import type { Paint } from "../../cli/output/terminal.js";
import { PARTITION_HINT } from "../../core/hints.js";
import { operatorReason } from "../../core/messages/admin_requests.js";
import { TRUNCATED } from "../../core/messages/wal_tail.js";
import { mergeSuspensions, outageLabel, outageLength, type ReportedOutage } from "../../core/status/outages.js";
import { renderSilences } from "../../features/silences/text.js";
import type { ExplainJson, HistoryJson } from "../../json_output/inspection_schemas.js";
import type { RestoreRecordJson } from "../../json_output/restore.js";

const HEAD = [
  "term",
  "leader",
  "since (UTC)",
  "LSN",
  "suspected",
  "recruited",
  "promoted",
  "established",
  "by",
  "cause",
];

export function renderHistory(history: HistoryJson): string {
  const { terms, restores = [], node, cached_at } = history;
  if (terms.length === 0) return "no leader yet: the cluster has not been bootstrapped";
  const rows = terms.flatMap((entry, index) => {
    const { phases } = entry;
    const row = [
      String(entry.term),
      entry.leader,
      formatTimestamp(entry.at),
      entry.lsn ?? "-",
      ...[phases?.detect_ms, phases?.recruit_ms, phases?.promote_ms].map(formatPhase),
      phases === null && !entry.established ? "?" : formatPhase(phases?.establish_ms),
      entry.recruited === null ? "-" : entry.recruited.join(","),
      describeCause(entry),
    ];
    const changes = entry.changes.map(({ number, state, at, cause }) => {
      const what = `ruleset ${number.join(".")} ${state}: ${cause}`;
      return ["", "", formatTimestamp(at), "", "", "", "", "", "", what];
    });
    // A restore has a term of its own, which has no leader. After a bootstrap from a backup, it has the first ruleset.
    const before = restores.filter(({ term }) => term <= entry.term && term > (terms[index - 1]?.term ?? 0));
    return [...before.map(restoreRow), ...(before.at(-1)?.term === entry.term ? [] : [row]), ...changes];
  });
  const outages = mergeSuspensions(outagesOf(history)).map(outageRow);
  const diverged = (history.diverged_wal ?? []).map(({ node, timeline, end_lsn, code, detail }) => [
    ...[node, String(timeline), end_lsn],
    ...(code === TRUNCATED ? ["truncation", detail] : ["rewind or clone", `${code}: ${detail}`]),
  ]);
  const lost = (history.lost_slots ?? []).map(({ slot_name, database, term }) => [
    slot_name,
    database ?? "-",
    String(term),
  ]);
  const table = (head: string[], body: string[][]) => (body.length === 0 ? [] : [renderTable(head, body)]);
  const parts = [
    renderTable(HEAD, rows),
    ...table(OUTAGE_HEAD, outages),
    ...table(DIVERGED_HEAD, diverged),
    ...table(LOST_SLOT_HEAD, lost),
  ];
  if (cached_at !== undefined)
    parts.push(`PostgreSQL is not running on ${node}; its history was read at ${formatTimestamp(cached_at)} UTC`);
  return parts.join("\n\n");
}

const DIVERGED_HEAD = ["diverged node", "timeline", "end of WAL", "rejoins by", "detail"];
const LOST_SLOT_HEAD = ["lost logical slot", "database", "missing since term"];
const OUTAGE_HEAD = ["write outage", "from (UTC)", "until (UTC)", "ended in term"];

function outageRow({ count, ...outage }: ReportedOutage & { readonly count: number }): string[] {
  const time = (ms: number | null) => (ms === null ? "-" : formatTimestamp(new Date(ms).toISOString()));
  return [
    `${outageLabel(outage)}${count > 1 ? ` ${count} times, in all` : ""} ${outageLength(outage)}`,
    time(outage.from_unix_ms),
    time(outage.to_unix_ms),
    String(outage.term ?? "-"),
  ];
}

function restoreRow({ term, node, at, cause, target, position, previous }: RestoreRecordJson): string[] {
  const replaced = previous === null ? "" : `; replaced timeline ${previous.timeline} at ${previous.lsn}`;
  const what = `${cause}; data of ${node} from ${target}, on timeline ${position.timeline}${replaced}`;
  return [String(term), "-", formatTimestamp(at), position.lsn, "-", "-", "-", "-", "-", what];
}

function describeCause({ adopted, founding, cause }: HistoryJson["terms"][number]): string {
  // The core records an adoption as a manual failover.
  if (adopted === true) return `adopted: ${operatorReason(cause) ?? cause}`;
  return founding === true ? `bootstrap: ${cause}` : cause;
}

function formatPhase(value: number | null | undefined): string {
  return typeof value === "number" ? `${value} ms` : "-";
}

function formatTimestamp(iso: string): string {
  return iso.replace("T", " ").replace(/\.\d+Z$/, "");
}

export function renderExplanation(explanation: ExplainJson, paint: Paint): string {
  const { cluster, summary, reasons, enough, next_step, writable, nodes } = explanation;
  const colour = explanation.state === "healthy" ? "green" : writable ? "yellow" : "red";
  const lines = [`${cluster}: ${paint(colour, summary)}`];
  // With --without, show only the simulation.
  if (explanation.what_if !== undefined) return [...lines, "", explanation.what_if.says].join("\n");
  if (reasons.length > 0) lines.push("", ...reasons.map((reason) => `  ${reason}`));
  if (enough.length > 0) lines.push("", `nodes needed for a quorum: ${describeSets(enough)}`);
  if (next_step !== null) lines.push(`next: ${next_step}`);
  const unresponsive = nodes.filter(({ id, answers }) => !answers && enough.flat().includes(id)).map(({ id }) => id);
  if (unresponsive.length > 0)
    lines.push(
      PARTITION_HINT,
      `only if these nodes are permanently lost: quorate force-remove ${unresponsive.join(" ")} --dry-run shows the possible ` +
        "data loss",
    );
  if (writable && explanation.leader !== null) lines.push("", formatToleratedFailures(explanation));
  if (explanation.successors !== undefined) lines.push("", `could take over: ${explanation.successors}`);
  if (explanation.copies !== undefined) lines.push("", `copies of the data: ${explanation.copies}`);
  if (explanation.elected != null) lines.push("", electedText(explanation.elected));
  if (explanation.silences !== undefined) lines.push("", renderSilences(explanation.silences));
  lines.push("", "state reported by each node:", indent(renderFields(nodes.map(({ id, says }) => [id, says]))));
  return lines.join("\n");
}

function electedText({ leader, term, at, cause, chosen }: NonNullable<ExplainJson["elected"]>): string {
  const since = `${at.replace("T", " ").replace(/\.\d+Z$/, "")} UTC`;
  return (
    `${leader} has been the leader in term ${term} since ${since}: ` +
    `${cause}${chosen === null ? "" : `\n  chosen because ${chosen}`}`
  );
}

function formatToleratedFailures({ leader, may_die: { without_pause, with_failover } }: ExplainJson): string {
  const followers = without_pause.length === 0 ? "none: one more failure blocks commits" : describeSets(without_pause);
  const withLeader =
    with_failover.length === 0
      ? `none: if ${leader} fails, no node that is fit to take over can be elected`
      : `${describeSets(with_failover)}, after a failover`;
  return `failures tolerated now:\n${indent(
    renderFields([
      ["followers", followers],
      ["including the leader", withLeader],
    ]),
  )}`;
}

function indent(text: string): string {
  return text.replace(/^/gm, "  ");
}
