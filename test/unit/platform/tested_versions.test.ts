import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { compareVersion, NEWEST_TESTED } from "../../../src/platform/tested_versions.js";

test.each([
  ["1.25.2", "1.25", 0],
  ["1.9", "1.25", -1],
  ["1.26", "1.26.1", -1],
  ["2.60dev", "2.59", 1],
  ["3.0", "2.59", 1],
])("compares version %s with the series %s", (version, series, sign) => {
  expect(Math.sign(compareVersion(version, series))).toBe(sign);
});

test.each(Object.entries(NEWEST_TESTED))("the manual has the newest tested version of %s", (program, series) => {
  const page = readFileSync(new URL("../../../docs/installation/hosts.md", import.meta.url), "utf8");
  const row = page.split("\n").find((line) => line.startsWith(`| ${program} |`));
  expect(compareVersion(row?.split("|")[4] ?? "", series)).toBe(0);
});
