import { spawnSync } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { parseArgs } from "node:util";
import { commit, REPORTS, uncommitted } from "./commit.js";

const USAGE = `Usage: npm run evidence -- [options]

Replaces the reports in ${REPORTS}: model, refinement, mutants, exhaustive search and soak. Each report names the
commit, so the working tree must be clean.

  --soak-minutes M     duration of the soak (60)
  --workers W          number of soak processes (one per CPU)
  --scenario NAME      searches only this scenario
  --mutant-seeds N     random runs of the simulator for each mutant, besides its script (5)
  --mutant PART        runs only the mutants whose name contains PART
  -h, --help

Exit codes: 0 success, 1 invariant violation, incomplete search or unexpected result of a mutant,
64 invalid option or uncommitted changes.
`;
const EXIT_USAGE = 64;

function exitWithUsageError(message: string): never {
  process.stderr.write(`${message}\n`);
  process.exit(EXIT_USAGE);
}

function readOptions() {
  try {
    return parseArgs({
      options: {
        "soak-minutes": { type: "string", default: "60" },
        workers: { type: "string" },
        scenario: { type: "string" },
        "mutant-seeds": { type: "string", default: "5" },
        mutant: { type: "string" },
        help: { type: "boolean", short: "h" },
      },
    }).values;
  } catch (error) {
    return exitWithUsageError(`${error instanceof Error ? error.message : error}\n\n${USAGE}`);
  }
}

const values = readOptions();
if (values.help) {
  process.stdout.write(USAGE);
  process.exit(0);
}
if (!(Number(values["soak-minutes"]) > 0))
  exitWithUsageError(`--soak-minutes must be a positive number, got ${values["soak-minutes"]}`);
for (const name of ["mutant-seeds", "workers"] as const)
  if (!/^\d+$/.test(values[name] ?? "1"))
    exitWithUsageError(`--${name} must be a non-negative integer, got ${values[name]}`);
const changes = uncommitted();
if (changes !== "")
  exitWithUsageError(`could not write the reports: the working tree has uncommitted changes\n${changes}`);

/** The soak runs last, because it saves failing runs in the working tree. */
const RUNS = [
  ["model", ["spec", "--", "--full"], {}],
  ["refinement", ["spec:refinement", "--"], { seeds: "1000" }],
  ["mutants", ["sim:mutants", "--"], { seeds: values["mutant-seeds"], name: values.mutant }],
  ["exhaustive", ["sim:exhaustive", "--"], { scenario: values.scenario }],
  ["soak", ["sim:soak", "--"], { minutes: values["soak-minutes"], workers: values.workers }],
] as const;

rmSync(REPORTS, { recursive: true, force: true });
mkdirSync(REPORTS);
for (const [name, script, options] of RUNS) {
  const args = Object.entries({ ...options, report: `${REPORTS}/${name}.md` }).flatMap(([option, value]) =>
    value === undefined ? [] : [`--${option}`, value],
  );
  const { status } = spawnSync("npm", ["run", "-s", ...script, ...args], { stdio: "inherit" });
  process.stdout.write(`evidence: ${name} ${status === 0 ? "passed" : "FAILED"} at commit ${commit()}\n`);
  if (status !== 0) process.exitCode = 1;
}
