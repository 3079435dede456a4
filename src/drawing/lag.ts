/** Draws replication lag over time: one small chart per node, all on the same scale. */

import { lookUp } from "../core/look_up.js";
import type { Sight } from "../core/status/lately.js";
import { cut, percent, picture, placeOf, type Span, size, text, ticks } from "./markup.js";
import { SIGHT_LASTS_MS } from "./past.js";

const ROW = 52;
const CHART = 30;
const AXIS = 18;
/** Width reserved for the longest summary text, in pixels. */
const FIGURES = 180;
/** Size of a chart's viewBox. The chart is stretched to the page width. */
const WIDE = 1000;
const HIGH = 100;
/** Normal lag of a healthy standby. The scale is nearly flat below this. */
const USUAL_BYTES = 64 * 1024;
/** The scale extends to at least one WAL segment, so that insignificant lag looks small. */
const TOP_MIN_BYTES = 16 * 1024 * 1024;

interface Stretch extends Span {
  /** Null if the node was unreachable or there was no leader to compare with. */
  readonly bytes: number | null;
}

export function drawLag(sights: readonly Sight[], nodes: readonly string[], span: Span): string {
  const all = nodes.map((id) => ({ id, stretches: stretchesOf(sights, id, span) }));
  const most = Math.max(TOP_MIN_BYTES, ...all.map(({ stretches }) => mostOf(stretches) ?? 0));
  const bottom = nodes.length * ROW;
  const rows = all.map(({ id, stretches }, i) => {
    const y = i * ROW;
    const name = cut(0, y, ROW, FIGURES, `<text y="13">${text(id)}</text>`);
    const says = `${name}<text class="small" x="100%" y="${y + 13}" text-anchor="end">${text(figures(stretches))}</text>`;
    return `${says}${chart(stretches, span, most, y + 18)}`;
  });
  const described = all.map(({ id, stretches }) => `${id}: ${figures(stretches)}`).join("; ");
  return picture(bottom + AXIS, `Replication lag: ${described}`, `${ticks(span, 0, bottom)}${rows.join("")}`);
}

function stretchesOf(sights: readonly Sight[], id: string, { fromMs, toMs }: Span): readonly Stretch[] {
  return sights.flatMap(({ at_ms: atMs, behind }, i) => {
    const endMs = Math.min(sights[i + 1]?.at_ms ?? toMs, atMs + SIGHT_LASTS_MS, toMs);
    return endMs <= fromMs ? [] : [{ fromMs: atMs, toMs: endMs, bytes: lookUp(behind, id) ?? null }];
  });
}

function mostOf(stretches: readonly Stretch[]): number | null {
  const known = stretches.flatMap(({ bytes }) => (bytes === null ? [] : [bytes]));
  return known.length === 0 ? null : Math.max(...known);
}

function figures(stretches: readonly Stretch[]): string {
  const most = mostOf(stretches);
  if (most === null) return "unknown";
  const now = stretches.at(-1)?.bytes ?? null;
  return `${now === null ? "unknown now" : `${size(now)} now`}, max ${size(most)}`;
}

/** Logarithmic, so that a lag of a few megabytes is still visible next to one of 100 GB. */
function heightOf(bytes: number, most: number): number {
  return Math.log(1 + bytes / USUAL_BYTES) / Math.log(1 + most / USUAL_BYTES);
}

function chart(stretches: readonly Stretch[], span: Span, most: number, y: number): string {
  const track = `<rect class="track" x="0" width="100%" y="${y}" height="${CHART}"/>`;
  const unheard = stretches
    .filter(({ bytes }) => bytes === null)
    .map(({ fromMs, toMs }) => {
      const [from, to] = [placeOf(fromMs, span), placeOf(toMs, span)];
      return `<rect class="unheard" x="${percent(from)}" width="${percent(to - from)}" y="${y}" height="${CHART}"/>`;
    });
  const areas = runsOf(stretches).map((run) => {
    const x = (ms: number) => Math.round(placeOf(ms, span) * WIDE * 10) / 10;
    const tops = run.map(({ fromMs, toMs, bytes }) => {
      const top = Math.round(HIGH * (1 - heightOf(bytes ?? 0, most)));
      return `L${x(fromMs)} ${top}H${x(toMs)}`;
    });
    const [first, last] = [run[0]?.fromMs ?? 0, run.at(-1)?.toMs ?? 0];
    return `<path class="lag" d="M${x(first)} ${HIGH}${tops.join("")}L${x(last)} ${HIGH}Z"/>`;
  });
  const stretched = `<svg x="0" y="${y}" width="100%" height="${CHART}" viewBox="0 0 ${WIDE} ${HIGH}" preserveAspectRatio="none">${areas.join("")}</svg>`;
  return `${track}${unheard.join("")}${stretched}`;
}

/** Groups the intervals with known lag into contiguous runs. */
function runsOf(stretches: readonly Stretch[]): readonly (readonly Stretch[])[] {
  const runs: Stretch[][] = [];
  let endMs = Number.NaN;
  for (const stretch of stretches) {
    if (stretch.bytes === null) continue;
    if (stretch.fromMs === endMs) runs.at(-1)?.push(stretch);
    else runs.push([stretch]);
    endMs = stretch.toMs;
  }
  return runs;
}
