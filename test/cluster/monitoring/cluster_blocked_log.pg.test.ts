import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { TestCluster } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";

/** Runs a sidecar whose standard error is a full socket that nobody reads, like that of a hung journal. */
const WRAPPER_SCRIPT = `
import { spawn } from "node:child_process";
const args = ["-c", 'timeout 0.5 yes >&2; exec "$@"', "sh", process.execPath, PROGRAM, ...process.argv.slice(2)];
spawn("sh", args, { stdio: ["ignore", "ignore", "pipe"] }).on("exit", (code) => process.exit(code ?? 1));
`;

test("a sidecar with a blocked log leads, exits, and is restarted in the same term", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create(1));
  const wrapper = join(cluster.home.dir, "blocked.mjs");
  await writeFile(wrapper, WRAPPER_SCRIPT.replace("PROGRAM", JSON.stringify(cluster.entryPointOf("n1"))));
  cluster.wrappers.set("n1", wrapper);
  cluster.startAll();
  const { term, nodes } = await cluster.untilHealthy();
  expect(await cluster.stopSidecar("n1")).toBe("exit code 0");
  cluster.wrappers.delete("n1");
  cluster.start("n1");
  expect(await cluster.untilHealthy()).toMatchObject({ term, nodes: [{ postmaster_pid: nodes[0]?.postmaster_pid }] });
});
