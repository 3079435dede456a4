import { expect, test } from "vitest";
import { missedTargets, type Result, type Route, renderMatrix } from "../../../bench/drivers/matrix.js";
import { debian, requireInstalled } from "../../../bench/drivers/programs.js";

function result(route: Route, wait_ms: number | null, lost = 0): Result {
  const writes = { wait_ms, slowest_client: "new", errors: 1, acked: 10, lost };
  return { driver: "pgx", route, column: "crash", failure: wait_ms === null ? "hung" : null, writes };
}

test.for([
  [result("direct", 10_000), 0],
  [result("direct", 10_001), 1],
  [result("haproxy", 5000), 0],
  [result("haproxy", 5001), 1],
  [result("pooler", null), 1],
  [result("pooler", 100, 1), 1],
] as const)("%j misses %i targets", ([round, misses]) => {
  expect(missedTargets([round], 10_000)).toHaveLength(misses);
});

test("a cell has the median and the worst round, and never hides a failed one", () => {
  const rounds = [1000, 9000, 2000].map((ms) => result("direct", ms));
  expect(renderMatrix(rounds, [])).toContain("| 2.0 / 9.0 |");
  expect(renderMatrix([...rounds, result("direct", null)], [])).toContain("| failed |");
});

test("a missing package is reported with its installation command", async () => {
  const missing = debian("bash", "quorate-absent");
  await expect(requireInstalled([missing])).rejects.toThrow(missing.install);
});
