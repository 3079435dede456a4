import { randomInt } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { unhit } from "../checks/sometimes.js";
import { drawConfig } from "../schedule/config.js";
import { keepScript, OPEN } from "../schedule/kept.js";
import { drawSchedule } from "../schedule/schedule.js";
import { shrink } from "../schedule/shrink.js";
import type { Broken } from "./batch.js";
import { runPool, type Totals } from "./pool.js";
import { brokenText, jsonOf, reportText, tableText } from "./report.js";
import { runSeed } from "./run_seed.js";

export interface Many {
  /** The first seed. Null picks a random one, so that every soak differs. */
  readonly from: number | null;
  readonly seeds: number;
  /** Null: run until all seeds are done. */
  readonly minutes: number | null;
  readonly workers: number;
  readonly json: boolean;
  readonly report: string | null;
  /** Prints only the combined hash of all traces. */
  readonly hashes: boolean;
}

/** With at least this many seeds, the run fails if a required state was never reached. */
const BIG_ENOUGH = 20_000;
const TELL_EVERY_MS = 10_000;
/**
 * A soak shrinks at most this many failures, with at most `SHRINK_TRIES` runs each. For the rest it only prints the
 * seed.
 */
const SHRUNK_MAX = 5;
const SHRINK_TRIES = 300;
const RANDOM_BELOW = 2 ** 40;

/** @returns the exit code. */
export async function runMany(many: Many): Promise<number> {
  const { seeds, minutes, workers, json } = many;
  const soaks = minutes !== null;
  const from = many.from ?? randomInt(RANDOM_BELOW);
  const say = (line: string) => process.stderr.write(`${line}\n`);
  if (soaks)
    say(
      `running seeds starting at ${from} for ${minutes} minutes in ${workers} processes; press Ctrl-C to stop and ` +
        "report",
    );
  const interrupt = new AbortController();
  const stop = () => {
    say("stopping after the running seeds finish; interrupt again to exit immediately");
    interrupt.abort();
  };
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.once(signal, stop);
  const total = await runPool({
    from,
    count: soaks ? Number.MAX_SAFE_INTEGER - RANDOM_BELOW : seeds,
    untilMs: soaks ? minutes * 60_000 : null,
    workers,
    signal: interrupt.signal,
    progress: teller(soaks ? minutes * 60_000 : null, json || many.hashes, say),
  });
  for (const signal of ["SIGINT", "SIGTERM"] as const) process.off(signal, stop);
  const kept = soaks ? keepBroken(total.violations, say) : [];
  const missed = unhit(total.marks);
  if (many.hashes)
    process.stdout.write(`${total.hash} ${total.seeds} seeds starting at ${from}, Node ${process.version}\n`);
  else process.stdout.write(`${json ? jsonOf(total, missed) : tableText(total, missed)}\n`);
  if (many.report !== null) {
    await writeFile(many.report, reportText({ total, missed, kept, interrupted: interrupt.signal.aborted }));
    say(`wrote report to ${many.report}`);
  }
  return total.violations.length > 0 || (total.seeds >= BIG_ENOUGH && missed.length > 0) ? 1 : 0;
}

/** Prints progress every ten seconds, and each failing seed immediately. */
function teller(forMs: number | null, quiet: boolean, say: (line: string) => void): (total: Totals) => void {
  let toldMs = 0;
  let named = 0;
  return ({ seeds, violations, elapsedMs }) => {
    for (const broken of violations.slice(named)) say(brokenText(broken));
    named = violations.length;
    if (quiet || elapsedMs - toldMs < TELL_EVERY_MS) return;
    toldMs = elapsedMs;
    const left = forMs === null ? "" : `, ${Math.max(0, Math.round((forMs - elapsedMs) / 1000))} s left`;
    say(`${seeds} seeds, ${violations.length} violations${left}`);
  };
}

/** Shrinks failing runs, starting with one per invariant, and saves them in `seeds/open`. */
function keepBroken(violations: readonly Broken[], say: (line: string) => void): string[] {
  const isFirst = (broken: Broken) => violations.find((v) => v.invariant === broken.invariant) === broken;
  const order = [...violations.filter(isFirst), ...violations.filter((v) => !isFirst(v))];
  const runs = order.filter((v) => v.invariant !== "determinism" && v.invariant !== "error").slice(0, SHRUNK_MAX);
  return runs.map(({ seed, invariant }) => {
    say(`shrinking seed ${seed}`);
    return shrinkAndKeep(seed, invariant, SHRINK_TRIES, OPEN).path;
  });
}

/** @returns the path of the shrunk run, and the number of actions before and after shrinking. */
export function shrinkAndKeep(seed: number, invariant: string, tries: number, folder: string) {
  const config = drawConfig(seed);
  const schedule = drawSchedule(config);
  const least = shrink({ config, schedule }, invariant, tries);
  const what = runSeed(least.config.seed, least).violation?.what ?? "";
  const path = keepScript({ ...least, seed, invariant, what, note: "The cause is not yet known." }, folder);
  return { path, before: schedule.length, after: least.schedule.length };
}
