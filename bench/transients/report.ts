import { formatUsage, type ProcessUsage } from "../process_usage.js";
import { quantile } from "../statistics.js";
import { baselineOf, EVENT_NAMES, EVENTS, type Step } from "./events.js";
import type { SystemName } from "./systems.js";

const WRITE_PATHS = ["direct", "haproxy", "pooler", "virtual-ip"] as const;
export type Path = (typeof WRITE_PATHS)[number] | "standby";

export interface LostSession {
  readonly path: Path;
  readonly name: string;
  /** An idle session is checked only at the end of the round. */
  readonly noticed_at: string;
  readonly error: string;
}

export interface Outcome {
  readonly began_at: string;
  /** An upper bound of the length of the (last) fault. A busy machine prolongs it. */
  readonly fault_ms: number;
  /** From a lasting fault to the first commit of a client that tries only the other nodes. */
  readonly failover_ms: number | null;
  readonly before: { readonly primary: string; readonly term: number };
  readonly after: Outcome["before"];
  /** The same node, term and postmaster. */
  readonly same_primary: boolean;
  /** Whether replication was still synchronous afterwards. */
  readonly synchronous: boolean;
  readonly lost_sessions: readonly LostSession[];
  /** The longest wait for a commit. */
  readonly wait_ms: Partial<Record<Path, number>>;
  /** The leader's failsafe process during a long fault. */
  readonly failsafe?: ProcessUsage | undefined;
  readonly acked: number;
  readonly lost: number;
}

/** Has an outcome or a failure. A failure counts as not survived. */
export interface Round extends Step {
  readonly system: SystemName;
  readonly outcome?: Outcome;
  readonly failure?: string;
}

type Metric = (outcome: Outcome) => number | null | undefined;

const inSeconds = (ms: number) => (Math.round(ms / 10) / 100).toFixed(2);
const clock = (time: string) => time.slice(11, 23);
const longestWait: Metric = ({ wait_ms }) => Math.max(...Object.values(wait_ms));

export function describeRound({ system, event, round, outcome, failure }: Round): string {
  const name = `${system} ${event} ${round}`;
  if (outcome === undefined) return `${clock(new Date().toISOString())} ${name}: FAILED: ${failure}`;
  const { before, after, lost_sessions, failover_ms } = outcome;
  const waits = Object.entries(outcome.wait_ms).map(([path, ms]) => `${path} ${inSeconds(ms)}`);
  const facts = [
    `${before.primary} term ${before.term} ${outcome.same_primary ? "kept" : `REPLACED by ${after.primary} term ${after.term}`}`,
    ...(failover_ms === null ? [] : [`failover ${inSeconds(failover_ms)} s`]),
    ...(outcome.synchronous ? [] : ["NO SYNCHRONOUS STANDBY"]),
    ...(outcome.failsafe === undefined ? [] : [`failsafe process ${formatUsage(outcome.failsafe)}`]),
    `wait ${waits.join(", ")} s`,
    `${lost_sessions.length} sessions and ${outcome.lost} of ${outcome.acked} rows lost`,
  ];
  return [
    `${clock(outcome.began_at)} ${name} (${inSeconds(outcome.fault_ms)} s): ${facts.join("; ")}`,
    ...lost_sessions.map((lost) => `  ${clock(lost.noticed_at)} ${lost.path} ${lost.name}: ${lost.error}`),
  ].join("\n");
}

/** For each round, its longest wait on any path minus the median of plain PostgreSQL for that event and duration. */
export function excessOverPlain(rounds: readonly Round[], all: readonly Round[]): readonly number[] {
  return rounds.flatMap((round) => {
    const plain = all.filter(
      ({ system, event, seconds }) =>
        system === "plain" && event === baselineOf(round.event) && seconds === round.seconds,
    );
    const baseline = quantile(valuesOf(plain, longestWait), 0.5);
    return baseline === null || round.system === "plain"
      ? []
      : valuesOf([round], longestWait).map((ms) => ms - baseline);
  });
}

/** Markdown: one table for the events that end by themselves, and one for lasting faults. */
export function renderRounds(all: readonly Round[]): string {
  const paths = ["Direct", "HAProxy", "PgBouncer", "Virtual IP"];
  const sum = (metric: Metric) => valuesOf(all, metric).reduce((total, value) => total + value, 0);
  const failed = all.filter(({ outcome }) => outcome === undefined).length;
  const leftAsync = all.filter(({ outcome }) => outcome?.synchronous === false);
  return [
    ...table(
      "Rounds survived, and the longest wait for a commit on any path in seconds (median / worst):",
      ["Same term", ...paths, "Standbys", "Wait", "Excess over plain", "Excess at most 1 s"],
      all.filter(({ seconds }) => seconds !== null),
      (rounds) => survivalCells(rounds, all),
    ),
    ...table(
      "Seconds until a new primary commits, and until each client writes again (median / worst):",
      ["Rounds measured", "New primary", ...paths],
      all.filter(({ seconds }) => seconds === null),
      (rounds) => [
        share(rounds, () => true),
        spread(valuesOf(rounds, ({ failover_ms }) => failover_ms)),
        ...WRITE_PATHS.map((path) => spread(valuesOf(rounds, ({ wait_ms }) => wait_ms[path]))),
      ],
    ),
    `${sum(({ lost }) => lost)} of ${sum(({ acked }) => acked)} acknowledged rows lost. ${failed} rounds could not be measured.`,
    ...new Set(leftAsync.map(({ system, event }) => `${system} had no synchronous standby after ${event}.`)),
  ].join("\n");
}

function survivalCells(rounds: readonly Round[], all: readonly Round[]): readonly string[] {
  const survived = (path: Path) =>
    share(rounds, ({ lost_sessions }) => lost_sessions.every((lost) => lost.path !== path));
  const isUsed = (path: Path) => valuesOf(rounds, ({ wait_ms }) => wait_ms[path]).length > 0;
  const excess = excessOverPlain(rounds, all);
  return [
    share(rounds, ({ same_primary }) => same_primary),
    ...WRITE_PATHS.map((path) => (isUsed(path) ? survived(path) : "")),
    survived("standby"),
    spread(valuesOf(rounds, longestWait)),
    spread(excess),
    excess.length === 0 ? "" : `${excess.filter((ms) => ms <= 1000).length}/${rounds.length}`,
  ];
}

function table(
  caption: string,
  titles: readonly string[],
  all: readonly Round[],
  cells: (rounds: readonly Round[]) => readonly string[],
): readonly string[] {
  if (all.length === 0) return [];
  const line = (texts: readonly string[]) => `| ${texts.join(" | ")} |`;
  const systems = [...new Set(all.map(({ system }) => system))];
  const rows = EVENT_NAMES.flatMap((event) =>
    systems.flatMap((system) => {
      const rounds = all.filter((round) => round.event === event && round.system === system);
      return rounds.length === 0 ? [] : line([EVENTS[event].title, system, ...cells(rounds)]);
    }),
  );
  return [caption, "", line(["Event", "System", ...titles]), `|${"---|".repeat(titles.length + 2)}`, ...rows, ""];
}

function valuesOf(rounds: readonly Round[], metric: Metric): readonly number[] {
  return rounds.flatMap(({ outcome }) => (outcome && metric(outcome)) ?? []);
}

function share(rounds: readonly Round[], passes: (outcome: Outcome) => boolean): string {
  return `${rounds.filter(({ outcome }) => outcome !== undefined && passes(outcome)).length}/${rounds.length}`;
}

function spread(values: readonly number[]): string {
  return [0.5, 1]
    .flatMap((fraction) => quantile(values, fraction) ?? [])
    .map(inSeconds)
    .join(" / ");
}
