/**
 * `npm run -s sim:exhaustive -- [--scenario NAME] [--minutes N] [--states N] [--report FILE]` visits every reachable
 * state of each scenario and prints the counts. On an invariant violation, it prints the shortest path to it and exits
 * with 1.
 */
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { outcomeOf, reportOf, type Searched, summaryOf } from "./report.js";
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

const say = (line: string) => process.stdout.write(`${line}\n`);
const chosen = SCENARIOS.filter((s) => values.scenario === undefined || s.name === values.scenario);
if (chosen.length === 0)
  throw new Error(
    `unknown scenario ${values.scenario}; available scenarios: ${SCENARIOS.map((s) => s.name).join(", ")}`,
  );

const all: Searched[] = [];
for (const scenario of chosen) {
  const began = performance.now();
  const found = search(scenario, {
    statesMax: Number(values.states),
    until: began + Number(values.minutes) * 60_000,
    now: () => performance.now(),
    progress: say,
  });
  all.push({ scenario, found });
  const seconds = ((performance.now() - began) / 1000).toFixed(1);
  const end = outcomeOf(found);
  say(
    `${scenario.name} (${scenario.what}): ${found.states} states, ${found.transitions} transitions, depth ` +
      `${found.depth}, ${end}, ${seconds} s; ${found.steps} core steps over ${found.nodes} node states; reached: ` +
      `${found.reached.join(", ")}`,
  );
  if (found.violation === null) continue;
  say(`  ${found.violation.what}`);
  for (const line of found.violation.trace) say(`    ${line}`);
}
say(summaryOf(all));
if (values.report !== undefined) writeFileSync(values.report, reportOf(all));
process.exitCode = all.some(({ found }) => found.violation !== null) ? 1 : 0;
