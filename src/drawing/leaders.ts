/** Draws the leadership timeline: one row per node, and a band across all rows for each write outage. */
import { duration, moment, percent, picture, placeOf, type Span, text, ticks } from "./markup.js";
import type { Past, PastEvent } from "./past.js";

const ROW = 34;
const EVENTS = 20;
const AXIS = 18;
const OUTAGE_LABELS = { no_leader: "no leader", commits_blocked: "commits blocked" } as const;

/** @param nodes node names in row order. */
export function drawLeaders(past: Past, nodes: readonly string[]): string {
  const { span, reigns, outages, events } = past;
  const former = reigns.map(({ leader }) => leader).filter((id) => !nodes.includes(id));
  const rows = [...nodes, ...new Set(former)];
  const bottom = EVENTS + rows.length * ROW;
  const lines = rows.map((id, i) => {
    const y = EVENTS + i * ROW;
    const led = reigns.filter(({ leader }) => leader === id).map((reign) => bar("led", reign, span, y + 17, 12));
    const name = `<text x="0" y="${y + 12}">${text(id)}</text>`;
    return `${name}<rect class="track" x="0" width="100%" y="${y + 17}" height="12" rx="2"/>${led.join("")}`;
  });
  const out = outages.map((outage) => {
    const says = `${OUTAGE_LABELS[outage.why]} for ${duration(outage.toMs - outage.fromMs)}, from ${moment(outage.fromMs)} UTC`;
    return `<g><title>${text(says)}</title>${bar("out", outage, span, EVENTS, bottom - EVENTS)}</g>`;
  });
  const marks = events.map((event) => markOf(event, span));
  return picture(
    bottom + AXIS,
    describe(past),
    `${ticks(span, EVENTS, bottom)}${lines.join("")}${out.join("")}${marks.join("")}`,
  );
}

/** The rectangle gets a line on its left edge, so that a one-second outage is still visible on a scale of one day. */
function bar(kind: string, { fromMs, toMs }: Span, span: Span, y: number, height: number): string {
  const [from, to] = [placeOf(fromMs, span), placeOf(toMs, span)];
  const x = percent(from);
  const edge = `<line class="${kind}" x1="${x}" x2="${x}" y1="${y}" y2="${y + height}"/>`;
  return `<rect class="${kind}" x="${x}" width="${percent(to - from)}" y="${y}" height="${height}"/>${edge}`;
}

const SHAPES: Readonly<Record<PastEvent["kind"], string>> = {
  founded: '<circle class="hollow" cy="8" r="4.5"/>',
  failover: '<path class="lost" d="M-4 4 4 12M4 4-4 12"/>',
  order: '<path class="mark" d="M-6 3H6L0 14Z"/>',
  rules: '<path class="mark" d="M0 2 6 8 0 14-6 8Z"/>',
};

export const KINDS: Readonly<Record<PastEvent["kind"], string>> = {
  founded: "bootstrap",
  failover: "failover",
  order: "operator request",
  rules: "ruleset change",
};

function markOf({ atMs, kind, says }: PastEvent, span: Span): string {
  const title = `<title>${text(`${moment(atMs)} UTC: ${says}`)}</title>`;
  return `<svg x="${percent(placeOf(atMs, span))}" overflow="visible">${title}${SHAPES[kind]}</svg>`;
}

/** The legend of the leadership timeline. */
export function leadersLegend(): string {
  const shape = (body: string, says: string) =>
    `<span><svg class="drawing sign" width="16" height="16" aria-hidden="true">${body}</svg> ${text(says)}</span>`;
  const marks = Object.entries(SHAPES).map(([kind, body]) =>
    shape(`<svg x="8" overflow="visible">${body}</svg>`, KINDS[kind as PastEvent["kind"]]),
  );
  return `<p class="legend">${[
    shape('<rect class="led" y="3" width="16" height="11"/>', "leader"),
    shape('<rect class="out" width="16" height="16"/>', "write outage"),
    ...marks,
  ].join(" ")}</p>`;
}

function describe({ reigns, outages }: Past): string {
  const led = reigns.map(({ leader, fromMs }) => `${leader} from ${moment(fromMs)}`);
  const out = outages.map(
    ({ fromMs, toMs, why }) => `${OUTAGE_LABELS[why]} for ${duration(toMs - fromMs)} from ${moment(fromMs)}`,
  );
  const shown = [led.length === 0 ? "no known leader" : `Leaders (UTC): ${led.slice(-LISTED).join(", ")}`];
  return [...shown, ...out.slice(-LISTED)].join("; ");
}

/** Maximum number of entries in the accessible description. The table below the drawing lists all of them. */
const LISTED = 10;

export function eventsTable({ events, outages }: Past): string {
  const rows = [
    ...events.map(({ atMs, kind, says }) => ({ atMs, kind: KINDS[kind], says })),
    ...outages.map(({ fromMs, toMs, why }) => ({
      atMs: fromMs,
      kind: OUTAGE_LABELS[why],
      says: `for ${duration(toMs - fromMs)}`,
    })),
  ].sort((a, b) => b.atMs - a.atMs);
  if (rows.length === 0) return "<p>No events.</p>";
  const cells = rows.map(
    ({ atMs, kind, says }) => `<tr><td>${moment(atMs)}</td><td>${text(kind)}</td><td>${text(says)}</td></tr>`,
  );
  return (
    `<table class="events"><thead><tr><th>time ` +
    `(UTC)</th><th>event</th><th>details</th></tr></thead><tbody>${cells.join("")}</tbody></table>`
  );
}
