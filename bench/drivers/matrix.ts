import type { Driver } from "../../src/admin_client/connection/driver_settings.js";
import { quantile } from "../statistics.js";

export const ROUTES = ["haproxy", "pooler", "virtual-ip", "direct"] as const;
export type Route = (typeof ROUTES)[number];

const TITLES = {
  switchover: "Switchover",
  crash: "Silent crash",
  partition: "Primary cut off",
  follower: "Follower cut off",
  slow: "Slow statements",
};
export type Column = keyof typeof TITLES;
export type Fault = Exclude<Column, "slow">;
export const COLUMNS = Object.keys(TITLES) as Column[];

/** The route that docs/connecting/connection-strings.md recommends. It must meet half the target. */
const RECOMMENDED: Route = "haproxy";

export interface Row {
  readonly driver: Driver;
  readonly route: Route;
}

/** One round of one cell. */
export interface Result extends Row {
  readonly column: Column;
  readonly failure: string | null;
  /** Absent for slow statements, and if the round could not be measured. */
  readonly writes?: {
    readonly wait_ms: number | null;
    readonly slowest_client: string;
    readonly errors: number;
    readonly acked: number;
    readonly lost: number;
  };
}

export function missedTargets(results: readonly Result[], targetMs: number): readonly string[] {
  return results.flatMap(({ driver, route, column, failure, writes }) => {
    const limitMs = route === RECOMMENDED ? targetMs / 2 : targetMs;
    const [waitMs, lost] = [writes?.wait_ms ?? 0, writes?.lost ?? 0];
    return [
      failure ?? false,
      lost > 0 && `${lost} rows lost`,
      waitMs > limitMs && `the ${writes?.slowest_client} client took ${waitMs} ms, more than ${limitMs} ms`,
    ].flatMap((miss) => (miss === false ? [] : `${route}, ${driver}, ${column}: ${miss}`));
  });
}

/** A Markdown table, followed by the lost rows and the missed targets. */
export function renderMatrix(results: readonly Result[], missed: readonly string[]): string {
  const label = ({ route, driver }: Row) => `${route} | ${driver}`;
  const columns = [...new Set(results.map(({ column }) => column))];
  const cells = (row: string) =>
    columns.map((column) => cellText(results.filter((each) => label(each) === row && each.column === column)));
  const sum = (key: "acked" | "lost") => results.reduce((total, { writes }) => total + (writes?.[key] ?? 0), 0);
  return [
    `| Route | Driver | ${columns.map((column) => TITLES[column]).join(" | ")} |`,
    `|${"---|".repeat(columns.length + 2)}`,
    ...[...new Set(results.map(label))].map((row) => `| ${row} | ${cells(row).join(" | ")} |`),
    "",
    `${sum("lost")} of ${sum("acked")} acknowledged rows lost. ${missed.length === 0 ? "No target missed." : "Missed targets:"}`,
    ...missed.map((miss) => `- ${miss}`),
  ].join("\n");
}

function cellText(rounds: readonly Result[]): string {
  if (rounds.some(({ failure }) => failure !== null)) return "failed";
  const waits = rounds.flatMap(({ writes }) => writes?.wait_ms ?? []);
  if (waits.length === 0) return "ok";
  const fractions = waits.length > 1 ? [0.5, 1] : [1];
  return fractions.map((fraction) => ((quantile(waits, fraction) ?? 0) / 1000).toFixed(1)).join(" / ");
}
