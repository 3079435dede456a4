import { quantile, rounded } from "../statistics.js";
import type { Path } from "../transients/report.js";
import type { Sample } from "./resources.js";
import type { Planned } from "./schedule.js";

export type Observed = Planned & {
  readonly began_at: string;
  readonly disturbance_ms: number | null;
  readonly term_before: number;
  readonly term_after: number;
  readonly leader: string;
  readonly wait_ms: Partial<Record<Path, number>>;
  /** Taken before the event. */
  readonly samples: readonly Sample[];
};

export interface Observations {
  readonly events: readonly Observed[];
  readonly errors: readonly string[];
  readonly acked: number;
  /** On the node that lacks the most. */
  readonly lost: number;
  readonly backups: number;
  /** Each promotion during the run. */
  readonly terms: readonly { readonly term: number; readonly leader: string; readonly cause: string }[];
  readonly seconds_with_commit: Partial<Record<Path, number>>;
}

/**
 * A larger increase in both of the last two quarters fails the run. Files and WAL are only reported: they grow until a
 * retention limit applies, which can take days.
 */
const NOISE: Partial<Record<Sample["resource"], number>> = {
  live_heap_mb: 1,
  // V8 keeps optimizing rarely called functions for hours.
  code_mb: 3,
  native_mb: 5,
  descriptors: 2,
  processes: 3,
};
/** In a shorter run, new processes still grow in the second quarter. */
const GROWTH_JUDGED_FROM_S = 3500;

/** The share of the complete seconds in the interval that contain one of the times. */
export function shareOfSeconds(timesMs: readonly number[], fromMs: number, toMs: number): number {
  const seconds = Math.max(1, Math.floor((toMs - fromMs) / 1000));
  const hit = timesMs.map((ms) => Math.floor((ms - fromMs) / 1000)).filter((second) => second >= 0 && second < seconds);
  return rounded(new Set(hit).size / seconds, 4);
}

export function evaluate(observations: Observations) {
  const { events, terms, lost, errors } = observations;
  // A real fault accounts for one promotion.
  const expected = events
    .filter(({ kind }) => kind === "fault")
    .map(({ term_before, term_after }) => terms.find(({ term }) => term > term_before && term <= term_after));
  const unprovoked = terms.filter((term) => !expected.includes(term));
  const series = (events.at(-1)?.samples ?? []).map(({ owner, resource }) => {
    const values = events.flatMap(
      ({ samples }) => samples.find((s) => s.owner === owner && s.resource === resource)?.value ?? [],
    );
    const boundary = (quarter: number) => Math.ceil((values.length * quarter) / 4);
    return { owner, resource, quarters: [0, 1, 2, 3].map((i) => values.slice(boundary(i), boundary(i + 1))) };
  });
  const restarted = series
    .filter(({ resource, quarters }) => resource === "pid" && new Set(quarters.slice(1).flat()).size > 1)
    .map(({ owner }) => owner);
  const isLong = events.some(({ at_s }) => at_s >= GROWTH_JUDGED_FROM_S);
  const growth = series
    .filter(({ resource }) => resource !== "pid")
    .map(({ owner, resource, quarters }) => {
      const medians = quarters.map((values) => rounded(quantile(values, 0.5) ?? Number.NaN, 1));
      const [, second = 0, third = 0, last = 0] = medians;
      const grows = isLong && Math.min(third - second, last - third) > (NOISE[resource] ?? Number.POSITIVE_INFINITY);
      return { owner, resource, medians, maximum: rounded(Math.max(...quarters.flat()), 1), grows };
    });
  const failures = [
    ...errors.map((message) => ({ code: "error", message })),
    ...(lost > 0 ? [{ code: "lost_rows", message: `${lost} acknowledged rows are missing` }] : []),
    ...(expected.includes(undefined) ? [{ code: "no_failover", message: "a real fault caused no promotion" }] : []),
    ...unprovoked.map(({ term, cause }) => ({
      code: "leader_change",
      message: `term ${term} without a real fault: ${cause}`,
    })),
    ...restarted.map((owner) => ({ code: "sidecar_exit", message: `the sidecar of ${owner} exited by itself` })),
    ...growth
      .filter(({ grows }) => grows)
      .map(({ owner, resource }) => ({ code: "growth", message: `${resource} of ${owner} kept growing` })),
  ];
  return { ...observations, unprovoked: unprovoked.length, growth, failures };
}

/** Markdown. */
export function renderSoak(result: ReturnType<typeof evaluate>): string {
  const { events, growth, failures } = result;
  const paths = Object.keys(result.seconds_with_commit) as Path[];
  const row = (...cells: readonly (string | number)[]) => `| ${cells.join(" | ")} |`;
  const header = (...titles: readonly string[]) => `\n${row(...titles)}\n|${"---|".repeat(titles.length)}`;
  const waitsRow = (name: string) => {
    const matching = events.filter(({ event }) => event === name);
    const wait = (path: Path, fraction: number) =>
      (
        (quantile(
          matching.flatMap(({ wait_ms }) => wait_ms[path] ?? []),
          fraction,
        ) ?? Number.NaN) / 1000
      ).toFixed(1);
    return row(name, matching.length, ...paths.map((path) => `${wait(path, 0.5)} / ${wait(path, 1)}`));
  };
  const shares = Object.entries(result.seconds_with_commit).map(
    ([path, share]) => `${path} ${(share * 100).toFixed(1)}%`,
  );
  const names = [...events].sort((a, b) => a.kind.localeCompare(b.kind)).map(({ event }) => event);
  return [
    `Lost rows: ${result.lost} of ${result.acked}`,
    `Leader changes without a real fault: ${result.unprovoked} of ${result.terms.length}`,
    `Seconds with a commit: ${shares.join(", ")}`,
    `Completed backups: ${result.backups}`,
    header("Event", "Count", ...paths.map((path) => `Wait, ${path} (s, median / worst)`)),
    ...[...new Set(names)].map(waitsRow),
    header("Owner", "Resource", "Median of each quarter", "Maximum"),
    ...growth.map(({ owner, resource, medians, maximum }) => row(owner, resource, medians.join(", "), maximum)),
    "",
    ...(failures.length === 0 ? ["PASSED"] : failures.map(({ message }) => `FAILED: ${message}`)),
  ].join("\n");
}
