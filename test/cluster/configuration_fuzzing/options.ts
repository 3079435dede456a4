import { parseArgs } from "node:util";

export interface WorldOptions {
  readonly seed: number;
  /** No new world starts after this time. */
  readonly minutes: number;
  /** The 1-based indexes of the parts to keep, or null for all. */
  readonly keep: readonly number[] | null;
  /** Substrings that select the parts of a single world, or null to generate it from the seed. */
  readonly of: readonly string[] | null;
  /** The maximum number of runs for shrinking a failure. */
  readonly tries: number;
  /** Prints the worlds without running them. */
  readonly list: boolean;
}

const SEEDS = 1_000_000;
const MINUTES = "10";
const TRIES = "25";
/** `--change` always runs the same world, so that an existing bug does not block an unrelated change. */
const FIXED_WORLD = [
  ...[
    "an existing server is adopted",
    "the cluster is called",
    "alter role all set",
    "geqo = 'off' in the configuration",
  ],
  ...["then: postgres killed", "then: switchover", "then: leave"],
];
const FIXED_SEED = "1";
const FIXED_TRIES = "8";

/** @throws an error that names the invalid option. */
export function readOptions(args: readonly string[]): WorldOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: "string" },
      minutes: { type: "string" },
      keep: { type: "string" },
      of: { type: "string" },
      tries: { type: "string" },
      change: { type: "boolean", default: false },
      list: { type: "boolean", default: false },
    },
  });
  const { change, list } = values;
  const number = (name: "seed" | "minutes" | "tries", fallback: string) => {
    const text = values[name] ?? fallback;
    if (!(Number(text) >= 0) || text === "") throw new Error(`--${name} ${text} is not a number`);
    return Number(text);
  };
  const keep = values.keep?.split(",").filter(Boolean).map(Number) ?? null;
  if (keep?.some((index) => !Number.isInteger(index)))
    throw new Error(`--keep ${values.keep} is not a list of numbers`);
  const of = values.of?.split("|").filter(Boolean) ?? (change ? FIXED_WORLD : null);
  const isSingleWorld = keep !== null || of !== null || values.seed !== undefined;
  return {
    of,
    seed: number("seed", change ? FIXED_SEED : String(Date.now() % SEEDS)),
    // An explicitly selected world runs once.
    minutes: number("minutes", isSingleWorld ? "0" : MINUTES),
    tries: number("tries", change ? FIXED_TRIES : TRIES),
    keep,
    list,
  };
}
