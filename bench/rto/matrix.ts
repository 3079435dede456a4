import { formatKilobytes } from "../../src/config/units.js";
import { quantile } from "../statistics.js";

/** The values of `--rows`, and their titles. */
export const ROWS = {
  postmaster: "postmaster killed",
  crash: "host crash",
  record: "host crash inside a record",
  partition: "network partition",
  disk: "hung disk",
  connections: "no new connections",
  switchover: "switchover",
} as const;
export type Row = keyof typeof ROWS;

export const COLUMNS = ["idle", "heavy", "lag"] as const;
export type Column = (typeof COLUMNS)[number];

const DOWNTIME_MAX_MS = 10_000;
const ABOVE_IDLE_MAX_MS = 1500;
/** A shorter replay is listed in the line of its cell only. */
const BACKLOG_SHOWN_MS = 100;

export interface Measurement {
  /** The longest time without an acknowledged commit. */
  readonly downtime_ms: number;
  /** From the fault until both other nodes acknowledge current WAL. Null if the fault is permanent. */
  readonly tolerance_ms: number | null;
  readonly new_primary: string;
  /** What the new primary had received and not replayed at the fault, and how long it took to replay. */
  readonly backlog_bytes: number;
  readonly backlog_ms: number;
  /** The part of `backlog_ms` during which no other standby had replayed the same WAL. The targets exclude it. */
  readonly unavoidable_ms: number;
  /** Before the fault: the least WAL since a checkpoint or restartpoint on any node, and the largest replay lag. */
  readonly wal_bytes: number;
  readonly lag_bytes: number;
  readonly acked: number;
  readonly lost: number;
}

export interface Cell {
  readonly row: Row;
  readonly column: Column;
  readonly rounds: Measurement[];
  /** One for each round that could not be measured. */
  readonly errors: string[];
}

export interface Miss {
  readonly row: Row;
  readonly column: Column;
  readonly code: "failed" | "rows_lost" | "above_limit" | "above_idle";
  readonly detail: string;
}

/** The limit applies to the worst round. The comparison with the idle cell, if that was measured, uses medians. */
export function missedTargets(cells: readonly Cell[]): readonly Miss[] {
  const netMs = (cell: Cell | undefined, fraction: number) =>
    quantile(cell?.rounds.map(({ downtime_ms, unavoidable_ms }) => downtime_ms - unavoidable_ms) ?? [], fraction);
  return cells.flatMap((cell) => {
    const { row, column } = cell;
    const misses: Miss[] = cell.errors.map((detail) => ({ row, column, code: "failed", detail }));
    const miss = (code: Miss["code"], detail: string) => misses.push({ row, column, code, detail });
    const lost = sum(cell.rounds, "lost");
    if (lost > 0) miss("rows_lost", `${lost} acknowledged rows lost`);
    const [median, worst] = [netMs(cell, 0.5), netMs(cell, 1)];
    if (worst !== null && worst > DOWNTIME_MAX_MS)
      miss("above_limit", `${seconds(worst)} exceeds ${seconds(DOWNTIME_MAX_MS)}`);
    const idle = netMs(
      cells.find((other) => other.row === row && other.column === "idle"),
      0.5,
    );
    if (median !== null && idle !== null && median - idle > ABOVE_IDLE_MAX_MS)
      miss("above_idle", `${seconds(median - idle)} longer than the idle cell`);
    return misses;
  });
}

export function describeMeasurement(m: Measurement): string {
  return [
    `${seconds(m.downtime_ms)} of write downtime`,
    ...(m.tolerance_ms === null ? [] : [`fault tolerance back after ${seconds(m.tolerance_ms)}`]),
    `${m.lost} of ${m.acked} rows lost`,
    `new primary ${m.new_primary} replayed ${megabytes(m.backlog_bytes)} in ${seconds(m.backlog_ms)} (${seconds(m.unavoidable_ms)} unavoidable)`,
    `${megabytes(m.wal_bytes)} since the checkpoint`,
    `largest replay lag ${megabytes(m.lag_bytes)}`,
  ].join(", ");
}

/** A Markdown table, followed by the lost rows and the missed targets. */
export function renderMatrix(cells: readonly Cell[], sizes: { wal_kb: number; lag_kb: number }): string {
  const size = (kb: number) => formatKilobytes(kb).replace(/\d(?=\D)/, "$& ");
  const titles = {
    idle: "idle",
    heavy: `heavy writes, ${size(sizes.wal_kb)} of WAL since the checkpoint`,
    lag: `one standby ${size(sizes.lag_kb)} behind in replay`,
  };
  const columns = [...new Set(cells.map(({ column }) => column))];
  const rows = [...new Set(cells.map(({ row }) => row))];
  const line = (texts: readonly string[]) => `| ${texts.join(" | ")} |`;
  const all = cells.flatMap(({ rounds }) => rounds);
  const misses = missedTargets(cells);
  return [
    line(["fault", ...columns.map((column) => titles[column])]),
    `|${"---|".repeat(columns.length + 1)}`,
    ...rows.map((row) => line([ROWS[row], ...cells.filter((cell) => cell.row === row).map(cellText)])),
    "",
    `${sum(all, "lost")} of ${sum(all, "acked")} acknowledged rows lost. ${misses.length === 0 ? "No target missed." : "Missed targets:"}`,
    ...misses.map(({ row, column, detail }) => `- ${ROWS[row]}, ${column}: ${detail}`),
  ].join("\n");
}

function cellText({ rounds, errors }: Cell): string {
  const downtimes = rounds.map(({ downtime_ms }) => downtime_ms);
  const median = quantile(downtimes, 0.5);
  const [longest] = [...rounds].sort((a, b) => b.backlog_ms - a.backlog_ms);
  if (median === null || longest === undefined) return "failed";
  const tolerances = rounds.flatMap(({ tolerance_ms }) => tolerance_ms ?? []);
  const tolerance = quantile(tolerances, 0.5);
  const notes = [
    rounds.length > 1 && `worst ${seconds(Math.max(...downtimes))}`,
    tolerance !== null && `fault tolerance: ${seconds(tolerance)}, worst ${seconds(Math.max(...tolerances))}`,
    longest.backlog_ms >= BACKLOG_SHOWN_MS &&
      `own replay: ${megabytes(longest.backlog_bytes)} in ${seconds(longest.backlog_ms)}`,
    errors.length > 0 && `${errors.length} failed`,
  ].filter((note) => note !== false);
  return notes.length === 0 ? seconds(median) : `${seconds(median)} (${notes.join("; ")})`;
}

function sum(rounds: readonly Measurement[], key: "acked" | "lost"): number {
  return rounds.reduce((total, round) => total + round[key], 0);
}

export function seconds(ms: number): string {
  return `${(ms / 1000).toFixed(1)} s`;
}

export function megabytes(bytes: number): string {
  return `${Math.round(bytes / 2 ** 20)} MB`;
}
