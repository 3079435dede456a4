/**
 * `npm run test:world` generates random PostgreSQL installations (worlds) and checks that each works without Quorate.
 * It then bootstraps or adopts a cluster and runs failovers and other operations. docs/development/testing.md lists the
 * options. The last line of output is `N passed, N failed`.
 */
import { existsSync } from "node:fs";
import { clusterBinaries } from "../pg/cluster/binaries.js";
import { Rng } from "../sim/world/prng.js";
import { type Catalog, readCatalog } from "./catalog.js";
import { drawWorld, partsLike } from "./draw.js";
import { legalParts } from "./legal.js";
import { live, type Outcome } from "./life.js";
import { readOptions } from "./options.js";
import { compose, type Part } from "./part.js";
import { smallest } from "./shrink.js";
import { endStanding } from "./standing.js";
import { tryPlain } from "./trial.js";

const INTERRUPTED = 130;
const MINUTE_MS = 60_000;
const SOURCES = existsSync("/usr/lib/postgresql") ? (["system", "npm"] as const) : (["npm"] as const);
const CHOSEN = process.env.QUORATE_TEST_POSTGRES;

const startedAt = performance.now();
const say = (text: string): void =>
  void process.stdout.write(`${((performance.now() - startedAt) / 1000).toFixed(1).padStart(6)} s  ${text}\n`);
const sayAll = (parts: readonly Part[], drawn: readonly Part[]): void => {
  for (const part of parts) say(`  ${String(drawn.indexOf(part) + 1).padStart(2)} ${part.what}`);
};

interface Failure {
  readonly seed: number;
  readonly numbers: readonly number[];
  readonly parts: readonly Part[];
  readonly why: string;
}

const options = readOptions(process.argv.slice(2));
const catalogs = new Map<string, Catalog>();

/** Sets the variable that selects the PostgreSQL installation for this process's clusters. */
async function choosePostgres(seed: number): Promise<{ readonly binDir: string; readonly catalog: Catalog }> {
  const source = CHOSEN || new Rng(seed, "postgres").pick(SOURCES);
  process.env.QUORATE_TEST_POSTGRES = source;
  const { binDir, version } = await clusterBinaries();
  const catalog = catalogs.get(source) ?? (await readCatalog(binDir));
  catalogs.set(source, catalog);
  say(`world ${seed}, PostgreSQL ${version}`);
  return { binDir, catalog };
}

/** @returns null if the world passes. */
async function play(seed: number): Promise<Failure | null> {
  const { binDir, catalog } = await choosePostgres(seed);
  const drawn = options.of === null ? drawWorld(seed, catalog) : partsLike(options.of, catalog);
  const kept = options.keep === null ? drawn : drawn.filter((_, index) => options.keep?.includes(index + 1));
  if (options.list) {
    sayAll(kept, drawn);
    return null;
  }
  const { parts, answers, dropped } = await legalParts(kept, binDir);
  for (const { part, why } of dropped)
    say(`  omitted because standalone PostgreSQL rejects it: ${part.what} (${short(why)})`);
  sayAll(parts, drawn);
  const outcome = await live(parts, answers);
  say(`  ${told(outcome)}`);
  if (outcome.kind !== "failed") return null;
  process.stdout.write(`${outcome.story}\n`);
  let { why } = outcome;
  const fails = async (rest: readonly Part[]) => {
    const plain = await tryPlain(compose(rest), binDir);
    if (plain.illegal.length > 0) return false;
    const smaller = await live(rest, plain.answers);
    say(`  with ${rest.length} of ${parts.length} parts: ${told(smaller)}`);
    if (smaller.kind === "failed") why = smaller.why;
    return smaller.kind === "failed";
  };
  const small = await smallest(parts, fails, options.tries);
  return { seed, parts: small, numbers: small.map((part) => drawn.indexOf(part) + 1), why };
}

function told(outcome: Outcome): string {
  if (outcome.kind === "well") return "passed";
  return outcome.kind === "refused" ? `refused with a reason: ${short(outcome.why)}` : `FAILED: ${outcome.why}`;
}

function short(text: string): string {
  return text.replaceAll(/\s+/g, " ").slice(0, 300);
}

async function playAll(): Promise<void> {
  const failures: Failure[] = [];
  let worlds = 0;
  do {
    const failure = await play(options.seed + worlds);
    worlds += 1;
    if (failure !== null) failures.push(failure);
  } while (performance.now() - startedAt < options.minutes * MINUTE_MS);
  for (const { seed, numbers, parts, why } of failures) {
    process.stdout.write(`\nFAILED: ${why}\nSmallest failing world:\n`);
    for (const { what } of parts) process.stdout.write(`  ${what}\n`);
    const of = options.of === null ? "" : `--of '${options.of.join("|")}' `;
    process.stdout.write(`npm run -s test:world -- ${of}--seed ${seed} --keep ${numbers.join(",") || "0"}\n`);
  }
  process.stdout.write(`\nseeds ${options.seed} to ${options.seed + worlds - 1}\n`);
  process.stdout.write(`${worlds - failures.length} passed, ${failures.length} failed\n`);
  process.exitCode = failures.length === 0 ? 0 : 1;
}

let ending: Promise<unknown> | null = null;
for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.on(signal, () => {
    ending ??= endStanding().finally(() => process.exit(INTERRUPTED));
  });
say(`starting at seed ${options.seed}`);
await playAll().catch(async (error: unknown) => {
  if (ending === null) throw error;
  await ending;
});
