/**
 * `npm run test:world` generates random PostgreSQL installations (worlds) and checks that each works without Quorate.
 * It then bootstraps or adopts a cluster and runs failovers and other operations. design/testing.md lists the
 * options. The last line of output is `N passed, N failed`.
 */
import { existsSync } from "node:fs";
import { Rng } from "../../simulation/world/prng.js";
import { clusterBinaries } from "../harness/binaries.js";
import { type Catalog, readCatalog } from "./catalog.js";
import { runAllCleanups } from "./cleanup.js";
import { generateWorld, partsMatching } from "./generate.js";
import { readOptions } from "./options.js";
import { compose, type Part } from "./part.js";
import { type Outcome, runWorld } from "./run.js";
import { shrink } from "./shrink.js";
import { validParts } from "./valid_parts.js";
import { validateStandalone } from "./validation.js";

const INTERRUPTED = 130;
const MINUTE_MS = 60_000;
const SOURCES = existsSync("/usr/lib/postgresql") ? (["system", "npm"] as const) : (["npm"] as const);
const CHOSEN = process.env.QUORATE_TEST_POSTGRES;

const startedAt = performance.now();
const log = (text: string): void =>
  void process.stdout.write(`${((performance.now() - startedAt) / 1000).toFixed(1).padStart(6)} s  ${text}\n`);
const logParts = (parts: readonly Part[], drawn: readonly Part[]): void => {
  for (const part of parts) log(`  ${String(drawn.indexOf(part) + 1).padStart(2)} ${part.description}`);
};

interface Failure {
  readonly seed: number;
  readonly numbers: readonly number[];
  readonly parts: readonly Part[];
  readonly reason: string;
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
  log(`world ${seed}, PostgreSQL ${version}`);
  return { binDir, catalog };
}

/** @returns null if the world passes. */
async function runSeed(seed: number): Promise<Failure | null> {
  const { binDir, catalog } = await choosePostgres(seed);
  const drawn = options.of === null ? generateWorld(seed, catalog) : partsMatching(options.of, catalog);
  const kept = options.keep === null ? drawn : drawn.filter((_, index) => options.keep?.includes(index + 1));
  if (options.list) {
    logParts(kept, drawn);
    return null;
  }
  const { parts, answers, dropped } = await validParts(kept, binDir);
  for (const { part, reason } of dropped)
    log(`  omitted because standalone PostgreSQL rejects it: ${part.description} (${truncate(reason)})`);
  logParts(parts, drawn);
  const outcome = await runWorld(parts, answers);
  log(`  ${formatOutcome(outcome)}`);
  if (outcome.kind !== "failed") return null;
  process.stdout.write(`${outcome.logs}\n`);
  let { reason } = outcome;
  const fails = async (rest: readonly Part[]) => {
    const baseline = await validateStandalone(compose(rest), binDir);
    if (baseline.rejections.length > 0) return false;
    const smaller = await runWorld(rest, baseline.behavior);
    log(`  with ${rest.length} of ${parts.length} parts: ${formatOutcome(smaller)}`);
    if (smaller.kind === "failed") reason = smaller.reason;
    return smaller.kind === "failed";
  };
  const small = await shrink(parts, fails, options.tries);
  return { seed, parts: small, numbers: small.map((part) => drawn.indexOf(part) + 1), reason };
}

function formatOutcome(outcome: Outcome): string {
  if (outcome.kind === "well") return "passed";
  return outcome.kind === "refused"
    ? `refused with a reason: ${truncate(outcome.reason)}`
    : `FAILED: ${outcome.reason}`;
}

function truncate(text: string): string {
  return text.replaceAll(/\s+/g, " ").slice(0, 300);
}

async function runAllSeeds(): Promise<void> {
  const failures: Failure[] = [];
  let worlds = 0;
  do {
    const failure = await runSeed(options.seed + worlds);
    worlds += 1;
    if (failure !== null) failures.push(failure);
  } while (performance.now() - startedAt < options.minutes * MINUTE_MS);
  for (const { seed, numbers, parts, reason } of failures) {
    process.stdout.write(`\nFAILED: ${reason}\nSmallest failing world:\n`);
    for (const { description } of parts) process.stdout.write(`  ${description}\n`);
    const of = options.of === null ? "" : `--of '${options.of.join("|")}' `;
    process.stdout.write(`npm run -s test:world -- ${of}--seed ${seed} --keep ${numbers.join(",") || "0"}\n`);
  }
  process.stdout.write(`\nseeds ${options.seed} to ${options.seed + worlds - 1}\n`);
  process.stdout.write(`${worlds - failures.length} passed, ${failures.length} failed\n`);
  process.exitCode = failures.length === 0 ? 0 : 1;
}

let shutdown: Promise<unknown> | null = null;
for (const signal of ["SIGINT", "SIGTERM"] as const)
  process.on(signal, () => {
    shutdown ??= runAllCleanups().finally(() => process.exit(INTERRUPTED));
  });
log(`starting at seed ${options.seed}`);
await runAllSeeds().catch(async (error: unknown) => {
  if (shutdown === null) throw error;
  await shutdown;
});
