import { existsSync } from "node:fs";
import { readFile, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { socketDirFor, socketFile } from "../../src/postgres/session/socket_dir.js";
import { HEAL_MS, TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { loadOn, ownCluster } from "./cluster/scenarios.js";
import { waitFor } from "./cluster/waiting.js";

/** Makes the path of a socket in the state directory exceed the limit of 108 bytes. */
const LONG = join(...Array<string>(6).fill("a_long_name"));

test("switches over and restores the sockets after the socket directories of long paths are removed", async (context) => {
  const cluster = await ownCluster(context, await TestCluster.create());
  const { config, dir } = cluster.home;
  const nodes = cluster.plan.nodes.map((node) => ({ ...node, dataDir: join(dir, LONG, node.id) }));
  cluster.plan = { ...cluster.plan, nodes };
  await writeFile(config, (await readFile(config, "utf8")).replaceAll(/data_dir: (n\d)/g, `data_dir: ${LONG}/$1`));
  const addresses = nodes.map(({ dataDir, pgPort }) => {
    const folder = socketDirFor(join(dataDir, "state"));
    return { folder, inside: join(dataDir, "state/socket"), socket: socketFile(folder, pgPort) };
  });
  onTestFinished(async () => {
    // The cluster's cleanup does not find nodes in directories that are nested this deeply.
    await cluster.killNodes(cluster.ids);
    for (const { folder } of addresses) await rm(folder, { recursive: true, force: true });
  });
  cluster.startAll();
  const before = await cluster.healed();
  const load = await loadOn(cluster);
  const [next = ""] = cluster.others(before.leader);

  for (const { folder, inside } of addresses) {
    expect(folder).not.toBe(inside);
    for (const path of [folder, inside]) await rm(path, { recursive: true });
  }
  const { code, stdout, stderr } = await quorate(["switchover", "--to", next, "-c", config]);
  expect(code, stdout + stderr).toBe(0);
  const after = await cluster.healed();
  expect([after.leader, after.term]).toEqual([next, (before.term ?? 0) + 1]);
  for (const { socket } of addresses) await waitFor(`${socket} to exist`, HEAL_MS, () => existsSync(socket));
  await load.settle();
});
