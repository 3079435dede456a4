import { availableParallelism } from "node:os";
import { basename } from "node:path";
import { LISTED } from "../checks/sometimes.js";
import { commit } from "../commit.js";
import type { Broken } from "./batch.js";
import type { Totals } from "./pool.js";

const WIDTH = 44;
const SHOWN_MAX = 20;
const WHAT_MAX = 300;

/** The result of a run as text: speed, states that were reached, broken invariants. */
export function tableText(total: Totals, missed: readonly string[]): string {
  const lines = [
    ...speedLines(total),
    "",
    `states reached: ${LISTED.length - missed.length} of ${LISTED.length} listed`,
  ];
  for (const mark of LISTED)
    lines.push(`  ${mark.padEnd(WIDTH)} ${total.marks[mark] ?? 0}${missed.includes(mark) ? "  NEVER" : ""}`);
  lines.push("", ...violationLines(total));
  return lines.join("\n");
}

/** The same as JSON. */
export function jsonOf(total: Totals, missed: readonly string[]): string {
  const { from, seeds, violations, hash } = total;
  return JSON.stringify({
    schema: "quorate.sim/1",
    from,
    seeds,
    violations: violations.length,
    ...rates(total),
    marks_listed: LISTED.length,
    marks_hit: LISTED.length - missed.length,
    hash,
    failed_seeds: violations,
    marks_missed: missed,
  });
}

function rates({ seeds, twice, events, elapsedMs, cpuMs }: Totals) {
  const seconds = elapsedMs / 1000;
  return {
    seeds_per_s: Math.round((seeds + twice) / seconds),
    seeds_per_cpu_s: Math.round((seeds + twice) / (cpuMs / 1000)),
    events_per_s: Math.round(events / seconds),
  };
}

function speedLines(total: Totals): string[] {
  const { seeds_per_s, seeds_per_cpu_s, events_per_s } = rates(total);
  return [
    `${total.seeds} seeds from ${total.from} on, ${total.events} events, ${Math.round(total.virtualUs / 1e6)} s of virtual time in ${(total.elapsedMs / 1000).toFixed(1)} s`,
    `${seeds_per_s} seeds/s, ${events_per_s} events/s; ${seeds_per_cpu_s} seeds per second of processor time`,
    `hash of all traces ${total.hash}; ${total.twice} seeds ran twice, ${total.twice - differing(total)} of them with the same trace`,
  ];
}

function differing(total: Totals): number {
  return total.violations.filter((v) => v.invariant === "determinism").length;
}

export function brokenText({ seed, invariant, what }: Broken): string {
  return `seed ${seed}: ${invariant}: ${what.slice(0, WHAT_MAX)}`;
}

function violationLines({ violations }: Totals): string[] {
  if (violations.length === 0) return ["no invariant was broken"];
  return [
    `${violations.length} runs broke an invariant:`,
    ...violations.slice(0, SHOWN_MAX).map((broken) => `  ${brokenText(broken)}`),
    ...(violations.length > SHOWN_MAX ? ["  ..."] : []),
    "replay one with: npm run -s sim -- --seed N",
  ];
}

export interface Soaked {
  readonly total: Totals;
  readonly missed: readonly string[];
  /** Files of the shrunk runs. */
  readonly kept: readonly string[];
  readonly interrupted: boolean;
}

/** The report of a soak, as a page. */
export function reportText({ total, missed, kept, interrupted }: Soaked): string {
  const isFault = (mark: string) => mark.startsWith("action ") || mark.startsWith("damage ");
  const rows = (wanted: (mark: string) => boolean) =>
    Object.entries(total.marks)
      .filter(([mark]) => wanted(mark))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([mark, times]) => `| ${mark} | ${times} |`);
  return [
    "# Simulator: report of a soak",
    "",
    "The [simulator](../README.md) ran random clusters in virtual time, with faults, clients and operators, and checked every",
    "invariant of the protocol after each step. This page says which runs, what was done to them, and which states they reached.",
    "",
    `- command: \`npm run -s sim:soak -- ${process.argv.slice(2).join(" ")}\`${interrupted ? " (interrupted)" : ""}`,
    `- the same seeds again: \`npm run -s sim -- --from ${total.from} --seeds ${total.seeds}\``,
    `- commit ${commit()}, Node ${process.version}, ${availableParallelism()} processors`,
    ...speedLines(total).map((line) => `- ${line}`),
    `- states reached: ${LISTED.length - missed.length} of ${LISTED.length} listed${missed.length === 0 ? "" : `; never: ${missed.join(", ")}`}`,
    "- whether these tests notice a broken guard: [mutants.md](mutants.md)",
    "",
    ...violationLines(total),
    ...kept.map((path) => `- shrunk: test/sim/seeds/open/${basename(path)}`),
    "",
    "## Faults, clients and operators",
    "",
    "| action | times |",
    "|---|---|",
    ...rows(isFault),
    "",
    "## States reached",
    "",
    "| mark | times |",
    "|---|---|",
    ...rows((mark) => !isFault(mark)),
    "",
  ].join("\n");
}
