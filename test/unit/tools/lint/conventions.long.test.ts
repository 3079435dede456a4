import { fileURLToPath } from "node:url";
import { describe, expect, test } from "vitest";
import { findDestructiveAdvice } from "../../../../tools/lint/destructive_advice.js";
import { findHintsInText } from "../../../../tools/lint/hint_fields.js";
import { findHostAdvice } from "../../../../tools/lint/host_advice.js";
import { sourcesBelow } from "../../../../tools/lint/sources.js";
import { findSqlAdvice } from "../../../../tools/lint/sql_advice.js";
import { typeCheck } from "../../../../tools/lint/type_check.js";

const CORE = fileURLToPath(new URL("../../../../src/core/", import.meta.url));

describe("coding conventions", () => {
  const sources = sourcesBelow("src");

  test("finds the source files", () => {
    expect(sources.length).toBeGreaterThan(10);
  });

  // The compiler does not report a misspelled field in a spread object literal.
  test("no object literal is spread into another object", () => {
    const files = [...sources, ...sourcesBelow("test"), ...sourcesBelow("tools"), ...sourcesBelow("bench")];
    expect(files.filter(({ text }) => /\.\.\.\{/.test(text)).map(({ path }) => path)).toEqual([]);
  });

  // Write `inKubernetes() ? KUBECTL_OR_HELM : HOST_ADVICE`, or `privileged(COMMAND)`: see src/platform/deployment.ts.
  test("every hint for a host has an equivalent for Kubernetes", () => {
    expect(findHostAdvice(sources)).toEqual([]);
  }, 60_000);

  // Use `repairHint`, `reinitHint` or `RECLONE_HINT`: see src/core/hints.ts.
  test("no hint advises deleting data without a check", () => {
    expect(findDestructiveAdvice(sources)).toEqual([]);
  }, 60_000);

  // Write `new Failure(code, reason, { hint })`, or `withHint(reason, hint)` for output: see src/core/failure.ts.
  test("a hint is a field of the one failure type, not a part of a string", () => {
    expect(findHintsInText(sources)).toEqual([]);
  }, 60_000);

  test("every hint with SQL uses src/core/sql_hint.ts", () => {
    expect(findSqlAdvice(sources)).toEqual([]);
  }, 60_000);

  // Any callee may pass a signal to AbortSignal.any, after which it can be garbage collected. Use `abortAfter`.
  test("no module calls AbortSignal.timeout", () => {
    const callers = [...sources, ...sourcesBelow("bench")].filter(({ text }) => /AbortSignal\s*\.timeout\(/.test(text));
    expect(callers.map(({ path }) => path)).toEqual([]);
  });

  test("there are no default exports", () => {
    expect(
      sources.filter(({ text }) => /^export default\b|\bas default\b/m.test(text)).map(({ path }) => path),
    ).toEqual([]);
  });

  // `Math.random` is not a global itself, so the linter's list of denied globals cannot cover it.
  test("the core uses no randomness", () => {
    const core = sources.filter(({ path }) => path.startsWith("src/core/"));
    expect(core.filter(({ text }) => /\bMath\s*\.\s*random\b|\bcrypto\b/.test(text)).map(({ path }) => path)).toEqual(
      [],
    );
  });

  test("no file has a generic name such as utils or helpers", () => {
    const vague = /(^|\/)(utils?|helpers?|common)(\.|\/)/;
    const paths = [...sources, ...sourcesBelow("test"), ...sourcesBelow("tools"), ...sourcesBelow("bench")].map(
      ({ path }) => path,
    );
    expect(paths.filter((path) => vague.test(path))).toEqual([]);
  });
});

/** Returns the compiler's diagnostics for a file placed in src/core, with the core's tsconfig. */
function compileInCore(text: string): readonly string[] {
  const file = `${CORE}planted_by_a_test.ts`;
  return typeCheck(`${CORE}tsconfig.json`, new Map([[file, text]])).get(file)!;
}

describe("the core is pure", () => {
  test("ordinary code compiles (control for the tests below)", () => {
    expect(compileInCore("export const lsn: bigint = 1n;")).toEqual([]);
  });

  for (const [name, text] of [
    ["setTimeout", "export const timer = setTimeout(() => undefined, 1);"],
    ["setInterval", "export const timer = setInterval(() => undefined, 1);"],
    ["process", "export const id = process.pid;"],
    ["Buffer", "export const bytes = Buffer.alloc(1);"],
    ["performance", "export const now = performance.now();"],
  ] as const) {
    test(`${name} does not compile in the core`, () => {
      expect(compileInCore(text).join("\n")).toMatch(new RegExp(`Cannot find name '${name}'`));
    });
  }
});
