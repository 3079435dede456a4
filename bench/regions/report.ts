import { EXAMPLE_FILES, type Topology } from "../../test/cluster/features/regions/harness/region_examples.js";
import { quantile } from "../statistics.js";
import type { ForcedPromotion } from "./forced_promotion.js";
import type { Latency } from "./load.js";
import type { FailoverRound } from "./region_failover.js";
import type { RoundTrip } from "./sites.js";

export interface Results {
  readonly round_trips: readonly RoundTrip[];
  readonly latency: Partial<Record<Topology, Latency>>;
  /** Topology C. */
  readonly rounds: FailoverRound[];
  /** Topology A. */
  forced_promotion: ForcedPromotion | null;
  readonly errors: string[];
}

/** The criteria that the results fail. */
export function missedTargets({ rounds, forced_promotion: forced, errors }: Results, targetMs: number): string[] {
  const missed = [...errors];
  for (const [index, { lost, downtime_ms }] of rounds.entries()) {
    if (lost > 0) missed.push(`round ${index + 1}: ${lost} acknowledged rows are missing`);
    if (downtime_ms > targetMs) missed.push(`round ${index + 1}: write downtime of ${seconds(downtime_ms)}`);
  }
  if (forced === null) return missed;
  if (!forced.lists_exactly_the_missing_rows)
    missed.push(`the ${forced.listed} rows of \`quorate lost-commits\` differ from the ${forced.missing} missing rows`);
  // Also true for NaN.
  if (!(forced.loss_time_margin_ms >= 0))
    missed.push("`quorate force-remove` stated no time before the first missing commit");
  return missed;
}

export function describeRound({ downtime_ms, phases, lost, return_ms, switchover_pause_ms }: FailoverRound): string {
  return (
    `${lost} rows lost, write downtime ${seconds(downtime_ms)} (detection ${seconds(phases.detect_ms)}, recruitment ` +
    `${seconds(phases.recruit_ms)}, promotion ${seconds(phases.promote_ms)}, quorum and first write ` +
    `${seconds(phases.establish_ms)}), return ${seconds(return_ms)}, switchover pause ${seconds(switchover_pause_ms)}`
  );
}

export function renderResults({ round_trips, latency, rounds, forced_promotion: forced }: Results): string {
  const lines = [
    `Round-trip times: ${round_trips.map(({ from, to, median_ms }) => `${from} to ${to} ${median_ms} ms`).join(", ")}`,
    "",
    "| Topology | Commit latency, median | 99th percentile |",
    "|---|---|---|",
  ];
  for (const [topology, { median_ms, p99_ms }] of Object.entries(latency))
    lines.push(`| ${topology}, ${EXAMPLE_FILES[topology as Topology]} | ${median_ms} ms | ${p99_ms} ms |`);
  if (rounds.length > 0) {
    const row = (name: string, values: readonly number[]) =>
      `| ${name} | ${seconds(quantile(values, 0.5) ?? 0)} | ${seconds(Math.max(...values))} |`;
    const lost = Math.max(...rounds.map((round) => round.lost));
    lines.push("", `C, loss of the home region (rounds: ${rounds.length}): ${lost} acknowledged rows lost`, "");
    lines.push("| Duration | Median | Worst |", "|---|---|---|");
    for (const [name, field] of DURATIONS)
      lines.push(
        row(
          name,
          rounds.map((round) => round[field]),
        ),
      );
  }
  if (forced !== null)
    lines.push(
      "",
      `A, forced promotion: ${forced.missing} of ${forced.acked} acknowledged rows missing. \`quorate lost-commits\` listed ` +
        `${forced.lists_exactly_the_missing_rows ? "exactly these" : `${forced.listed} rows`}. The stated loss time was ` +
        `${forced.loss_time_margin_ms} ms before the first missing commit. \`force-remove\` took ` +
        `${seconds(forced.give_up_ms)}, \`rejoin\` ${seconds(forced.rejoin_ms)}.`,
    );
  return lines.join("\n");
}

const DURATIONS = [
  ["Write downtime", "downtime_ms"],
  ["Return of the region", "return_ms"],
  ["Write pause of `switchover --region east`", "switchover_pause_ms"],
] as const;

function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(2)} s`;
}
