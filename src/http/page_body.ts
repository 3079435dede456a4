/** The dynamic sections of `/ui`. Each has an id, so that the page's script can replace it separately. */

import type { Snapshot } from "../api/status_snapshot.js";
import { clusterState, hasPostgres, headline } from "../core/status/cluster_state.js";
import { SIGHTS_KEPT_MS, type Sight } from "../core/status/lately.js";
import { drawLag } from "../drawing/lag.js";
import { drawLeaders, eventsTable, leadersLegend } from "../drawing/leaders.js";
import { size, text } from "../drawing/markup.js";
import { earliestMs, lastPart, pastOf, type TermTold } from "../drawing/past.js";
import { drawPolicy } from "../drawing/policy.js";
import type { Look } from "./view.js";

/** Recent history that this sidecar holds in memory. */
export interface Lately {
  /** Unix time. */
  readonly nowMs: number;
  /** Oldest first. */
  readonly sights: readonly Sight[];
  /** The terms of the last day, oldest first. Empty until they have been read from PostgreSQL. */
  readonly terms: readonly TermTold[];
}

const DAY_MS = 86_400_000;
/** The time axis advances in steps of this size, because constantly moving charts are hard to read. */
const MOVES_MS = 10_000;

export function bodyOf(look: Look, lately: Lately): string {
  return look.kind === "stuck" ? stuck(look.reason) : clusterBody(look.view.cluster(), lately);
}

function stuck(reason: string): string {
  return (
    `<section id="now"><p><span class="state stuck">sidecar unresponsive</span></p><p>${text(reason)}; this node ` +
    "cannot report the cluster state. Hint: open this page on another node.</p></section>"
  );
}

function clusterBody(status: Snapshot, lately: Lately): string {
  const state = clusterState(status);
  const leads =
    status.leader === null ? "none" : `${status.leader}${status.established ? "" : ", not yet established"}`;
  const facts: readonly (readonly [string, string])[] = [
    ["leader", leads],
    ["term", String(status.term ?? "none yet")],
    ["policy", status.ruleset === null ? "none yet" : policyText(status.ruleset)],
    ["quorum LSN", status.quorum_lsn ?? "unknown on this node"],
    ["tolerated failures", setsText(status.survives)],
    ["connection URI", status.uri ?? "not available yet"],
  ];
  return `
<section id="now" role="status"><p><span class="state ${state}">${text(headline(status))}</span></p>
${adviceText(status)}</section>
<section id="facts"><dl class="facts">${facts.map(([name, value]) => `<dt>${name}</dt><dd>${text(value)}</dd>`).join("")}</dl></section>
<section id="nodes"><div class="wide" id="wide" tabindex="0" role="region" aria-label="Nodes"><table>
<thead><tr><th>node</th><th>role</th><th>PostgreSQL</th><th>flush LSN</th><th>lag</th><th>free disk</th><th>last contact</th></tr></thead>
<tbody>${status.nodes.map(rowOf).join("")}</tbody>
</table></div></section>
${drawings(status, lately)}`;
}

function drawings(status: Snapshot, { nowMs, sights, terms }: Lately): string {
  const toMs = Math.max(Math.floor(nowMs / MOVES_MS) * MOVES_MS, sights.at(-1)?.at_ms ?? 0);
  const hour = lastPart(toMs, SIGHTS_KEPT_MS, sights[0]?.at_ms);
  const ids = status.nodes.map(({ id }) => id);
  const past = pastOf({ span: lastPart(toMs, DAY_MS, earliestMs(terms, sights)), terms, sights });
  const policy = drawPolicy(status);
  const rules = `<h2>Fault tolerance</h2>${policy}`;
  return `<div class="side" id="drawings">
<section id="policy">${policy === "" ? "" : rules}</section>
<section id="lag"><h2>Replication lag, last hour</h2>${drawLag(sights, ids, hour)}</section>
</div>
<section id="leaders"><h2>Leader history, last 24 hours</h2>${drawLeaders(past, ids)}${leadersLegend()}
<details id="events"><summary id="events-open">Event table</summary><div class="wide">${eventsTable(past)}</div></details></section>`;
}

function policyText({ policy, cohort, decided }: NonNullable<Snapshot["ruleset"]>): string {
  const rule = typeof policy === "string" ? policy : JSON.stringify(policy);
  return `${rule} of ${cohort.join(", ")}${decided ? "" : ", not yet decided"}`;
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
  const told = [
    ...(blocked === null ? [] : [{ reason: blocked.reason, next: blocked.next_step }]),
    ...(paused ? [resume] : []),
    ...orders.map(({ order, waits_for, cancellable }) => ({
      reason: `request in progress: ${order}${waits_for === null ? "" : `; waiting: ${waits_for}`}`,
      next: cancellable ? "wait for the request to finish, or run quorate cancel" : "wait for the request to finish",
    })),
    ...nodes.flatMap(({ id, troubles }) =>
      (troubles ?? []).map((trouble) => ({ reason: `${id}: ${trouble.text}`, next: trouble.next })),
    ),
  ];
  return told
    .map(({ reason, next }) => `<div class="next"><p>${text(reason)}</p><p>Hint: ${text(next)}</p></div>`)
    .join("");
}

function rowOf(node: Snapshot["nodes"][number]): string {
  const behind = node.lag_bytes === null ? "" : `${node.lag_bytes} B`;
  const free = node.free_bytes === null ? "" : size(node.free_bytes);
  const heard = node.seen_age_ms === null ? "never" : node.seen_age_ms === 0 ? "" : `${node.seen_age_ms} ms ago`;
  const streams = node.role === "follower" && node.streaming ? ", streaming" : "";
  const percent = node.rejoin?.percent;
  const work = node.rejoin?.work;
  const from =
    work == null || typeof percent !== "number" ? "" : ` from ${work.source}, ${work.phase.replaceAll("_", " ")}`;
  const does = hasPostgres(node) || node.postgres !== "running" ? (node.postgres ?? "unknown") : "none";
  const postgres = `${does}${typeof percent === "number" ? `, ${percent} %${from}` : ""}`;
  const cells = [node.id, `${node.role}${streams}`, postgres, node.flush_lsn ?? "", behind, free, heard];
  const row = `<tr${node.role === "leader" ? ' class="leads"' : ""}>${cells.map((cell) => `<td class="n">${text(cell)}</td>`).join("")}</tr>`;
  // The reason gets its own row, so that it is readable without scrolling on a narrow screen.
  const why = node.why_not === null ? "" : `<tr class="why"><td colspan="7"><p>${text(node.why_not)}</p></td></tr>`;
  return row + why;
}
