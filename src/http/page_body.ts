/** The dynamic sections of `/ui`. Each has an id, so that the page's script can replace it separately. */

import type { Snapshot } from "../api/status_snapshot.js";
import { clusterState, hasPostgres, headline } from "../core/status/cluster_state.js";
import { SAMPLE_RETENTION_MS, type StatusSample } from "../core/status/recent_samples.js";
import { drawLag } from "../drawing/lag.js";
import { drawLeaders, eventsTable, leadersLegend } from "../drawing/leaders.js";
import { escapeHtml, formatByteSize } from "../drawing/markup.js";
import { drawPolicy } from "../drawing/policy.js";
import { buildTimeline, earliestMs, type ReportedTerm, recentSpan } from "../drawing/timeline.js";
import type { ViewResult } from "./view.js";

/** Recent history that this sidecar holds in memory. */
export interface RecentActivity {
  /** Unix time. */
  readonly nowMs: number;
  /** Oldest first. */
  readonly samples: readonly StatusSample[];
  /** The terms of the last day, oldest first. Empty until they have been read from PostgreSQL. */
  readonly terms: readonly ReportedTerm[];
}

const DAY_MS = 86_400_000;
/** The time axis advances in steps of this size, because constantly moving charts are hard to read. */
const AXIS_STEP_MS = 10_000;

export function renderPageBody(viewResult: ViewResult, recent: RecentActivity): string {
  return viewResult.kind === "stuck"
    ? renderUnresponsive(viewResult.reason)
    : clusterBody(viewResult.view.cluster(), recent);
}

function renderUnresponsive(reason: string): string {
  return (
    `<section id="now"><p><span class="state stuck">sidecar unresponsive</span></p><p>${escapeHtml(reason)}; this node ` +
    "cannot report the cluster state. Hint: open this page on another node.</p></section>"
  );
}

function clusterBody(status: Snapshot, recent: RecentActivity): string {
  const state = clusterState(status);
  const leaderText =
    status.leader === null ? "none" : `${status.leader}${status.established ? "" : ", not yet established"}`;
  const facts: readonly (readonly [string, string])[] = [
    ["leader", leaderText],
    ["term", String(status.term ?? "none yet")],
    ["policy", status.ruleset === null ? "none yet" : policyText(status.ruleset)],
    ["quorum LSN", status.quorum_lsn ?? "unknown on this node"],
    ["tolerated failures", setsText(status.survives)],
    ["connection URI", status.uri ?? "not available yet"],
  ];
  return `
<section id="now" role="status"><p><span class="state ${state}">${escapeHtml(headline(status))}</span></p>
${adviceText(status)}</section>
<section id="facts"><dl class="facts">${facts.map(([name, value]) => `<dt>${name}</dt><dd>${escapeHtml(value)}</dd>`).join("")}</dl></section>
<section id="nodes"><div class="wide" id="wide" tabindex="0" role="region" aria-label="Nodes"><table>
<thead><tr><th>node</th><th>role</th><th>PostgreSQL</th><th>flush LSN</th><th>lag</th><th>free disk</th><th>last contact</th></tr></thead>
<tbody>${status.nodes.map(renderNodeRow).join("")}</tbody>
</table></div></section>
${drawings(status, recent)}`;
}

function drawings(status: Snapshot, { nowMs, samples, terms }: RecentActivity): string {
  const toMs = Math.max(Math.floor(nowMs / AXIS_STEP_MS) * AXIS_STEP_MS, samples.at(-1)?.at_ms ?? 0);
  const hour = recentSpan(toMs, SAMPLE_RETENTION_MS, samples[0]?.at_ms);
  const ids = status.nodes.map(({ id }) => id);
  const timeline = buildTimeline({ span: recentSpan(toMs, DAY_MS, earliestMs(terms, samples)), terms, samples });
  const policy = drawPolicy(status);
  const policySection = `<h2>Fault tolerance</h2>${policy}`;
  return `<div class="side" id="drawings">
<section id="policy">${policy === "" ? "" : policySection}</section>
<section id="lag"><h2>Replication lag, last hour</h2>${drawLag(samples, ids, hour)}</section>
</div>
<section id="leaders"><h2>Leader history, last 24 hours</h2>${drawLeaders(timeline, ids)}${leadersLegend()}
<details id="events"><summary id="events-open">Event table</summary><div class="wide">${eventsTable(timeline)}</div></details></section>`;
}

function policyText({ policy, cohort, decided }: NonNullable<Snapshot["ruleset"]>): string {
  const rule = typeof policy === "string" ? policy : JSON.stringify(policy);
  return `${rule} of ${cohort.join(", ")}${decided ? "" : ", not yet stored by a quorum"}`;
}

function setsText(sets: readonly (readonly string[])[]): string {
  return sets.length === 0 ? "none" : sets.map((set) => set.join(" and ")).join(", or ");
}

/** Current problems with their hints, most urgent first. */
function adviceText({ blocked, paused, orders, nodes }: Snapshot): string {
  const resume = {
    reason: "automatic failover is paused: a failed leader will not be replaced",
    next: "quorate resume",
  };
  const notices = [
    ...(blocked === null ? [] : [{ reason: blocked.reason, next: blocked.next_step }]),
    ...(paused ? [resume] : []),
    // A job, such as the nightly backup, is not a problem.
    ...orders
      .filter(({ job }) => job === undefined)
      .map(({ order, waits_for, cancellable }) => ({
        reason: `request in progress: ${order}${waits_for === null ? "" : `; waiting: ${waits_for}`}`,
        next: cancellable ? "wait for the request to finish, or run quorate cancel" : "wait for the request to finish",
      })),
    ...nodes.flatMap(({ id, troubles }) =>
      (troubles ?? []).map((problem) => ({ reason: `${id}: ${problem.text}`, next: problem.next })),
    ),
  ];
  return notices
    .map(({ reason, next }) => `<div class="next"><p>${escapeHtml(reason)}</p><p>Hint: ${escapeHtml(next)}</p></div>`)
    .join("");
}

function renderNodeRow(node: Snapshot["nodes"][number]): string {
  const lag = node.lag_bytes === null ? "" : `${node.lag_bytes} B`;
  const free = node.free_bytes === null ? "" : formatByteSize(node.free_bytes);
  const lastContact = node.seen_age_ms === null ? "never" : node.seen_age_ms === 0 ? "" : `${node.seen_age_ms} ms ago`;
  const streams = node.role === "follower" && node.streaming ? ", streaming" : "";
  const percent = node.rejoin?.percent;
  const work = node.rejoin?.work;
  const from =
    work == null || typeof percent !== "number" ? "" : ` from ${work.source}, ${work.phase.replaceAll("_", " ")}`;
  const processState = hasPostgres(node) || node.postgres !== "running" ? (node.postgres ?? "unknown") : "none";
  const postgres = `${processState}${typeof percent === "number" ? `, ${percent} %${from}` : ""}`;
  const cells = [node.id, `${node.role}${streams}`, postgres, node.flush_lsn ?? "", lag, free, lastContact];
  const row = `<tr${node.role === "leader" ? ' class="leads"' : ""}>${cells.map((cell) => `<td class="n">${escapeHtml(cell)}</td>`).join("")}</tr>`;
  // The reason gets its own row, so that it is readable without scrolling on a narrow screen.
  const reasonRow =
    node.why_not === null ? "" : `<tr class="why"><td colspan="7"><p>${escapeHtml(node.why_not)}</p></td></tr>`;
  return row + reasonRow;
}
