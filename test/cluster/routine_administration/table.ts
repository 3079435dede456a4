import type { BaselineFailovers } from "./baseline.js";
import type { ScenarioResult } from "./result.js";

const HEAD = ["scenario", "kind", "downtime", "status", "fault", "failover", "baseline", "recovery", ""] as const;

/** Formats the results as a table, with the baseline downtime next to each failover. */
export function renderYear(entries: readonly ScenarioResult[], baseline: Pick<BaselineFailovers, "of">): string {
  const rows = entries.map(({ scenario, fault, skipped, scenarioMs, status, failoverMs, recoveryMs, failures }) => [
    scenario.name,
    String(scenario.kind),
    ms(scenarioMs),
    status ?? "-",
    fault,
    ms(failoverMs),
    ms(baseline.of(fault)),
    ms(recoveryMs),
    skipped !== null ? `skipped: ${skipped}` : failures.length === 0 ? "ok" : "FAILED",
  ]);
  const all = [HEAD, ...rows];
  const widths = HEAD.map((_, column) => Math.max(...all.map((row) => row[column]?.length ?? 0)));
  return all
    .map((row) =>
      row
        .map((cell, i) => cell.padEnd(widths[i] ?? 0))
        .join("  ")
        .trimEnd(),
    )
    .join("\n");
}

function ms(value: number | null): string {
  return value === null ? "-" : `${value} ms`;
}
