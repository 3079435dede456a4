import type { Reporter, SerializedError, TestCase, TestModule, TestRunEndReason, Vitest } from "vitest/node";
import { isAllowedSkip } from "./allowed_skips.js";
import { type FileResult, IS_TEST_ALL, isFiltered, type Journal, journalOf } from "./journal.js";

/** Lines printed per failure. CI may keep only the end of a long output, so the failures are repeated there. */
const ERROR_LINES = 25;

/** Ends a run with the skipped tests and their reasons, the failures, and the line `N passed, N failed`. */
export class SummaryReporter implements Reporter {
  #journal: Journal | null = null;
  #unhandled: () => readonly unknown[] = () => [];
  #unhandledSeen = 0;
  #results: FileResult[] = [];
  #isFiltered = false;
  #isCancelled = false;

  onInit(vitest: Vitest): void {
    this.#journal = journalOf(vitest.config);
    this.#isFiltered = isFiltered(vitest.config);
    // All files may have passed before. This reporter fails a run that selects nothing.
    if (this.#journal !== null) vitest.config.passWithNoTests = true;
    this.#unhandled = () => vitest.state.getUnhandledErrors();
    vitest.onCancel(() => {
      this.#isCancelled = true;
    });
    // Ctrl-C also reaches the workers, whose tests may then fail.
    process.once("SIGINT", () => {
      this.#isCancelled = true;
    });
  }

  onTestRunStart(): void {
    this.#results = [];
    this.#unhandledSeen = 0;
  }

  onTestModuleEnd(module: TestModule): void {
    const moduleResult = this.#resultOf(module);
    const result = { ...moduleResult, failed: [...moduleResult.failed, ...this.#newUnhandled()] };
    this.#results.push(result);
    if (!this.#isCancelled) this.#journal?.add(result);
  }

  onTestRunEnd(modules: readonly TestModule[], _unhandled: unknown, reason: TestRunEndReason): void {
    const reused = this.#journal?.reused ?? [];
    const results = [
      ...reused,
      ...this.#results,
      { file: "the run", passed: 0, skipped: [], failed: this.#newUnhandled() },
    ];
    const skipped = results.flatMap(({ file, skipped }) =>
      skipped.map(({ test, reason }) => `SKIPPED ${file}: ${test}\n    ${reason}`),
    );
    const failed = results.flatMap(({ file, failed }) =>
      failed.map(({ test, error }) => `FAILED ${file}: ${test}\n${error}`),
    );
    const passed = results.reduce((sum, result) => sum + result.passed, 0);
    // vitest reports "failed" without any module if the global setup throws.
    const isComplete = reason === "passed" || (reason === "failed" && modules.length > 0);
    if (!isComplete) failed.push("FAILED: the run did not complete");
    if (passed + failed.length + skipped.length === 0) failed.push("FAILED: no test was selected");
    // vitest does not know that a skip can be a failure.
    if (failed.length > 0) process.exitCode = 1;
    if (reused.length > 0) {
      const commits = [...new Set(reused.map(({ commit }) => commit))].join(", ");
      process.stdout.write(`the results of ${reused.length} files are from earlier runs, at ${commits}\n`);
    }
    const lines = [...skipped, ...failed, `${skipped.length} skipped`, `${passed} passed, ${failed.length} failed`];
    process.stdout.write(`${lines.join("\n")}\n`);
  }

  /** They are stored with the next file that ends, so that a resumed run still reports them. */
  #newUnhandled(): FileResult["failed"] {
    const errors = this.#unhandled().slice(this.#unhandledSeen) as SerializedError[];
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
