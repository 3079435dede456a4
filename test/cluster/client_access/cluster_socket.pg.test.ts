import { existsSync } from "node:fs";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { socketDirFor, socketFile } from "../../../src/postgres/session/socket_dir.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster, loadOn } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

/** Makes the path of a socket in the state directory exceed the limit of 108 bytes. */
const LONG_PATH = join(...Array<string>(6).fill("a_long_name"));

test("switches over and restores the sockets after the socket directories of long paths are removed", async (context) => {
  const cluster = await dedicatedCluster(context, await TestCluster.create());
  const { config, dir } = cluster.home;
  const nodes = cluster.plan.nodes.map((node) => ({ ...node, dataDir: join(dir, LONG_PATH, node.id) }));
  cluster.plan = { ...cluster.plan, nodes };
  await writeFile(config, (await readFile(config, "utf8")).replaceAll(/data_dir: (n\d)/g, `data_dir: ${LONG_PATH}/$1`));
  const addresses = nodes.map(({ dataDir, pgPort }) => {
    const socketDir = socketDirFor(join(dataDir, "state"));
    return { socketDir, stateSocketDir: join(dataDir, "state/socket"), socket: socketFile(socketDir, pgPort) };
  });
  onTestFinished(async () => {
    // The cluster's cleanup does not find nodes in directories that are nested this deeply.
    await cluster.killNodes(cluster.ids);
    for (const { socketDir } of addresses) await rm(socketDir, { recursive: true, force: true });
  });
  cluster.startAll();
  const before = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  const [next = ""] = cluster.others(before.leader);

  for (const { socketDir, stateSocketDir } of addresses) {
    expect(socketDir).not.toBe(stateSocketDir);
    for (const path of [socketDir, stateSocketDir]) await rm(path, { recursive: true });
  }
  const { code, stdout, stderr } = await quorate(["switchover", "--to", next, "-c", config]);
  expect(code, stdout + stderr).toBe(0);
  const after = await cluster.untilHealthy();
  expect([after.leader, after.term]).toEqual([next, (before.term ?? 0) + 1]);
  for (const { socket } of addresses) await waitFor(`${socket} to exist`, HEAL_MS, () => existsSync(socket));
  await load.stopAndVerify();
});
