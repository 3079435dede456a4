import { expect, test } from "vitest";
import { quorate } from "../harness/command.js";
import { loadOn, sharedCluster } from "../harness/scenarios.js";

const shared = sharedCluster();

test("a paused leader returns after a crash, but not after an operator has stopped it", async () => {
  const cluster = shared();
  const run = async (...args: string[]) => (await quorate([...args, "-c", cluster.home.config])).code;
  // The first leader would also win an ordinary election.
  expect(await run("switchover")).toBe(0);
  const { leader, term } = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  expect(await run("pause")).toBe(0);
  await cluster.killNode(leader);
  cluster.start(leader);
  expect(await cluster.untilLeaderAfter(term)).toBe(leader);
  await load.expectProgress();

  await cluster.stopSidecar(leader, "SIGINT");
  const count = (mark: string) => cluster.logEvents(leader, mark).length;
  const [elections, reports] = [count("recruiting"), count("blocked_paused")];
  cluster.start(leader);
  await cluster.untilStatus(
    "all nodes to run, and the former leader to report the pause",
    ({ nodes }) => nodes.every(({ postgres }) => postgres === "running") && count("blocked_paused") > reports,
  );
  expect(count("recruiting")).toBe(elections);
  expect(await run("resume")).toBe(0);
  await load.stopAndVerify();
});
