import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { isAllowedSkip } from "./allowed_skips.js";
import { unlessPostgres } from "./postgres_versions.js";

test.for([
  ["needs root", true, false],
  ["", false, false],
] as const)("the skip reason %j: allowed %s, in test:all %s", ([reason, usually, inTestAll]) => {
  expect([isAllowedSkip(reason, false), isAllowedSkip(reason, true)]).toEqual([usually, inTestAll]);
});

test.for([
  [{ since: 17 }, [16]],
  [{ before: 17 }, [17, 18]],
] as const)("a test for %j is skipped on %j, also in test:all", ([versions, skipped]) => {
  expect([16, 17, 18].filter((major) => unlessPostgres(major, versions)[0])).toEqual(skipped);
  expect(isAllowedSkip(unlessPostgres(skipped[0], versions)[1], true)).toBe(true);
});

test("test:all accepts every skip reason that names a version of PostgreSQL", () => {
  const reasons = readdirSync("test/cluster", { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".ts"))
    .flatMap((name) => [...readFileSync(`test/cluster/${name}`, "utf8").matchAll(/\bskip\w*[(:][^;]*/g)])
    .flatMap(([statement]) => statement.match(/(?<=")[^"\n]*PostgreSQL \d\d[^"\n]*(?=")/g) ?? []);
  expect(reasons).not.toEqual([]);
  expect(
    reasons.filter((reason) => !isAllowedSkip(reason, true)),
    "use unlessPostgres",
  ).toEqual([]);
});
