import { expect, test } from "vitest";
import { MB } from "../../../../src/platform/format.js";
import { walBudgetProblems } from "../../../../src/postgres/monitoring/wal_budget_monitor.js";
import {
  retentionSettings,
  type WalFacts,
  walBudgetText,
  walLimits,
} from "../../../../src/postgres/server/wal_budget.js";

const GB = 1024 * MB;
const SMALL: WalFacts = { spaceBytes: GB, segmentBytes: 16 * MB, keepBytes: 4 * GB, maxWalBytes: null, neededBytes: 0 };

test.each<[string, Partial<WalFacts>, number[]]>([
  ["a small disk", {}, [256, 256, 256]],
  ["a medium disk", { spaceBytes: 5 * GB }, [2048, 1024, 1024]],
  ["a full disk", { spaceBytes: 0 }, [64, 32, 32]],
  ["a lagging consumer", { neededBytes: 200 * MB }, [640, 256, 256]],
  ["a chosen max_wal_size", { maxWalBytes: 8 * GB }, [256, 256, 8192]],
  ["a large keep_wal", { spaceBytes: 50 * GB, keepBytes: 64 * GB }, [47 * 1024, 1024, 1024]],
])("the limits for %s", (_, facts, expected) => {
  expect(Object.values(walLimits({ ...SMALL, ...facts })).map((bytes) => bytes / MB)).toEqual(expected);
});

test("a large disk, or one of unknown size, keeps the configured limits", () => {
  for (const spaceBytes of [7 * GB, Number.POSITIVE_INFINITY])
    expect(walBudgetText(SMALL, walLimits({ ...SMALL, spaceBytes }))).toBe("");
  expect(retentionSettings()).toEqual({ max_slot_wal_keep_size: "4194304kB", wal_keep_size: "1GB" });
  expect(retentionSettings(262_144)).toEqual({ max_slot_wal_keep_size: "262144kB", wal_keep_size: "262144kB" });
});

test("warns only about values that the user chose, or that need a restart", () => {
  expect(walBudgetProblems("n1", SMALL, null)).toEqual([]);
  expect(walBudgetProblems("n1", { ...SMALL, spaceBytes: 7 * GB }, 4 * GB)).toEqual([]);
  const warning = [{ code: "wal_budget_exceeded" }];
  expect(walBudgetProblems("n1", SMALL, 4 * GB)).toMatchObject(warning);
  expect(walBudgetProblems("n1", { ...SMALL, keepBytes: GB }, null)).toMatchObject(warning);
  expect(walBudgetProblems("n1", { ...SMALL, maxWalBytes: GB }, null)).toMatchObject(warning);
});
