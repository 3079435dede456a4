/** `npm run test:rotation`: runs the files of selection.ts, and prints which they are and how to repeat the run. */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { relative } from "node:path";
import { Command, InvalidArgumentError, Option } from "@commander-js/extra-typings";
import { BaseSequencer, createVitest, type TestSpecification } from "vitest/node";
import { SummaryReporter } from "../summary.js";
import { SHARES, select } from "./selection.js";

/** Without a base, the change consists of the commits of this period before HEAD. */
const CHANGE_SECONDS = 3 * 60 * 60;
const SUFFIXES = { parallel: "pg", serial: "{alone,container}", all: "{pg,alone,container}" };
const ALL_IN_GATE = /@module-tag gate(?![\w-])/;

const git = (...args: string[]) => execFileSync("git", args, { encoding: "utf8", maxBuffer: 2 ** 26 }).trim();

function wholeNumber(text: string): number {
  if (!/^\d+$/.test(text)) throw new InvalidArgumentError("It must be a whole number.");
  return Number(text);
}

function recentBase(): string {
  const since = Number(git("log", "-1", "--format=%ct")) - CHANGE_SECONDS;
  return git("rev-list", "-1", `--before=${since}`, "HEAD") || "HEAD";
}

const options = new Command("npm run test:rotation --")
  .description("Run the cluster tests that a change affects, and a rotating share of the others.")
  .option("--run <number>", "select the share and the order (default: the number of commits)", wholeNumber)
  .option("--base <commit>", "compare the work tree with this commit (default: three hours before HEAD)")
  .option("--seconds <number>", "stop after this time, and name the files that did not finish", wholeNumber)
  .addOption(
    new Option("--only <kind>", "select only the files that run in parallel, or the others").choices([
      "parallel",
      "serial",
    ] as const),
  )
  .option("--list", "only print the selection")
  .parse()
  .opts();

const run = options.run ?? Number(git("rev-list", "--count", "HEAD"));
const base = git("rev-parse", "--short", "--verify", `${options.base ?? recentBase()}^{commit}`);
const changed = [git("diff", "--name-only", "--no-renames", base), git("ls-files", "--others", "--exclude-standard")];
const tests = globSync(`test/**/*.${SUFFIXES[options.only ?? "all"]}.test.ts`).filter(
  (file) => !ALL_IN_GATE.test(readFileSync(file, "utf8")),
);
const { share, affected, rotating, order } = select(tests, changed.join("\n").split("\n"), run);

const postgres = process.env.QUORATE_TEST_POSTGRES;
const prefix = postgres ? `QUORATE_TEST_POSTGRES=${postgres} ` : "";
const lines = [
  `${affected.length} files are affected by the changes since ${base}:`,
  ...affected.toSorted().map((file) => `  ${file}`),
  `${rotating.length} other files are in share ${share} of ${SHARES}:`,
  ...rotating.toSorted().map((file) => `  ${file}`),
  `to repeat this selection: ${prefix}npm run test:rotation -- --run ${run} --base ${base}${options.only ? ` --only ${options.only}` : ""}`,
  `to repeat one file: ${prefix}npx vitest run FILE`,
];
process.stdout.write(`${lines.join("\n")}\n`);
// Without a filter, vitest would run every test.
if (!options.list && order.length > 0) await runSelection();

async function runSelection(): Promise<void> {
  const place = ({ moduleId }: TestSpecification) => order.indexOf(relative(".", moduleId));
  class InOrder extends BaseSequencer {
    override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
      return files.toSorted((a, b) => place(a) - place(b));
    }
  }
  const summary = new SummaryReporter();
  const vitest = await createVitest({
    watch: false,
    reporters: ["default", summary],
    sequence: { sequencer: InOrder },
  });
  if (options.seconds !== undefined) setTimeout(() => summary.stopAtDeadline(), options.seconds * 1000).unref();
  await vitest.start([...order]);
  await vitest.exit();
}
