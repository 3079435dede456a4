/**
 * `npm run test:year` runs a year's routine administration on a cluster under load, in an order determined by a seed,
 * with a failover after each scenario. docs/development/testing.md lists the options. The last line of output is `N
 * passed, N failed`.
 */
import { CALENDAR, QUICK } from "./calendar.js";
import { messageOf } from "./deadline.js";
import type { Entry } from "./entry.js";
import { readOptions, type YearOptions } from "./options.js";
import { planYear } from "./schedule.js";
import { renderYear } from "./table.js";
import { Year } from "./year.js";

const startedAt = performance.now();
const say = (text: string): void =>
  void process.stdout.write(`${((performance.now() - startedAt) / 1000).toFixed(1).padStart(6)} s  ${text}\n`);

async function live({ acts, seed, years }: YearOptions): Promise<readonly string[]> {
  const year = new Year();
  const interrupted = () => void year.interrupt().finally(() => process.exit(130));
  process.once("SIGINT", interrupted);
  process.once("SIGTERM", interrupted);
  const entries: Entry[] = [];
  const faults: string[] = [];
  try {
    await year.begin();
    const plans = Array.from({ length: years }, (_, index) => planYear(acts, seed + index));
    for (const planned of plans.flat()) {
      const { act, blow } = planned;
      say(`${act.name}: the administrator ${act.does}; then: ${blow}`);
      const entry = await year.live(planned);
      entries.push(entry);
      if (entry.skipped !== null) say(`  skipped: ${entry.skipped}`);
      for (const fault of entry.faults) say(`  FAILED: ${fault}`);
    }
  } catch (error) {
    faults.push(`the run ended early: ${messageOf(error)}`);
  } finally {
    faults.push(...(await year.end()));
  }
  process.stdout.write(`\n${renderYear(entries, year.plain)}\n\n`);
  const failed = entries.flatMap(({ act, faults: own }) =>
    own.length === 0 ? [] : [`${act.name}: ${own.join("; ")}`],
  );
  for (const failure of [...failed, ...faults]) process.stdout.write(`FAILED: ${failure}\n`);
  process.stdout.write(
    `seed ${seed}\n${entries.filter(({ skipped }) => skipped === null).length - failed.length} passed, ${failed.length + faults.length} failed\n`,
  );
  return [...failed, ...faults];
}

const options = readOptions(process.argv.slice(2), CALENDAR, QUICK);
if (options.list)
  for (const { name, kind, does } of CALENDAR) process.stdout.write(`${name} (kind ${kind}): ${does}\n`);
else {
  say(`seed ${options.seed}, ${options.acts.length} scenarios; repeat with --seed ${options.seed}`);
  process.exitCode = (await live(options)).length === 0 ? 0 : 1;
}
