import { relative } from "node:path";
import type {
  Reporter,
  SerializedError,
  TestCase,
  TestModule,
  TestRunEndReason,
  TestSpecification,
  Vitest,
} from "vitest/node";
import { isAllowedSkip } from "./allowed_skips.js";
import { type FileResult, IS_TEST_ALL, isFiltered, type Journal, journalOf } from "./journal.js";

/** Lines printed per failure. CI may keep only the end of a long output, so the failures are repeated there. */
const ERROR_LINES = 25;

/** Ends a run with the skipped tests and their reasons, the failures, and the line `N passed, N failed`. */
export class SummaryReporter implements Reporter {
  #journal: Journal | null = null;
  #vitest!: Vitest;
  #files: readonly string[] = [];
  /** The files that had not finished at the deadline. Null unless the run was stopped there. */
  #notReached: readonly string[] | null = null;
  #unhandledSeen = 0;
  #results: FileResult[] = [];
  #isFiltered = false;
  #isCancelled = false;

  onInit(vitest: Vitest): void {
    this.#journal = journalOf(vitest.config);
    this.#isFiltered = isFiltered(vitest.config);
    // All files may have passed before. This reporter fails a run that selects nothing.
    if (this.#journal !== null) vitest.config.passWithNoTests = true;
    this.#vitest = vitest;
    vitest.onCancel(() => {
      this.#isCancelled = true;
    });
    // Ctrl-C also reaches the workers, whose tests may then fail.
    process.once("SIGINT", () => {
      this.#isCancelled = true;
    });
  }

  onTestRunStart(specifications: readonly TestSpecification[]): void {
    this.#files = specifications.map(({ moduleId }) => relative(this.#vitest.config.root, moduleId));
    this.#results = [];
    this.#unhandledSeen = 0;
  }

  /** Ends the run without failing it. The tests that have ended count, but not the errors that the interruption causes. */
  stopAtDeadline(): void {
    const finished = new Set(this.#results.map(({ file }) => file));
    const running = this.#vitest.state.getTestModules().filter((module) => !finished.has(module.relativeModuleId));
    this.#results.push(...running.map((module) => this.#resultOf(module)), this.#unhandledResult());
    this.#notReached = this.#files.filter((file) => !finished.has(file));
    void this.#vitest.cancelCurrentRun("keyboard-input");
  }

  onTestModuleEnd(module: TestModule): void {
    if (this.#notReached !== null) return;
    const moduleResult = this.#resultOf(module);
    const result = { ...moduleResult, failed: [...moduleResult.failed, ...this.#newUnhandled()] };
    this.#results.push(result);
    if (!this.#isCancelled) this.#journal?.add(result);
  }

  onTestRunEnd(modules: readonly TestModule[], _unhandled: unknown, reason: TestRunEndReason): void {
    const reused = this.#journal?.reused ?? [];
    const isStopped = this.#notReached !== null;
    const results = [...reused, ...this.#results, ...(isStopped ? [] : [this.#unhandledResult()])];
    const skipped = results.flatMap(({ file, skipped }) =>
      skipped.map(({ test, reason }) => `SKIPPED ${file}: ${test}\n    ${reason}`),
    );
    const failed = results.flatMap(({ file, failed }) =>
      failed.map(({ test, error }) => `FAILED ${file}: ${test}\n${error}`),
    );
    const passed = results.reduce((sum, result) => sum + result.passed, 0);
    // vitest reports "failed" without any module if the global setup throws.
    const isComplete = isStopped || reason === "passed" || (reason === "failed" && modules.length > 0);
    if (!isComplete) failed.push("FAILED: the run did not complete");
    if (!isStopped && passed + failed.length + skipped.length === 0) failed.push("FAILED: no test was selected");
    // vitest does not know that a skip can be a failure.
    if (failed.length > 0) process.exitCode = 1;
    // vitest fails every run that was cancelled.
    else if (isStopped) process.once("exit", () => (process.exitCode = 0));
    if (reused.length > 0) {
      const commits = [...new Set(reused.map(({ commit }) => commit))].join(", ");
      process.stdout.write(`the results of ${reused.length} files are from earlier runs, at ${commits}\n`);
    }
    const notReached = (this.#notReached ?? []).map((file) => `NOT FINISHED before the deadline: ${file}`);
    const lines = [
      ...skipped,
      ...notReached,
      ...failed,
      `${skipped.length} skipped`,
      `${passed} passed, ${failed.length} failed`,
    ];
    process.stdout.write(`${lines.join("\n")}\n`);
  }

  #unhandledResult(): FileResult {
    return { file: "the run", passed: 0, skipped: [], failed: this.#newUnhandled(), seconds: 0 };
  }

  /** They are stored with the next file that ends, so that a resumed run still reports them. */
  #newUnhandled(): FileResult["failed"] {
    const errors = this.#vitest.state.getUnhandledErrors().slice(this.#unhandledSeen) as SerializedError[];
    this.#unhandledSeen += errors.length;
    return errors.map((error) => ({
      test: "an unhandled error, possibly from another file",
      error: describe([error]),
    }));
  }

  #resultOf(module: TestModule): FileResult {
    const tests = (state: "passed" | "failed" | "skipped") => [...module.children.allTests(state)];
    // A hook or an import can fail without a failed test.
    const suites = [module, ...module.children.allSuites()].filter((suite) => suite.errors().length > 0);
    const skipped = tests("skipped").flatMap((test) => {
      const reason = skipReasonOf(test) ?? (suites.length > 0 ? "the setup failed" : "");
      // vitest also marks as skipped what a filter did not select.
      return reason === "" && this.#isFiltered ? [] : [{ test: test.fullName, reason }];
    });
    // After a failure, the other tests of a file may be skipped because of it.
    const isAllowed = ({ reason }: { reason: string }) => !module.ok() || isAllowedSkip(reason, IS_TEST_ALL);
    const unlisted = skipped.filter((skip) => !isAllowed(skip));
    return {
      file: module.relativeModuleId,
      passed: tests("passed").length,
      failed: [
        ...tests("failed").map((test) => ({ test: test.fullName, error: describe(test.result().errors ?? []) })),
        ...suites.map((suite) => ({ test: "setup or teardown", error: describe(suite.errors()) })),
        ...unlisted.map(({ test, reason }) => ({
          test,
          error: `    skipped for a reason that test/support/runner/allowed_skips.ts does not list: ${reason || "none given"}`,
        })),
      ],
      skipped: skipped.filter(isAllowed),
      seconds: Math.round(module.diagnostic().duration / 1000),
    };
  }
}

function skipReasonOf(test: TestCase): string | undefined {
  const result = test.result();
  return result.state === "skipped" ? (result.note ?? test.meta().skipReason) : undefined;
}

function describe(errors: readonly SerializedError[]): string {
  const lines = errors.flatMap(({ stack, message }) => (stack ?? message).split("\n"));
  return lines
    .slice(0, ERROR_LINES)
    .map((line) => `    ${line}`)
    .join("\n");
}
