import type { Entry } from "./entry.js";
import type { PlainFailovers } from "./plain.js";

const HEAD = ["scenario", "kind", "downtime", "status", "fault", "failover", "baseline", "recovery", ""] as const;

/** Formats the results as a table, with the baseline downtime next to each failover. */
export function renderYear(entries: readonly Entry[], plain: Pick<PlainFailovers, "of">): string {
  const rows = entries.map(({ act, blow, skipped, actMs, said, failoverMs, backMs, faults }) => [
    act.name,
    String(act.kind),
    ms(actMs),
    said ?? "-",
    blow,
    ms(failoverMs),
    ms(plain.of(blow)),
    ms(backMs),
    skipped !== null ? `skipped: ${skipped}` : faults.length === 0 ? "ok" : "FAILED",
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
