import { expect, test } from "vitest";
import { rootViolations } from "../../../../tools/lint/import_rules.js";

const CYCLES = ["no-cycles: src/core/step.ts -> src/core/wal/lsn.ts", "no-cycles: src/http/a.ts -> src/http/b.ts"];

test("reports cycles only when no forbidden import explains them", () => {
  const upward = "core-wal: src/core/wal/lsn.ts -> src/core/step.ts";
  expect(rootViolations([...CYCLES, upward])).toEqual([upward]);
  expect(rootViolations(CYCLES)).toEqual(CYCLES);
});
