/**
 * `npm run test:year` runs a year's routine administration on a cluster under load, in an order determined by a seed,
 * with a failover after each scenario. design/testing.md lists the options. The last line of output is `N
 * passed, N failed`.
 */

import { errorMessage } from "../../../src/platform/errors.js";
import { ALL_SCENARIOS, QUICK } from "./all_scenarios.js";
import { readOptions, type YearOptions } from "./options.js";
import type { ScenarioResult } from "./result.js";
import { planYear } from "./schedule.js";
import { renderYear } from "./table.js";
import { Year } from "./year.js";

const startedAt = performance.now();
const log = (text: string): void =>
  void process.stdout.write(`${((performance.now() - startedAt) / 1000).toFixed(1).padStart(6)} s  ${text}\n`);

async function runYears({ scenarios, seed, years }: YearOptions): Promise<readonly string[]> {
  const year = new Year();
  const interrupted = () => void year.interrupt().finally(() => process.exit(130));
  process.once("SIGINT", interrupted);
  process.once("SIGTERM", interrupted);
  const entries: ScenarioResult[] = [];
  const faults: string[] = [];
  try {
    await year.begin();
    const plans = Array.from({ length: years }, (_, index) => planYear(scenarios, seed + index));
    for (const planned of plans.flat()) {
      const { scenario, fault } = planned;
      log(`${scenario.name}: the administrator ${scenario.description}; then: ${fault}`);
      const entry = await year.runScenario(planned);
      entries.push(entry);
      if (entry.skipped !== null) log(`  skipped: ${entry.skipped}`);
      for (const fault of entry.failures) log(`  FAILED: ${fault}`);
    }
  } catch (error) {
    faults.push(`the run ended early: ${errorMessage(error)}`);
  } finally {
    faults.push(...(await year.end()));
  }
  process.stdout.write(`\n${renderYear(entries, year.baseline)}\n\n`);
  const failed = entries.flatMap(({ scenario, failures: scenarioFailures }) =>
    scenarioFailures.length === 0 ? [] : [`${scenario.name}: ${scenarioFailures.join("; ")}`],
  );
  for (const failure of [...failed, ...faults]) process.stdout.write(`FAILED: ${failure}\n`);
  process.stdout.write(
    `seed ${seed}\n${entries.filter(({ skipped }) => skipped === null).length - failed.length} passed, ${failed.length + faults.length} failed\n`,
  );
  return [...failed, ...faults];
}

const options = readOptions(process.argv.slice(2), ALL_SCENARIOS, QUICK);
if (options.list)
  for (const { name, kind, description } of ALL_SCENARIOS)
    process.stdout.write(`${name} (kind ${kind}): ${description}\n`);
else {
  log(`seed ${options.seed}, ${options.scenarios.length} scenarios; repeat with --seed ${options.seed}`);
  process.exitCode = (await runYears(options)).length === 0 ? 0 : 1;
}
