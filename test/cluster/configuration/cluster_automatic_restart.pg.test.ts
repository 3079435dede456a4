import { expect, test } from "vitest";
import { HEAL_MS } from "../harness/cluster.js";
import { MountedFiles } from "../harness/mounted_files.js";
import { loadOn } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

test("a parameter that needs a restart causes a rolling restart, which survives a killed sidecar", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const { leader, term } = await cluster.untilHealthy();
  const [first = "", second = ""] = cluster.others(leader);
  const load = await loadOn(cluster);
  await files.deliver({ settings: { max_connections: 120 } });
  await files.untilSetting("max_connections", "120", [first]);
  await cluster.killSidecar(second);
  cluster.start(second);
  await files.untilSetting("max_connections", "120");
  const after = await cluster.untilHealthy();
  expect([after.leader === leader, after.term]).toEqual([false, (term ?? 0) + 1]);
  // The new sidecar may have restarted PostgreSQL by itself.
  const restarted = [first, second, leader].filter((id) => cluster.logEvents(id, "not_adopted").length === 0);
  expect(files.events("restart_asked", "restarted")).toEqual(
    restarted.flatMap((id) => [`${id} restart_asked`, `${id} restarted`]),
  );
  await load.stopAndVerify();
});

test("a lowered max_connections restarts the primary first, without a switchover", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const { leader, term } = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  await files.deliver({ settings: { max_connections: 80 } });
  for (const id of [leader, ...cluster.others(leader)]) await files.untilSetting("max_connections", "80", [id]);
  await load.stopAndVerify();
  expect(await cluster.untilHealthy()).toMatchObject({ leader, term });
  expect(files.events("restart_asked")).toEqual([leader, ...cluster.others(leader)].map((id) => `${id} restart_asked`));
});

test("a node that is told to stop waits for the automatic restart of another", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const leader = await cluster.leader();
  const [first = "", second = ""] = cluster.others(leader);
  const load = await loadOn(cluster);
  await files.deliver({ settings: { shared_buffers: "48MB" } });
  await waitFor("the first restart", HEAL_MS, () => cluster.logEvents(first, "restarting").length > 0, 50);
  await cluster.stopSidecar(second, "SIGHUP");
  expect(files.events("restarted")).toEqual([`${first} restarted`]);
  cluster.start(second);
  await cluster.untilHealthy();
  expect(files.events("blocked_no_quorum", "stepped_down")).toEqual([]);
  await load.stopAndVerify();
});
