/**
 * `npm run -s sim:exhaustive -- [--scenario NAME] [--minutes N] [--states N] [--report FILE]` visits every reachable
 * state of each scenario and prints the counts. On an invariant violation, it prints the shortest path to it and exits
 * with 1.
 */
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { formatReport, formatSummary, outcomeOf, type ScenarioResult } from "./report.js";
import { SCENARIOS } from "./scenarios.js";
import { search } from "./search.js";

const { values } = parseArgs({
  options: {
    scenario: { type: "string" },
    minutes: { type: "string", default: "5" },
    states: { type: "string", default: "12000000" },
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
  const began = performance.now();
  const result = search(scenario, {
    statesMax: Number(values.states),
    until: began + Number(values.minutes) * 60_000,
    now: () => performance.now(),
    progress: print,
  });
  all.push({ scenario, result });
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  const end = outcomeOf(result);
  print(
    `${scenario.name} (${scenario.description}): ${result.states} states, ${result.transitions} transitions, depth ` +
      `${result.depth}, ${end}, ${seconds} s; ${result.steps} core steps over ${result.nodes} node states; reached: ` +
      `${result.reached.join(", ")}`,
  );
  if (result.violation === null) continue;
  print(`  ${result.violation.what}`);
  for (const line of result.violation.trace) print(`    ${line}`);
}
print(formatSummary(all));
if (values.report !== undefined) writeFileSync(values.report, formatReport(all));
process.exitCode = all.some(({ result }) => result.violation !== null) ? 1 : 0;
