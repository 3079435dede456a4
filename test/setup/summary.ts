import type { Reporter, SerializedError, TestCase, TestModule, TestRunEndReason, Vitest } from "vitest/node";
import { type FileResult, Journal } from "./journal.js";

/** Of each failure. CI may keep only the end of a long output, so the failures are repeated there. */
const ERROR_LINES = 25;

/** Ends a run with the skipped tests and their reasons, the failures, and the line `N passed, N failed`. */
export class SummaryReporter implements Reporter {
  #journal: Journal | null = null;
  #results: FileResult[] = [];
  #isFiltered = false;
  #isCancelled = false;

  onInit(vitest: Vitest): void {
    this.#journal = Journal.ofThisRun(vitest.config.root);
    this.#isFiltered = vitest.config.testNamePattern !== undefined || (vitest.config.tagsFilter ?? []).length > 0;
    vitest.onCancel(() => {
      this.#isCancelled = true;
    });
    // Ctrl-C also reaches the workers, whose tests may then fail.
    process.once("SIGINT", () => {
      this.#isCancelled = true;
    });
  }

  onTestRunStart(): void {
    this.#results = [...(this.#journal?.read() ?? [])];
  }

  onTestModuleEnd(module: TestModule): void {
    const result = this.#resultOf(module);
    this.#results.push(result);
    if (!this.#isCancelled) this.#journal?.add(result);
  }

  onTestRunEnd(_modules: readonly TestModule[], unhandled: readonly SerializedError[], reason: TestRunEndReason): void {
    const skipped = this.#results.flatMap(({ file, skipped }) =>
      skipped.map(({ test, reason }) => `SKIPPED ${file}: ${test}\n    ${reason}`),
    );
    const failed = [
      ...this.#results.flatMap(({ file, failed }) =>
        failed.map(({ test, error }) => `FAILED ${file}: ${test}\n${error}`),
      ),
      ...unhandled.map((error) => `FAILED outside of a test\n${describe([error])}`),
      ...(reason === "interrupted" ? ["FAILED: the run was interrupted"] : []),
    ];
    const passed = this.#results.reduce((sum, result) => sum + result.passed, 0);
    if (reason !== "interrupted") this.#journal?.remove();
    // vitest does not know about the failures before an interruption.
    if (failed.length > 0) process.exitCode = 1;
    const lines = [...skipped, ...failed, `${skipped.length} skipped`, `${passed} passed, ${failed.length} failed`];
    process.stdout.write(`${lines.join("\n")}\n`);
  }

  #resultOf(module: TestModule): FileResult {
    const tests = (state: "passed" | "failed" | "skipped") => [...module.children.allTests(state)];
    // A hook or an import can fail without a failed test.
    const suites = [module, ...module.children.allSuites()].filter((suite) => suite.errors().length > 0);
    return {
      file: module.relativeModuleId,
      passed: tests("passed").length,
      failed: [
        ...tests("failed").map((test) => ({ test: test.fullName, error: describe(test.result().errors ?? []) })),
        ...suites.map((suite) => ({ test: "setup or teardown", error: describe(suite.errors()) })),
      ],
      skipped: tests("skipped").flatMap((test) => {
        const reason = noteOf(test) ?? (suites.length > 0 ? "the setup failed" : undefined);
        // vitest also marks as skipped what a filter did not select.
        if (reason === undefined && this.#isFiltered) return [];
        return [{ test: test.fullName, reason: reason ?? "no reason given" }];
      }),
    };
  }
}

function noteOf(test: TestCase): string | undefined {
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
