/** `index.html` of a report: readable by itself, without a script and without a request to anybody. */

import { newestOf } from "../../admin/analysis/history.js";
import type { Gathered } from "../../admin/support_bundle/collect.js";
import type { NodeTold } from "../../admin/support_bundle/node_reports.js";
import type { Missing, NodeReportJson } from "../../api/support_bundle_schemas.js";
import { drawLag } from "../../drawing/lag.js";
import { drawLeaders, eventsTable, leadersLegend } from "../../drawing/leaders.js";
import { duration, HATCHINGS, moment, PAGE_STYLE, size, text } from "../../drawing/markup.js";
import { earliestMs, lastPart, pastOf } from "../../drawing/past.js";
import { drawPolicy, mayFail } from "../../drawing/policy.js";
import type { Machine } from "../../telemetry/machine.js";

/** The rest of the archive, as text. */
export interface Texts {
  readonly status: string;
  readonly explain: string;
  readonly history: string;
  /** By the path in the archive. */
  readonly logs: readonly (readonly [path: string, lines: string])[];
}

const POLICY = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'";
const DAY_MS = 86_400_000;
const HOUR_MS = 3_600_000;
/** Of each log; its file has all. */
const LINES_SHOWN = 200;

export function reportPage(gathered: Gathered, texts: Texts): string {
  const { cluster, atMs, version, explanation, missing } = gathered;
  const title = `${cluster ?? "unknown cluster"}: report of ${moment(atMs)} UTC`;
  const state = explanation?.state ?? "unreachable";
  const summary = explanation?.summary ?? "the configuration was refused, so no sidecar was asked";
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<meta http-equiv="content-security-policy" content="${POLICY}">
<title>${text(title)}</title>
<style>${PAGE_STYLE}</style>
</head>
<body>
${HATCHINGS}
<h1>${text(title)}</h1>
<main>
<p><span class="state ${state}">${text(summary)}</span></p>
${[...(explanation?.reasons ?? []), explanation?.next_step == null ? [] : `Next: ${explanation.next_step}`].flat().map(paragraph).join("")}
${missingList(missing)}
${drawings(gathered)}
<h2>Machines and versions</h2>
${machines(gathered)}
${folded("status", texts.status)}${folded("explain", texts.explain)}${folded("history", texts.history)}
${folded("configuration of this machine, without secrets", JSON.stringify(gathered.configuration, null, 2))}
<h2>Logs of the last hour</h2>
${texts.logs.map(([path, lines]) => folded(path, lines, path)).join("") || "<p>None could be had.</p>"}
</main>
<footer>Made by <code>quorate report</code> ${text(version)}. All times are in UTC.</footer>
</body>
</html>
`;
}

function paragraph(said: string): string {
  return `<p>${text(said)}</p>`;
}

function missingList(missing: readonly Missing[]): string {
  if (missing.length === 0) return "<p>Nothing is missing in this report.</p>";
  const items = missing.map(({ what, reason, next }) => {
    const command = next === null ? "" : `<p>To get it: <code>${text(next)}</code></p>`;
    return `<div class="next"><p><b>${text(what)}</b>: ${text(reason)}</p>${command}</div>`;
  });
  return `<h2>Missing in this report</h2>${items.join("")}`;
}

function drawings({ nodes, status, atMs }: Gathered): string {
  const ids = status?.nodes.map(({ id }) => id) ?? [];
  const sights = sightsOf(nodes.flatMap(({ report }) => report ?? []));
  const terms = newestOf(nodes.flatMap(({ history }) => history ?? []))?.terms ?? [];
  const past = pastOf({ span: lastPart(atMs, DAY_MS, earliestMs(terms, sights)), terms, sights });
  const policy = status === null ? "" : drawPolicy(status);
  const rules =
    status === null || policy === ""
      ? ""
      : `<section><h2>Who may fail now</h2>${policy}<p>${text(mayFail(status))}</p></section>`;
  const lag = drawLag(sights, ids, lastPart(atMs, HOUR_MS, sights[0]?.at_ms));
  const unknown = "<p>No sidecar tells: it remembers the last hour, and only while it runs.</p>";
  return `<h2>Who led, last day</h2>${drawLeaders(past, ids)}${leadersLegend()}
<details open><summary>What happened</summary><div class="wide">${eventsTable(past)}</div></details>
<div class="side">
${rules}
<section><h2>Behind the leader, last hour</h2>${sights.length === 0 ? unknown : lag}</section>
</div>`;
}

/** Those of the sidecar that has watched for the longest time. Another one adds what was before or after that. */
function sightsOf(reports: readonly NodeReportJson[]): NodeReportJson["sights"] {
  const [longest = [], ...others] = reports.map(({ sights }) => sights).sort((a, b) => b.length - a.length);
  const [first, last] = [longest[0]?.at_ms ?? 0, longest.at(-1)?.at_ms ?? 0];
  const [next = []] = others;
  return [
    ...next.filter(({ at_ms: atMs }) => atMs < first),
    ...longest,
    ...next.filter(({ at_ms: atMs }) => atMs > last),
  ];
}

const HEAD = ["", "Quorate", "Postgres", "system", "processors", "load", "memory free", "disks free", "clock", "up"];

function machines({ nodes, here, version }: Gathered): string {
  const rows = nodes.map(({ id, report, clockAheadMs }) =>
    report === null
      ? [id, "not told"]
      : [
          id,
          report.versions.quorate,
          report.versions.postgres ?? "none",
          ...figures(report.machine, clockText(clockAheadMs)),
        ],
  );
  const own = ["this machine", version, "", ...figures(here.machine, "")];
  const cells = [...rows, own].map((row) => `<tr>${row.map((cell) => `<td>${text(cell)}</td>`).join("")}</tr>`);
  const head = HEAD.map((name) => `<th>${name}</th>`).join("");
  return `<div class="wide"><table><thead><tr>${head}</tr></thead><tbody>${cells.join("")}</tbody></table></div>`;
}

function figures({ system, processors, load, memory, disks, up_s }: Machine, clock: string): string[] {
  const free = disks.map(({ free_bytes: bytes, total_bytes: total }) =>
    bytes === null || total === null ? "cannot be read" : `${size(bytes)} of ${size(total)}`,
  );
  // Folders of one disk have the same figures. machine.json names the folders.
  return [
    system,
    `${processors.count}${processors.model === null ? "" : ` × ${processors.model}`}`,
    load.join(" "),
    `${size(memory.available_bytes)} of ${size(memory.total_bytes)}`,
    [...new Set(free)].join(", "),
    clock,
    duration(up_s * 1000),
  ];
}

function clockText(aheadMs: NodeTold["clockAheadMs"]): string {
  if (aheadMs === null) return "";
  if (aheadMs === 0) return "agrees with this machine";
  return `${duration(Math.abs(aheadMs))} ${aheadMs > 0 ? "ahead of" : "behind"} this machine`;
}

function folded(name: string, content: string, path?: string): string {
  const lines = content.split("\n");
  const all =
    path !== undefined && lines.length > LINES_SHOWN
      ? `<p>The last ${LINES_SHOWN} lines; <a href="${text(path)}">all of them</a></p>`
      : "";
  return `<details><summary>${text(name)}</summary>${all}<pre>${text(lines.slice(-LINES_SHOWN).join("\n"))}</pre></details>`;
}
