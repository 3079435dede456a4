import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { commit } from "../simulation/commit.js";
import { describeBounds, programOf, type Scenario } from "./model.js";
import { MODEL_MUTANTS, type ModelMutant, mutatedProgram } from "./mutants.js";
import { countWithRumur } from "./rumur.js";
import { COMPARED, FULL, SMALL } from "./scenarios.js";
import { Spin } from "./spin.js";
import { createDirectory, missingPrograms, removeDirectory } from "./tools.js";

const HELP = `Usage: npm run -s spec -- [options]

Checks the model in spec/ to completion, and prints the states and bounds of each search. Then removes one rule at a
time, and prints the counterexample.

  --full          uses the bounds of the published report
  --only NAME     runs only the searches of one policy, or one removed rule, such as majority or H4
  --report FILE   also writes the output to a file
  -h, --help

Exit codes: 0 success, 1 unexpected result or missing program, 64 usage error.
`;
const EXIT_USAGE = 64;
const OPTIONS = {
  full: { type: "boolean" },
  only: { type: "string" },
  report: { type: "string" },
  help: { type: "boolean", short: "h" },
} as const;

let output = "";

function print(...lines: string[]): void {
  const text = `${lines.join("\n")}\n`;
  output += text;
  process.stdout.write(text);
}

function row(scenario: Scenario, ...cells: (string | number)[]): string {
  const all = [scenario.policy, scenario.search, describeBounds(scenario), ...cells];
  return `| ${all.map((cell) => cell.toLocaleString("en-US")).join(" | ")} |`;
}

function block(steps: readonly string[]): string[] {
  return ["", "```text", ...steps, "```"];
}

async function search(spin: Spin, scenario: Scenario): Promise<boolean> {
  const { states, counterexample: found } = await spin.search(programOf(scenario));
  if (found === null) print(row(scenario, states, "complete, no violation"));
  else print(row(scenario, states, `FAILED: violates ${found.violated.join(", ")}`), ...block(found.steps), "");
  return found === null;
}

async function compare(spin: Spin, directory: string, scenario: Scenario): Promise<boolean> {
  const program = programOf(scenario);
  const [{ states }, expected] = [await spin.search(program), await countWithRumur(directory, program)];
  print(row(scenario, states, states === expected ? "complete, Rumur agrees" : `FAILED: Rumur found ${expected}`));
  return states === expected;
}

async function refute(spin: Spin, mutant: ModelMutant): Promise<boolean> {
  const { states, counterexample: found } = await spin.search(mutatedProgram(mutant));
  const { name, scenario } = mutant;
  const result = found === null ? "FAILED: no counterexample" : `Violates ${found.violated.join(", ")}`;
  const bounds = `${scenario.policy}, ${scenario.search}, ${describeBounds(scenario)}`;
  print("", `## Without ${name}`, "", `${result} after ${states.toLocaleString("en-US")} states (${bounds}).`);
  if (found !== null) print(...block(found.steps));
  return found !== null;
}

function parse() {
  const { values } = parseArgs({ options: OPTIONS });
  const scenarios = (values.full ? FULL : SMALL).filter(({ policy }) => policy === (values.only ?? policy));
  const mutants = MODEL_MUTANTS.filter(({ name }) => name === (values.only ?? name));
  if (scenarios.length + mutants.length === 0) throw new Error(`no policy or rule is named ${values.only}`);
  const compared = values.only !== undefined ? [] : values.full ? COMPARED : COMPARED.slice(0, 1);
  return { ...values, scenarios, mutants, compared };
}

async function check({ scenarios, mutants, compared }: ReturnType<typeof parse>, directory: string): Promise<boolean> {
  print("# Model check", "", `Commit ${commit()}. Invariants I1 to I4 and I7. spec/README.md explains the output.`);
  const spin = await Spin.build(directory);
  const passed: boolean[] = [];
  if (scenarios.length > 0) print("", "| Policy | Search | Bounds | States | Result |", "|---|---|---|--:|---|");
  for (const scenario of scenarios) passed.push(await search(spin, scenario));
  for (const scenario of compared) passed.push(await compare(spin, directory, scenario));
  for (const mutant of mutants) passed.push(await refute(spin, mutant));
  const failed = passed.filter((isPassed) => !isPassed).length;
  print("", `${passed.length - failed} passed, ${failed} failed`);
  return failed === 0;
}

async function main(): Promise<number> {
  let options: ReturnType<typeof parse>;
  try {
    options = parse();
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : error}\n\n${HELP}`);
    return EXIT_USAGE;
  }
  if (options.help) {
    process.stdout.write(HELP);
    return 0;
  }
  const missing = missingPrograms();
  if (missing.length > 0) {
    process.stderr.write(`could not find ${missing.join(", ")}. Hint: apt-get install rumur spin gcc libc6-dev\n`);
    return 1;
  }
  const directory = createDirectory();
  try {
    const hasPassed = await check(options, directory);
    if (options.report !== undefined) writeFileSync(options.report, output);
    return hasPassed ? 0 : 1;
  } finally {
    removeDirectory(directory);
  }
}

process.exitCode = await main();
