import {
  countOutcomes,
  describeOutcome,
  type RejoinOutcome,
  summarizeOutcomes,
} from "../../test/cluster/truncation/outcome.js";
import { quantile } from "../statistics.js";
import { megabytes, seconds } from "./matrix.js";

export const REJOIN_ROWS = ["crash", "partition"] as const;
export const REJOIN_LOADS = ["pgbench", "idle", "heavy"] as const;

const ACKNOWLEDGES_WITHIN_MS = 5000;

export interface RejoinRound extends RejoinOutcome {
  readonly downtime_ms: number;
  /** Both count from the start of the old primary's sidecar, or from the end of the partition. */
  readonly acknowledges_ms: number;
  readonly promotable_ms: number;
  /** All network traffic to the old primary until it is promotable, including the WAL that any standby needs. */
  readonly received_bytes: number;
  /** For a rewind or clone, that traffic less the WAL written since the failover. Otherwise 0. */
  readonly copied_bytes: number;
  readonly acked: number;
  readonly lost: number;
}

export interface RejoinCell {
  readonly build: "quorate" | "beside";
  readonly database_bytes: number;
  readonly row: (typeof REJOIN_ROWS)[number];
  readonly load: (typeof REJOIN_LOADS)[number];
  readonly rounds: RejoinRound[];
  /** One for each round that could not be measured. */
  readonly errors: string[];
}

/** A failed round counts as too slow. The target of 9 in 10 rounds applies to this build under pgbench. */
export function summarizeCell({ build, load, rounds, errors }: RejoinCell) {
  const attempted = rounds.length + errors.length;
  const within_5s = rounds.filter(({ acknowledges_ms }) => acknowledges_ms <= ACKNOWLEDGES_WITHIN_MS).length;
  const missed = [
    errors.length > 0 && "failed",
    rounds.some(({ lost }) => lost > 0) && "rows_lost",
    build === "quorate" && load === "pgbench" && within_5s * 10 < attempted * 9 && "slow_rejoin",
  ].filter((code) => code !== false);
  return { attempted, within_5s, ...countOutcomes(rounds), missed };
}

export function cellTitle({ build, database_bytes, row, load }: RejoinCell): string {
  return `${megabytes(database_bytes)}, ${row}, ${load}${build === "beside" ? " (other version)" : ""}`;
}

export function describeRound(round: RejoinRound): string {
  return [
    `${seconds(round.downtime_ms)} of write downtime`,
    describeOutcome(round),
    `acknowledges after ${seconds(round.acknowledges_ms)}`,
    `promotable after ${seconds(round.promotable_ms)}`,
    `${megabytes(round.copied_bytes)} copied of ${megabytes(round.received_bytes)} received`,
    `${round.lost} of ${round.acked} rows lost`,
  ].join(", ");
}

/** A Markdown table, followed by the results of the check for each load. */
export function renderRejoins(cells: readonly RejoinCell[]): string {
  const titles = ["case", "write downtime", "acknowledges", "within 5 s", "promotable", "copied", "check", "missed"];
  const line = (texts: readonly string[]) => `| ${texts.join(" | ")} |`;
  const own = cells.filter(({ build }) => build === "quorate");
  const perLoad = [...new Set(own.map(({ load }) => load))].map(
    (name) => `${name}: ${summarizeOutcomes(own.flatMap(({ load, rounds }) => (load === name ? rounds : [])))}`,
  );
  return [line(titles), `|${"---|".repeat(titles.length)}`, ...cells.map(cellTexts).map(line), "", ...perLoad].join(
    "\n",
  );
}

function cellTexts(cell: RejoinCell): readonly string[] {
  const spread = (key: keyof RejoinRound & `${string}_${"ms" | "bytes"}`, format: (value: number) => string) => {
    const values = cell.rounds.map((round) => round[key]);
    const median = quantile(values, 0.5);
    return median === null ? "failed" : `${format(median)} (worst ${format(Math.max(...values))})`;
  };
  const { attempted, within_5s, missed } = summarizeCell(cell);
  return [
    cellTitle(cell),
    spread("downtime_ms", seconds),
    spread("acknowledges_ms", seconds),
    `${within_5s} of ${attempted}`,
    spread("promotable_ms", seconds),
    spread("copied_bytes", megabytes),
    summarizeOutcomes(cell.rounds),
    missed.join(", ") || "none",
  ];
}
