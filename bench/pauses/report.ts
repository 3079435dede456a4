import { quantile } from "../statistics.js";
import type { Path } from "../transients/report.js";
import type { SystemName } from "../transients/systems.js";

/** The values of `--rows`, in the order in which they run. */
export const ROWS = {
  idle: { title: "switchover, idle", event: "switchover", isLoaded: false },
  crash: { title: "silent crash, idle", event: "crash", isLoaded: false },
  load: { title: "switchover under load", event: "switchover", isLoaded: true },
  restart: { title: "restart --all under load", event: "restart", isLoaded: true },
} as const;
export type Row = keyof typeof ROWS;

export interface Outcome {
  readonly began_at: string;
  readonly wait_ms: Partial<Record<Path, number>>;
  /** From the request until its reply. After a crash, until a client that tries only the other nodes has written. */
  readonly cluster_ms: number;
  /** From the last commit on the former primary until it acknowledges current WAL. Null after a crash. */
  readonly rejoin_ms: number | null;
  /** How much of its own WAL the former primary had to replay. */
  readonly replay_bytes: number | null;
  /** What pgbench achieved before the event. */
  readonly tps: number | null;
  /** How many terms began. */
  readonly terms: number;
  /** The nodes that were rewound or cloned. */
  readonly copied: readonly string[];
  readonly pooler_errors: readonly string[];
  /** Errors after which the client had a committed row that was never acknowledged. */
  readonly unknown: number;
  readonly acked: number;
  readonly lost: number;
}

/** Has an outcome or a failure. */
export interface Round {
  readonly system: SystemName;
  readonly row: Row;
  readonly outcome?: Outcome;
  readonly failure?: string;
}

export function isFaulty({ row, outcome }: Round): boolean {
  if (outcome === undefined || outcome.lost > 0) return true;
  const { terms, copied, pooler_errors, unknown } = outcome;
  return ROWS[row].event !== "crash" && (terms !== 1 || copied.length + pooler_errors.length + unknown > 0);
}

const seconds = (ms: number) => (ms / 1000).toFixed(2);

export function describeRound({ system, row, outcome, failure }: Round): string {
  if (outcome === undefined) return `${system} ${row}: FAILED: ${failure}`;
  const { began_at, wait_ms, cluster_ms, rejoin_ms, replay_bytes, tps, terms, copied, pooler_errors } = outcome;
  const facts = [
    ...Object.entries(wait_ms).map(([path, ms]) => `${path} ${seconds(ms)}`),
    `cluster ${seconds(cluster_ms)}`,
    rejoin_ms !== null && `rejoin ${seconds(rejoin_ms)}`,
    replay_bytes !== null && `replay ${Math.round(replay_bytes / 2 ** 20)} MB`,
    tps !== null && `${tps} tps`,
    terms !== 1 && `${terms} TERMS`,
    copied.length > 0 && `COPIED ${copied.join(" and ")}`,
    pooler_errors.length > 0 && `pooler: ${pooler_errors[0]?.split("\n")[0]}`,
    outcome.unknown > 0 && `${outcome.unknown} unknown`,
    outcome.lost > 0 && `${outcome.lost} ROWS LOST`,
  ];
  return `${began_at.slice(11, 23)} ${system} ${row}: ${facts.filter((fact) => fact !== false).join(", ")}`;
}

type Metric = (outcome: Outcome) => number | null | undefined;

const COLUMNS: Readonly<Record<string, Metric>> = {
  pooler: ({ wait_ms }) => wait_ms.pooler,
  haproxy: ({ wait_ms }) => wait_ms.haproxy,
  "virtual-ip": ({ wait_ms }) => wait_ms["virtual-ip"],
  direct: ({ wait_ms }) => wait_ms.direct,
  cluster: ({ cluster_ms }) => cluster_ms,
  rejoin: ({ rejoin_ms }) => rejoin_ms,
};

/** A Markdown table. The cells of the other systems end with the ratio of their median to Quorate's. */
export function renderPauses(rounds: readonly Round[]): string {
  const outcomesOf = (system: SystemName, row: Row) =>
    rounds.flatMap((round) => (round.system === system && round.row === row ? (round.outcome ?? []) : []));
  const cell = (system: SystemName, row: Row, metric: Metric) => {
    const valuesOf = (of: SystemName) => outcomesOf(of, row).flatMap((outcome) => metric(outcome) ?? []);
    const [median, own] = [quantile(valuesOf(system), 0.5), quantile(valuesOf("quorate"), 0.5)];
    if (median === null) return "";
    const ratio = system === "quorate" || own === null ? "" : ` (${(median / own).toFixed(1)})`;
    return `${seconds(median)} / ${seconds(Math.max(...valuesOf(system)))}${ratio}`;
  };
  const line = (texts: readonly (string | number)[]) => `| ${texts.join(" | ")} |`;
  const headings = ["event", "system", ...Object.keys(COLUMNS), "tps", "unknown outcomes", "faulty rounds"];
  const lines = (Object.keys(ROWS) as Row[]).flatMap((row) =>
    [
      ...Map.groupBy(
        rounds.values().filter((round) => round.row === row),
        ({ system }) => system,
      ),
    ].map(([system, own]) =>
      line([
        ROWS[row].title,
        system,
        ...Object.values(COLUMNS).map((metric) => cell(system, row, metric)),
        quantile(
          outcomesOf(system, row).flatMap(({ tps }) => tps ?? []),
          0.5,
        ) ?? "",
        outcomesOf(system, row).reduce((sum, { unknown }) => sum + unknown, 0),
        `${own.filter(isFaulty).length} of ${own.length}`,
      ]),
    ),
  );
  const total = (key: "acked" | "lost") => rounds.reduce((sum, { outcome }) => sum + (outcome?.[key] ?? 0), 0);
  const table = [line(headings), `|${"---|".repeat(headings.length)}`, ...lines];
  return [...table, "", `${total("lost")} of ${total("acked")} acknowledged rows lost.`].join("\n");
}
