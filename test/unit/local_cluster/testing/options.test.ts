import { expect, test } from "vitest";
import { startCluster } from "../../../../src/local_cluster/testing/index.js";
import { findBouncer } from "../../../../src/local_cluster/testing/pooler.js";

test.each([
  [{ nodes: 2 }, "nodes: 2"],
  [{ policy: "all" }, "policy: all"],
  [{ detect: "soon" }, "detect: soon"],
  [{ postgres: 9 }, "postgres: 9"],
  [{ postgres: "/nowhere" }, "postgres: /nowhere"],
])("%j is rejected before anything is started", async (options, message) => {
  await expect(startCluster(options)).rejects.toThrow(message);
});

test("an aborted signal starts nothing", async () => {
  await expect(startCluster({ signal: AbortSignal.abort(new Error("no time")) })).rejects.toThrow("no time");
});

test("the error for a missing PgBouncer names the package to install", () => {
  expect(() => findBouncer(null)).toThrow("`pgbouncer`");
});
