import { expect, test } from "vitest";
import { nameProblems } from "../../../../../src/features/migration/service/preflight/servers.js";

test("a database name with a line break stops a migration only to a version that rejects it", () => {
  const names = ["shop", "a\nb", "c\rd"];
  expect(nameProblems(names, 18)).toEqual([]);
  const problems = nameProblems(names, 19);
  expect(problems).toMatchObject(Array(2).fill({ kind: "stop", code: "database_rejected" }));
  expect(problems.map(({ what, next }) => what + next).join()).not.toMatch(/[\n\r]/);
});
