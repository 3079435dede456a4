import { runSeed } from "../simulation/running/run_seed.js";
import { parseScenario } from "../simulation/schedule/scenario_text.js";

/** The distance between the seeds of two draws, large enough that no two scripts share a seed. */
const NEXT_DRAW = 1_000_003;

/**
 * Runs `simulate K`, followed by a simulator scenario in the format of `scenario_text.ts`. Returns the whole trace and
 * whether an invariant was violated. The schedule also runs with K - 1 other seeds, because any change to the simulator
 * changes every latency of a saved run. For those runs only violations are reported.
 */
export function simulate([command = "", ...lines]: readonly string[]): string[] {
  const draws = Number(command.split(/\s+/)[1] ?? 1);
  const { config, schedule } = parseScenario(lines);
  const { trace } = runSeed(config.seed, { config, schedule, tracing: true });
  const output = trace.map((line) => line.trimStart());
  for (let i = 1; i < draws; i++) {
    const seed = config.seed + i * NEXT_DRAW;
    const other = runSeed(seed, { config: { ...config, seed }, schedule }).violation;
    if (other !== null) output.push(`VIOLATION in draw ${i + 1}: ${other.invariant}: ${other.what}`);
  }
  if (!output.some((line) => line.includes("VIOLATION")))
    output.push(draws === 1 ? "nothing broken" : `nothing broken in ${draws} draws`);
  return output;
}
