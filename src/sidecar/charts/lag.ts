/** Draws replication lag over time: one small chart per node, all on the same scale. */

import { lookUp } from "../../core/lookup.js";
import type { StatusSample } from "../../core/status/recent_samples.js";
import { axisFraction, clipText, escapeHtml, formatByteSize, percent, type Span, svgImage, ticks } from "./markup.js";

/** A sample is valid until the next one, but at most this long, because the sidecar may have been down in between. */
const SAMPLE_VALID_MS = 25_000;
const ROW = 52;
const CHART = 30;
const AXIS = 18;
/** Width reserved for the longest summary text, in pixels. */
const SUMMARY_WIDTH = 180;
/** Size of a chart's viewBox. The chart is stretched to the page width. */
const VIEWBOX_WIDTH = 1000;
const VIEWBOX_HEIGHT = 100;
/** Normal lag of a healthy standby. The scale is nearly flat below this. */
const NORMAL_LAG_BYTES = 64 * 1024;
/** The scale extends to at least one WAL segment, so that insignificant lag looks small. */
const TOP_MIN_BYTES = 16 * 1024 * 1024;

interface LagInterval extends Span {
  /** Null if the node was unreachable or there was no leader to compare with. */
  readonly bytes: number | null;
}

export function drawLag(samples: readonly StatusSample[], nodes: readonly string[], span: Span): string {
  const all = nodes.map((id) => ({ id, intervals: lagIntervals(samples, id, span) }));
  const maxBytes = Math.max(TOP_MIN_BYTES, ...all.map(({ intervals }) => maxLag(intervals) ?? 0));
  const bottom = nodes.length * ROW;
  const rows = all.map(({ id, intervals }, i) => {
    const y = i * ROW;
    const name = clipText(0, y, ROW, SUMMARY_WIDTH, `<text y="13">${escapeHtml(id)}</text>`);
    const label = `${name}<text class="small" x="100%" y="${y + 13}" text-anchor="end">${escapeHtml(formatLagSummary(intervals))}</text>`;
    return `${label}${chart(intervals, span, maxBytes, y + 18)}`;
  });
  const described = all.map(({ id, intervals }) => `${id}: ${formatLagSummary(intervals)}`).join("; ");
  return svgImage(bottom + AXIS, `Replication lag: ${described}`, `${ticks(span, 0, bottom)}${rows.join("")}`);
}

function lagIntervals(samples: readonly StatusSample[], id: string, { fromMs, toMs }: Span): readonly LagInterval[] {
  return samples.flatMap(({ at_ms: atMs, behind }, i) => {
    const endMs = Math.min(samples[i + 1]?.at_ms ?? toMs, atMs + SAMPLE_VALID_MS, toMs);
    return endMs <= fromMs ? [] : [{ fromMs: atMs, toMs: endMs, bytes: lookUp(behind, id) ?? null }];
  });
}

function maxLag(intervals: readonly LagInterval[]): number | null {
  const known = intervals.flatMap(({ bytes }) => (bytes === null ? [] : [bytes]));
  return known.length === 0 ? null : Math.max(...known);
}

function formatLagSummary(intervals: readonly LagInterval[]): string {
  const maxBytes = maxLag(intervals);
  if (maxBytes === null) return "unknown";
  const now = intervals.at(-1)?.bytes ?? null;
  return `${now === null ? "unknown now" : `${formatByteSize(now)} now`}, max ${formatByteSize(maxBytes)}`;
}

/** Logarithmic, so that a lag of a few megabytes is still visible next to one of 100 GB. */
function heightOf(bytes: number, maxBytes: number): number {
  return Math.log(1 + bytes / NORMAL_LAG_BYTES) / Math.log(1 + maxBytes / NORMAL_LAG_BYTES);
}

function chart(intervals: readonly LagInterval[], span: Span, maxBytes: number, y: number): string {
  const track = `<rect class="track" x="0" width="100%" y="${y}" height="${CHART}"/>`;
  const unknownAreas = intervals
    .filter(({ bytes }) => bytes === null)
    .map(({ fromMs, toMs }) => {
      const [from, to] = [axisFraction(fromMs, span), axisFraction(toMs, span)];
      return `<rect class="unreachable" x="${percent(from)}" width="${percent(to - from)}" y="${y}" height="${CHART}"/>`;
    });
  const areas = contiguousRuns(intervals).map((run) => {
    const x = (ms: number) => Math.round(axisFraction(ms, span) * VIEWBOX_WIDTH * 10) / 10;
    const tops = run.map(({ fromMs, toMs, bytes }) => {
      const top = Math.round(VIEWBOX_HEIGHT * (1 - heightOf(bytes ?? 0, maxBytes)));
      return `L${x(fromMs)} ${top}H${x(toMs)}`;
    });
    const [first, last] = [run[0]?.fromMs ?? 0, run.at(-1)?.toMs ?? 0];
    return `<path class="lag" d="M${x(first)} ${VIEWBOX_HEIGHT}${tops.join("")}L${x(last)} ${VIEWBOX_HEIGHT}Z"/>`;
  });
  const stretched = `<svg x="0" y="${y}" width="100%" height="${CHART}" viewBox="0 0 ${VIEWBOX_WIDTH} ${VIEWBOX_HEIGHT}" preserveAspectRatio="none">${areas.join("")}</svg>`;
  return `${track}${unknownAreas.join("")}${stretched}`;
}

/** Groups the intervals with known lag into contiguous runs. */
function contiguousRuns(intervals: readonly LagInterval[]): readonly (readonly LagInterval[])[] {
  const runs: LagInterval[][] = [];
  let endMs = Number.NaN;
  for (const interval of intervals) {
    if (interval.bytes === null) continue;
    if (interval.fromMs === endMs) runs.at(-1)?.push(interval);
    else runs.push([interval]);
    endMs = interval.toMs;
  }
  return runs;
}
