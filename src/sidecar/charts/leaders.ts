/** Draws the leadership timeline: one row per node, and a band across all rows for each write outage. */
import { outageLabel, outageLength } from "../../core/status/outages.js";
import { axisFraction, escapeHtml, formatTimestamp, percent, type Span, svgImage, ticks } from "./markup.js";
import type { LeadershipTimeline, Outage, TimelineEvent } from "./timeline.js";

const ROW = 34;
const EVENTS = 20;
const AXIS = 18;

/** @param nodes node names in row order. */
export function drawLeaders(timeline: LeadershipTimeline, nodes: readonly string[]): string {
  const { span, leaderPeriods, outages, events } = timeline;
  const formerLeaders = leaderPeriods.map(({ leader }) => leader).filter((id) => !nodes.includes(id));
  const rows = [...nodes, ...new Set(formerLeaders)];
  const bottom = EVENTS + rows.length * ROW;
  const lines = rows.map((id, i) => {
    const y = EVENTS + i * ROW;
    const led = leaderPeriods.filter(({ leader }) => leader === id).map((reign) => bar("led", reign, span, y + 17, 12));
    const name = `<text x="0" y="${y + 12}">${escapeHtml(id)}</text>`;
    return `${name}<rect class="track" x="0" width="100%" y="${y + 17}" height="12" rx="2"/>${led.join("")}`;
  });
  const out = outages.map((outage) => {
    return `<g><title>${escapeHtml(describeOutage(outage))}</title>${bar("out", outage, span, EVENTS, bottom - EVENTS)}</g>`;
  });
  const markers = events.map((event) => drawEventMarker(event, span));
  return svgImage(
    bottom + AXIS,
    describe(timeline),
    `${ticks(span, EVENTS, bottom)}${lines.join("")}${out.join("")}${markers.join("")}`,
  );
}

/** The rectangle gets a line on its left edge, so that a one-second outage is still visible on a scale of one day. */
function bar(kind: string, { fromMs, toMs }: Span, span: Span, y: number, height: number): string {
  const [from, to] = [axisFraction(fromMs, span), axisFraction(toMs, span)];
  const x = percent(from);
  const edge = `<line class="${kind}" x1="${x}" x2="${x}" y1="${y}" y2="${y + height}"/>`;
  return `<rect class="${kind}" x="${x}" width="${percent(to - from)}" y="${y}" height="${height}"/>${edge}`;
}

const SHAPES: Readonly<Record<TimelineEvent["kind"], string>> = {
  bootstrap: '<circle class="hollow" cy="8" r="4.5"/>',
  failover: '<path class="lost" d="M-4 4 4 12M4 4-4 12"/>',
  request: '<path class="mark" d="M-6 3H6L0 14Z"/>',
  ruleset: '<path class="mark" d="M0 2 6 8 0 14-6 8Z"/>',
};

export const EVENT_LABELS: Readonly<Record<TimelineEvent["kind"], string>> = {
  bootstrap: "bootstrap",
  failover: "failover",
  request: "operator request",
  ruleset: "ruleset change",
};

function drawEventMarker({ atMs, kind, description }: TimelineEvent, span: Span): string {
  const title = `<title>${escapeHtml(`${formatTimestamp(atMs)} UTC: ${description}`)}</title>`;
  return `<svg x="${percent(axisFraction(atMs, span))}" overflow="visible">${title}${SHAPES[kind]}</svg>`;
}

/** The legend of the leadership timeline. */
export function leadersLegend(): string {
  const shape = (body: string, description: string) =>
    `<span><svg class="drawing sign" width="16" height="16" aria-hidden="true">${body}</svg> ${escapeHtml(description)}</span>`;
  const markers = Object.entries(SHAPES).map(([kind, body]) =>
    shape(`<svg x="8" overflow="visible">${body}</svg>`, EVENT_LABELS[kind as TimelineEvent["kind"]]),
  );
  return `<p class="legend">${[
    shape('<rect class="led" y="3" width="16" height="11"/>', "leader"),
    shape('<rect class="out" width="16" height="16"/>', "write outage"),
    ...markers,
  ].join(" ")}</p>`;
}

function describeOutage(outage: Outage): string {
  const from = outage.from_unix_ms === null ? "" : `, from ${formatTimestamp(outage.from_unix_ms)} UTC`;
  return `${outageLabel(outage)} ${outageLength(outage)}${from}`;
}

function describe({ leaderPeriods, outages }: LeadershipTimeline): string {
  const led = leaderPeriods.map(({ leader, fromMs }) => `${leader} from ${formatTimestamp(fromMs)}`);
  const out = outages.map(describeOutage);
  const parts = [led.length === 0 ? "no known leader" : `Leaders (UTC): ${led.slice(-MAX_LISTED).join(", ")}`];
  return [...parts, ...out.slice(-MAX_LISTED)].join("; ");
}

/** Maximum number of entries in the accessible description. The table below the drawing lists all of them. */
const MAX_LISTED = 10;

export function eventsTable({ events, outages }: LeadershipTimeline): string {
  const rows = [
    ...events.map(({ atMs, kind, description }) => ({ atMs, kind: EVENT_LABELS[kind], description })),
    ...outages.map((outage) => ({ atMs: outage.fromMs, kind: outageLabel(outage), description: outageLength(outage) })),
  ].sort((a, b) => b.atMs - a.atMs);
  if (rows.length === 0) return "<p>No events.</p>";
  const cells = rows.map(
    ({ atMs, kind, description }) =>
      `<tr><td>${formatTimestamp(atMs)}</td><td>${escapeHtml(kind)}</td><td>${escapeHtml(description)}</td></tr>`,
  );
  return (
    `<table class="events"><thead><tr><th>time ` +
    `(UTC)</th><th>event</th><th>details</th></tr></thead><tbody>${cells.join("")}</tbody></table>`
  );
}
