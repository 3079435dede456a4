import { readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { parseArgs } from "node:util";
import { createDirectory, missingPrograms, removeDirectory } from "../model_checking/tools.js";
import { Judge } from "./refinement/judge.js";
import { type Model, runJudged } from "./refinement/verdict.js";
import { replay as replayRecorded } from "./replay/replay.js";
import { type RunOptions, runMany, shrinkAndSave } from "./running/run_many.js";
import { drawConfig } from "./schedule/config.js";
import { SCRIPTS, SEEDS } from "./schedule/saved_runs.js";
import { scenarioLines } from "./schedule/scenario_text.js";
import { drawSchedule } from "./schedule/schedule.js";

const HELP = `Usage: npm run -s sim -- [options]

Simulates clusters in virtual time under random faults, and checks the protocol invariants after each step. The formal
model in spec/ must also accept each run. A run is fully determined by its seed.

  --seeds N       number of runs (default 2000)
  --from S        the first seed (default 1), or \`random\`
  --workers W     number of worker processes (default: one per CPU)
  --minutes M     runs a soak for M minutes or until Ctrl-C, starting at a random seed unless --from is given.
                  Failing runs are shrunk and saved in test/simulation/seeds/open
  --report FILE   writes a report in Markdown
  -o json         prints one JSON object instead of a table
  --hashes        prints one hash of all traces (default 400 seeds), to compare machines and Node.js versions
  --no-model      omits the formal model, which needs rumur, spin and gcc. --hashes implies this
  --seed N        runs one seed, and prints its configuration and trace
  --replay FILE.. replays recordings from \`quorate run --record FILE\`, for one or more nodes
  --shrink        with --seed: shrinks a failing run, and saves it as a test script in test/traces
  -h, --help

Examples:
  npm run -s sim -- --seeds 20000
  npm run -s sim -- --seeds 500 --from 7000 --workers 1 -o json
  npm run -s sim -- --seed 185
  npm run -s sim -- --seed 185 --shrink
  npm run -s sim -- --replay n1.record n2.record n3.record
  npm run -s sim -- --hashes
  npm run -s sim:soak -- --minutes 60

Exit codes: 0 success, 1 invariant violation, rejected run, missing program or (with 20000 seeds or more) unreached
required state, 64 usage error.
`;

const SHRINK_TRIES = 1_500;
/** Default number of seeds for `--hashes`. */
const DETERMINISM_SEEDS = 400;
const EXIT_USAGE = 64;

const OPTIONS = {
  seeds: { type: "string" },
  from: { type: "string" },
  workers: { type: "string" },
  minutes: { type: "string" },
  report: { type: "string" },
  hashes: { type: "boolean" },
  "no-model": { type: "boolean" },
  output: { type: "string", short: "o" },
  seed: { type: "string" },
  shrink: { type: "boolean" },
  help: { type: "boolean", short: "h" },
} as const;

function out(text: string): void {
  process.stdout.write(`${text}\n`);
}

function parseInteger(name: string, text: string | undefined, fallback: number): number {
  if (text === undefined) return fallback;
  const value = Number(text);
  if (!Number.isSafeInteger(value) || value < 0)
    throw new Error(`--${name} must be a non-negative integer, got ${text}`);
  return value;
}

async function withModel(isWanted: boolean, use: (model: Model) => number | Promise<number>): Promise<number> {
  if (!isWanted) return await use(null);
  const missing = missingPrograms();
  if (missing.length > 0) {
    process.stderr.write(
      `could not find ${missing.join(", ")}. Hint: apt-get install rumur spin gcc libc6-dev, or use --no-model\n`,
    );
    return 1;
  }
  const directory = createDirectory();
  try {
    await Judge.build(directory);
    return await use(directory);
  } finally {
    removeDirectory(directory);
  }
}

function replay(model: Model, seed: number, shrinking: boolean): number {
  const { trace, violation, events, hash } = runJudged(model, seed, { tracing: true });
  const isRejected = violation?.invariant === "model";
  if (violation === null || !shrinking) {
    const config = drawConfig(seed);
    out(`${scenarioLines({ config, schedule: drawSchedule(config) }).join("\n")}\n----`);
    out(trace.join("\n"));
    if (isRejected) out(`the model rejects the run: ${violation.what}`);
    out(`seed ${seed}: ${events} events, hash ${hash}, ${violation === null ? "no violation" : violation.invariant}`);
    return violation === null ? 0 : 1;
  }
  const dir = isRejected ? SEEDS : SCRIPTS;
  const { path, before, after } = shrinkAndSave(model, seed, violation.invariant, SHRINK_TRIES, dir);
  out(readFileSync(path, "utf8"));
  out(`${before} actions shrunk to ${after}: ${path}`);
  out("After fixing the bug, describe it in the script's first line and run `npx vitest run traces.long -u`.");
  return 1;
}

function parseRunOptions(values: Record<string, string | boolean | undefined>): RunOptions {
  const text = (name: string) => values[name] as string | undefined;
  const isSoak = text("minutes") !== undefined;
  const minutes = Number(text("minutes"));
  if (isSoak && !(minutes > 0)) throw new Error(`--minutes must be a positive number, got ${text("minutes")}`);
  const isRandom = text("from") === "random" || (isSoak && text("from") === undefined);
  return {
    from: isRandom ? null : parseInteger("from", text("from"), 1),
    seeds: parseInteger("seeds", text("seeds"), values.hashes === true ? DETERMINISM_SEEDS : 2_000),
    minutes: isSoak ? minutes : null,
    workers: Math.max(1, parseInteger("workers", text("workers"), availableParallelism())),
    json: values.output === "json",
    report: text("report") ?? null,
    hashes: values.hashes === true,
  };
}

async function replayFiles(files: readonly string[]): Promise<number> {
  try {
    return await replayRecorded(files);
  } catch (error) {
    if (!(error instanceof Error) || !("code" in error)) throw error;
    process.stderr.write(`could not read recording: ${error.message}\n`);
    return 1;
  }
}

async function main(): Promise<number> {
  const args = process.argv.slice(2);
  if (args[0] === "--replay") return await replayFiles(args.slice(1));
  let values: Record<string, string | boolean | undefined>;
  try {
    values = parseArgs({ args, options: OPTIONS, strict: true }).values;
    if (values.output !== undefined && values.output !== "json") throw new Error("-o supports only json");
    if (values.help) {
      out(HELP);
      return 0;
    }
    const isJudged = values["no-model"] !== true && values.hashes !== true;
    if (values.seed !== undefined) {
      const seed = parseInteger("seed", values.seed as string, 1);
      return await withModel(isJudged, (model) => replay(model, seed, values.shrink === true));
    }
    const options = parseRunOptions(values);
    return await withModel(isJudged, (model) => runMany(model, options));
  } catch (error) {
    if (!(error instanceof Error) || !/^(--|-o |Unknown option|Option |Unexpected argument)/.test(error.message))
      throw error;
    process.stderr.write(`${error.message}\n\n${HELP}`);
    return EXIT_USAGE;
  }
}

process.exitCode = await main();
