import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import type { Evaluation } from "./evaluate.js";
import { evaluate } from "./evaluate.js";
import { readExpectedKills, withKill, writeExpectedKills } from "./expected_kills.js";
import { MUTANTS } from "./list.js";
import { formatCounts, formatReport, formatRow, toJson } from "./table.js";
import { typeErrors } from "./type_errors.js";

const USAGE = `Disables each guard of the protocol in turn and reports whether the tests detect it.

npm run -s sim:mutants -- [options]
  --name PART          run only mutants whose name contains PART; may be repeated
  --seeds N            add N random simulator runs per mutant to its script (default: 0)
  --seconds N          limit the random runs to N seconds per mutant (default: 20)
  --record             add new and stronger kills to expected_kills.json
  --report FILE        write a Markdown report
  -o, --output json    print JSON
  -h, --help

Exits with code 1 if a mutant does not type-check, or its result differs from expected_kills.json.
`;

const { values } = parseArgs({
  options: {
    name: { type: "string", multiple: true },
    seeds: { type: "string", default: "0" },
    seconds: { type: "string", default: "20" },
    record: { type: "boolean" },
    report: { type: "string" },
    output: { type: "string", short: "o", default: "table" },
    help: { type: "boolean", short: "h" },
  },
});
if (values.help) {
  process.stdout.write(USAGE);
  process.exit(0);
}

const json = values.output === "json";
const budget = { seeds: Number(values.seeds), seedsMs: Number(values.seconds) * 1000 };
const chosen = MUTANTS.filter(({ name }) => values.name?.some((part) => name.includes(part)) ?? true);
if (chosen.length === 0) throw new Error(`no mutant matches ${values.name}`);
const errors = typeErrors(chosen);
if (errors.length > 0) throw new Error(`mutants do not type-check:\n${errors.join("\n")}`);

let expected = readExpectedKills();
const evaluations: Evaluation[] = [];
for (const mutant of chosen) {
  const evaluation = await evaluate(mutant, budget);
  evaluations.push(evaluation);
  if (!json) process.stdout.write(`${formatRow(evaluation)}\n`);
}
process.stdout.write(
  json
    ? `${JSON.stringify(toJson(evaluations), null, 2)}\n`
    : `${evaluations.length} mutants: ${formatCounts(evaluations)}\n`,
);
if (values.report !== undefined) writeFileSync(values.report, formatReport(evaluations));
if (values.record) {
  for (const { mutant, result } of evaluations) expected = withKill(expected, mutant.name, result);
  writeExpectedKills(expected);
}
for (const { mutant, result } of evaluations) {
  if (result === expected[mutant.name]) continue;
  process.stderr.write(
    `unexpected result of ${mutant.name}: ${result}, recorded: ${expected[mutant.name] ?? "none"}\n`,
  );
  process.exitCode = 1;
}
