import { expect, test } from "vitest";
import type { DatabaseProgress, Progress } from "../../../../../src/features/migration/schema.js";
import { hasLowLag, progressText, waitLine } from "../../../../../src/features/migration/text.js";

const MB = 1024 ** 2;
const SHOP: DatabaseProgress = {
  name: "shop",
  tables: 40,
  copied: 0,
  bytes: 100 * MB,
  bytes_copied: 0,
  bytes_behind: 0,
  flows: true,
  errors: 0,
  failure: null,
  changed: [],
  lasts_s: null,
};

function progress(phase: Progress["phase"], more: Partial<DatabaseProgress>): Progress {
  return {
    phase,
    serves: "old",
    since: "",
    broken: null,
    start_running: false,
    waits: [],
    databases: [{ ...SHOP, ...more }],
  };
}

test("the estimate is based on bytes, or on tables if many small ones remain", { tags: ["wording"] }, () => {
  const line = (more: Partial<DatabaseProgress>) =>
    waitLine(progress("copying", more), progress("copying", {}), 10_000);
  expect(line({})).toMatch(/^\.{20} 0 %.* 0 of 40 tables$/);
  expect(line({ bytes_copied: 25 * MB })).toMatch(/^#{5}\.{15} 25 %.*, 30 s left$/);
  expect(line({ bytes_copied: 99 * MB, copied: 10 })).toMatch(/10 of 40 tables, 30 s left$/);
});

test("the target is ready only while replication is running with little lag", { tags: ["wording"] }, () => {
  const text = (more: Partial<DatabaseProgress>) => progressText(progress("following", more));
  expect(text({})).toContain("ready for quorate migrate switch");
  expect(text({ bytes_behind: 500 * MB })).toContain("is lagging");
  expect(text({ flows: false })).toMatch(/is lagging.*no apply worker is running for shop/s);
});

test("a failing worker is shown with its error and remedy, also while it is connected", () => {
  const failure = { worker: "apply", table: null, cause: "other", error: "ERROR", log: "", next: "REMEDY" } as const;
  const failing = progress("following", { failure });
  for (const text of [progressText(failing), waitLine(failing, null, 0)]) expect(text).toMatch(/shop.*ERROR.*REMEDY/s);
  expect(hasLowLag(failing)).toBe(false);
});
