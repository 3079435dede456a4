/** The dynamic sections of `/ui`. Each has an id, so that the page's script can replace it separately. */

import { withHint } from "../../core/failure.js";
import { clusterState, headline, isNodeHealthy } from "../../core/status/cluster_state.js";
import { SAMPLE_RETENTION_MS, type StatusSample } from "../../core/status/recent_samples.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { drawLag } from "../charts/lag.js";
import { drawLeaders, eventsTable, leadersLegend } from "../charts/leaders.js";
import { escapeHtml, formatByteSize, formatElapsed } from "../charts/markup.js";
import { describeFaultTolerance, drawPolicy } from "../charts/policy.js";
import { buildTimeline, earliestMs, recentSpan, type TimelineSources } from "../charts/timeline.js";

/** The data and texts of `quorate status` and `quorate history`. */
export interface PageReport {
  readonly status: StatusJson;
  readonly fields: readonly (readonly [string, string])[];
  /** Problems, hints and warnings, most urgent first. */
  readonly advice: readonly string[];
  readonly nodes: readonly {
    readonly node: StatusJson["nodes"][number];
    readonly postgres: string;
    readonly details: readonly string[];
  }[];
  /** Null if no node has provided it. */
  readonly history: Omit<TimelineSources, "span"> | null;
}

export interface PageContent extends PageReport {
  /** Unix time. */
  readonly nowMs: number;
  /** Oldest first. */
  readonly samples: readonly StatusSample[];
}

const DAY_MS = 86_400_000;
/** The time axis advances in steps of this size, because constantly moving charts are hard to read. */
const AXIS_STEP_MS = 10_000;
export const UNRESPONSIVE = "sidecar unresponsive";

export function renderUnresponsive(reason: string): string {
  return withHint(
    `<section id="now"><p><span class="state stuck">${UNRESPONSIVE}</span></p><p>${escapeHtml(reason)}; this node ` +
      "cannot report the cluster state",
    "open this page on another node.</p></section>",
    "open",
  );
}

export function renderPageBody(content: PageContent): string {
  const { status, fields, advice, nodes } = content;
  return `
<section id="now" role="status"><p><span class="state ${clusterState(status)}">${escapeHtml(headline(status))}</span></p>
${advice.map((line) => `<div class="next"><p>${escapeHtml(line)}</p></div>`).join("")}</section>
<section id="facts"><dl class="facts">${fields.map(([name, value]) => `<dt>${escapeHtml(name)}</dt><dd>${escapeHtml(value)}</dd>`).join("")}</dl></section>
<section id="nodes"><div class="wide" id="wide" tabindex="0" role="region" aria-label="Nodes"><table>
<thead><tr><th>node</th><th>role</th><th>PostgreSQL</th><th>flush LSN</th><th>lag</th><th>free disk</th><th>last contact</th></tr></thead>
<tbody>${nodes.map((row) => renderNodeRow(status, row)).join("")}</tbody>
</table></div></section>
${drawings(content)}`;
}

function drawings({ status, nowMs, samples, history }: PageContent): string {
  const toMs = Math.max(Math.floor(nowMs / AXIS_STEP_MS) * AXIS_STEP_MS, samples.at(-1)?.at_ms ?? 0);
  const hour = recentSpan(toMs, SAMPLE_RETENTION_MS, samples[0]?.at_ms);
  const ids = status.nodes.map(({ id }) => id);
  const policy = drawPolicy(status);
  const policySection = `<h2>Fault tolerance</h2>${policy}<p>${escapeHtml(describeFaultTolerance(status))}</p>`;
  const timeline =
    history && buildTimeline({ ...history, span: recentSpan(toMs, DAY_MS, earliestMs(history.terms, samples)) });
  const leaders =
    timeline === null
      ? "<p>Unknown: the history has not been read from any PostgreSQL server.</p>"
      : `${drawLeaders(timeline, ids)}${leadersLegend()}
<details id="events"><summary id="events-open">Event table</summary><div class="wide">${eventsTable(timeline)}</div></details>`;
  return `<div class="side" id="drawings">
<section id="policy">${policy === "" ? "" : policySection}</section>
<section id="lag"><h2>Replication lag, last hour (UTC)</h2>${drawLag(samples, ids, hour)}</section>
</div>
<section id="leaders"><h2>Leader history, last 24 hours (UTC)</h2>${leaders}</section>`;
}

function renderNodeRow(status: StatusJson, { node, postgres, details }: PageReport["nodes"][number]): string {
  const size = (bytes: number | null | undefined) => (bytes == null ? "" : formatByteSize(bytes));
  const age = node.seen_age_ms;
  const lastContact = age === null ? "never" : age < 1000 ? "now" : `${formatElapsed(age)} ago`;
  const role = node.reachable
    ? `${node.role}${node.role === "follower" && node.streaming ? ", streaming" : ""}`
    : "unreachable";
  const cells = [
    node.id,
    role,
    postgres,
    node.flush_lsn ?? "",
    size(node.lag_bytes),
    size(node.free_bytes),
    lastContact,
  ];
  const health = healthClass(status, node);
  const row = `<tr class="${health}${node.role === "leader" ? " leads" : ""}">${cells.map((cell) => `<td class="n">${escapeHtml(cell)}</td>`).join("")}</tr>`;
  // The reason gets its own row, so that it is readable without scrolling on a narrow screen.
  const why = details.map((detail) => `<p>${escapeHtml(detail)}</p>`).join("");
  return why === "" ? row : `${row}<tr class="${health} why"><td colspan="7">${why}</td></tr>`;
}

function healthClass(status: StatusJson, node: StatusJson["nodes"][number]): string {
  if (!node.reachable) return "down";
  return node.member === false || isNodeHealthy(status, node) ? "up" : "impaired";
}
