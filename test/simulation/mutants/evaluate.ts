import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { callInWorker } from "./in_worker.js";
import type { Mutant } from "./mutant.js";
import type { ScriptResult, SeedTally } from "./runner.js";
import { bundle, ROOT } from "./substitute.js";

/** Limits of the random simulator runs for one mutant. */
export interface Budget {
  readonly seeds: number;
  readonly seedsMs: number;
}

export interface Evaluation extends ScriptResult {
  readonly mutant: Mutant;
  /** Null if no seeds ran or one of them did not finish. */
  readonly seeds: SeedTally | null;
}

const NO_SEEDS: Budget = { seeds: 0, seedsMs: 0 };
/** The time limit for one script or one seed on a busy machine. */
export const DEADLINE_MS = 120_000;

/** Calls `use` with the URL of `runner.ts`, bundled with the mutated source. */
export async function withRunner<T>(mutant: Mutant, use: (url: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), "quorate-mutant-"));
  try {
    const file = join(directory, "bundle.mjs");
    await bundle("test/simulation/mutants/runner.ts", mutant, file);
    return await use(pathToFileURL(file).href);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

export async function evaluate(mutant: Mutant, { seeds, seedsMs }: Budget = NO_SEEDS): Promise<Evaluation> {
  const script = readFileSync(`${ROOT}test/traces/scripts/${mutant.script}`, "utf8");
  return withRunner(mutant, async (url) => {
    const scriptOutcome = await callInWorker<ScriptResult>(url, "scriptResult", [script], DEADLINE_MS);
    const result: ScriptResult =
      scriptOutcome.kind === "returned"
        ? scriptOutcome.value
        : { result: scriptOutcome.kind === "hung" ? "hung" : "crashed" };
    const tally =
      seeds === 0 ? null : await callInWorker<SeedTally>(url, "seedTally", [seeds, seedsMs], seedsMs + DEADLINE_MS);
    return { mutant, ...result, seeds: tally?.kind === "returned" ? tally.value : null };
  });
}
