import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { PLANS } from "./plans.js";

test("every plan has a test file", () => {
  const files = globSync(join(import.meta.dirname, "hosts_*.container.test.ts"));
  const tested = files.map((file) => /testPlan\("(.+)"\)/.exec(readFileSync(file, "utf8"))?.[1]);
  expect(tested.sort()).toEqual(PLANS.map(({ parts }) => Object.keys(parts)[0]).sort());
});
