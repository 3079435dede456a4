/**
 * `npm run -s sim:exhaustive -- [--scenario NAME] [--report FILE]` visits every reachable state of each scenario, and
 * prints the counts and the shortest path to any invariant violation. Exits with 1 unless every search is complete.
 */
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { formatReport, formatSummary, outcomeOf, type ScenarioResult } from "./report.js";
import { SCENARIOS } from "./scenarios.js";
import { search } from "./search.js";

const { values } = parseArgs({
  options: {
    scenario: { type: "string" },
    report: { type: "string" },
  },
});

const print = (line: string) => process.stdout.write(`${line}\n`);
const chosen = SCENARIOS.filter((s) => values.scenario === undefined || s.name === values.scenario);
if (chosen.length === 0)
  throw new Error(
    `unknown scenario ${values.scenario}; available scenarios: ${SCENARIOS.map((s) => s.name).join(", ")}`,
  );

const all: ScenarioResult[] = [];
for (const scenario of chosen) {
  const began = process.cpuUsage();
  const result = search(scenario);
  all.push({ scenario, result });
  const seconds = (process.cpuUsage(began).user / 1e6).toFixed(1);
  const end = outcomeOf(result);
  print(
    `${scenario.name} (${scenario.description}): ${result.states} states, ${result.transitions} transitions, depth ` +
      `${result.depth}, ${end}, ${seconds} s of CPU time; ${result.steps} core steps over ${result.nodes} node states; reached: ` +
      `${result.reached.join(", ")}`,
  );
  if (result.violation === null) continue;
  print(`  ${result.violation.what}`);
  for (const line of result.violation.trace) print(`    ${line}`);
}
print(formatSummary(all));
if (values.report !== undefined) writeFileSync(values.report, formatReport(all));
process.exitCode = all.some(({ result }) => outcomeOf(result) !== "complete") ? 1 : 0;
