/** Helpers shared by all drawings: escaping, time axis, formatting and CSS. */

import { formatDuration, formatSeconds } from "../../platform/format.js";

/** Escapes text for HTML and SVG. Reasons, names and labels come from other hosts and are untrusted. */
export function escapeHtml(value: string): string {
  return value.replace(/[&<>"']/g, (char) => `&#${char.charCodeAt(0)};`);
}

/** A time range in Unix milliseconds. */
export interface Span {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Position on the time axis as a fraction of its width. Relative positions fit any screen without scaling the text. */
export function axisFraction(ms: number, { fromMs, toMs }: Span): number {
  return toMs <= fromMs ? 0 : Math.min(1, Math.max(0, (ms - fromMs) / (toMs - fromMs)));
}

export function percent(fraction: number): string {
  return `${Number((fraction * 100).toFixed(3))}%`;
}

const MINUTE_MS = 60_000;
const STEPS_MS = [0.25, 0.5, 1, 2, 5, 10, 20, 60, 120, 240, 480, 1440].map((minutes) => minutes * MINUTE_MS);
/** More labels would overlap on a phone. */
const TICKS_MAX = 6;

/** Grid lines at round times, labeled in UTC. */
export function ticks(span: Span, top: number, bottom: number): string {
  const length = span.toMs - span.fromMs;
  const step = STEPS_MS.find((ms) => length / ms <= TICKS_MAX) ?? Math.ceil(length / TICKS_MAX);
  const lines: string[] = [];
  for (let ms = Math.ceil(span.fromMs / step) * step; ms <= span.toMs; ms += step) {
    const fraction = axisFraction(ms, span);
    const anchor = fraction < 0.05 ? "start" : fraction > 0.95 ? "end" : "middle";
    const x = percent(fraction);
    lines.push(
      `<line class="tick" x1="${x}" x2="${x}" y1="${top}" y2="${bottom}"/>`,
      `<text class="small" x="${x}" y="${bottom + 13}" text-anchor="${anchor}">${formatClockTime(ms, step < MINUTE_MS)}</text>`,
    );
  }
  return lines.join("");
}

/** Formats the time of day in UTC, which Quorate uses for all times. */
export function formatClockTime(ms: number, withSeconds = false): string {
  return new Date(ms).toISOString().slice(11, withSeconds ? 19 : 16);
}

export function formatTimestamp(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replace("T", " ");
}

export function formatElapsed(ms: number): string {
  return ms < 10_000 ? formatSeconds(ms) : formatDuration(ms);
}

export function formatByteSize(bytes: number): string {
  const units = ["B", "kB", "MB", "GB", "TB"];
  const power = bytes < 1 ? 0 : Math.min(units.length - 1, Math.floor(Math.log(bytes) / Math.log(1024)));
  const value = bytes / 1024 ** power;
  return `${value < 10 && power > 0 ? Number(value.toFixed(1)) : Math.round(value)} ${units[power]}`;
}

/** Clips the text lines `right` pixels before the right edge. */
export function clipText(x: number, y: number, height: number, right: number, lines: string): string {
  return `<svg x="${x}" y="${y}" height="${height}" width="50%" style="width:calc(100% - ${x + right}px)">${lines}</svg>`;
}

/** The root SVG element. Screen readers announce it as one image with the given description. */
export function svgImage(height: number, description: string, body: string): string {
  return `<svg class="drawing" width="100%" height="${height}" role="img" aria-label="${escapeHtml(description)}">${body}</svg>`;
}

/**
 * Blue and orange are distinguishable with color vision deficiency, and each meaning also has its own shape or
 * hatching. The contrast is sufficient on light and dark backgrounds:
 * https://www.w3.org/WAI/WCAG22/Understanding/non-text-contrast.html
 */
const DRAWING_STYLE = `
.drawing { --leads: #0068a8; --out: #c44f00; --lag: #0068a8; --line: #8886; --track: #8882; display: block; overflow: visible; }
@media (prefers-color-scheme: dark) { .drawing { --leads: #56b4e9; --out: #ffa04d; --lag: #56b4e9; } }
.drawing text { fill: currentColor; font-size: 13px; } .drawing text.small { font-size: 11px; opacity: .8; }
.drawing .track { fill: var(--track); } .drawing .tick { stroke: var(--line); stroke-dasharray: 2 3; }
.drawing .led { fill: var(--leads); } .drawing line.led { stroke: var(--leads); stroke-width: 3; }
.drawing .out { fill: url(#out); } .drawing line.out { stroke: var(--out); stroke-width: 3; }
.drawing .hatch { stroke: var(--out); stroke-width: 3; } .drawing .unreachable { fill: url(#unreachable); }
.drawing .grey { stroke: currentColor; stroke-width: 1; opacity: .5; }
.drawing .mark { fill: currentColor; } .drawing .hollow { fill: none; stroke: currentColor; stroke-width: 1.5; }
.drawing .lag { fill: var(--lag); fill-opacity: .35; stroke: var(--lag); stroke-width: 1.5; vector-effect: non-scaling-stroke; }
.drawing .lost { stroke: var(--out); stroke-width: 3; stroke-linecap: round; }
.drawing .tolerated { fill: none; stroke: var(--leads); stroke-width: 2.5; stroke-linecap: round; } .drawing .stays { fill: var(--leads); }
`;

/** Hatch pattern definitions. Include them once per page. */
export const HATCH_PATTERNS = `<svg width="0" height="0" aria-hidden="true" style="position:absolute"><defs class="drawing">
<pattern id="out" width="7" height="7" patternUnits="userSpaceOnUse" patternTransform="rotate(45)"><line class="hatch" x1="2" x2="2" y1="0" y2="7"/></pattern>
<pattern id="unreachable" width="6" height="6" patternUnits="userSpaceOnUse" patternTransform="rotate(-45)"><line class="grey" x1="1" x2="1" y1="0" y2="6"/></pattern>
</defs></svg>`;

/** The style sheet shared by `/ui` and the HTML report. */
export const PAGE_STYLE = `
:root { color-scheme: light dark; font: 15px/1.5 system-ui, sans-serif; }
body { margin: 2rem auto; max-width: 72rem; padding: 0 1rem; }
h1 { font-size: 1.3rem; margin: 0; } h2 { font-size: 1.05rem; margin: 1.8rem 0 .5rem; }
.state { display: inline-block; padding: 0 .6rem; border-radius: .3rem; color: #fff; background: #666; }
.healthy { background: #0068a8; } .degraded { background: #8f5a00; } .no_leader, .stuck, .unreachable { background: #b3261e; }
.facts { display: grid; grid-template-columns: max-content 1fr; gap: 0 1.5rem; margin: 1rem 0; }
.facts dt { opacity: .75; } .facts dd { margin: 0; overflow-wrap: anywhere; }
.next { border-left: .3rem solid #c44f00; padding: .2rem .8rem; margin: .6rem 0; } .next p { margin: 0; overflow-wrap: anywhere; }
.wide { overflow-x: auto; } table { border-collapse: collapse; width: 100%; }
th, td { text-align: left; padding: .25rem .9rem .25rem 0; border-bottom: 1px solid #8884; vertical-align: top; }
.leads td { font-weight: 600; } .leads td:first-child::before { content: "\\2605  "; }
.down { background: #e5322829; } .impaired { background: #f0a00029; } th:first-child, td:first-child { padding-left: .4rem; }
nav a { padding: .3rem; } .stale nav { font-weight: 600; } .stale main { filter: grayscale(1); opacity: .5; }
.stale aside { margin-top: .8rem; padding: .5rem .8rem; border-radius: .3rem; color: #fff; background: #b3261e; font-weight: 600; }
tr:has(+ .why) td { border-bottom: 0; padding-bottom: 0; }
.why p { position: sticky; left: 0; margin: 0 0 .3rem; width: max-content; max-width: min(100vw - 3rem, 70rem); }
.events td:first-child { min-width: 6rem; } .events td { font-variant-numeric: tabular-nums; } .events td:last-child { overflow-wrap: anywhere; }
td.n { font-variant-numeric: tabular-nums; white-space: nowrap; } footer { opacity: .75; margin-top: 1.5rem; }
.legend { display: flex; flex-wrap: wrap; gap: .1rem 1rem; font-size: .85rem; margin: .4rem 0; }
.legend .sign { display: inline-block; vertical-align: -3px; }
.side { display: grid; gap: 0 2.5rem; } @media (min-width: 60rem) { .side { grid-template-columns: 1fr 1fr; } }
details { margin: .4rem 0; } summary { cursor: pointer; } :focus-visible { outline: 2px solid #0068a8; outline-offset: 2px; }
pre { overflow-x: auto; background: #8881; padding: .6rem; font-size: .85rem; }
${DRAWING_STYLE}`;
