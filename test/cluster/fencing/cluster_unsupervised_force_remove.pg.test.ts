/** The only sidecar that runs is on a host that has rebooted, and so has no connection to the primary. */
import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, test, vi } from "vitest";
import { freePorts } from "../../../src/local_cluster/free_ports.js";
import { spawnIdentity } from "../../../src/platform/process/os_user.js";
import { clusterBinaries } from "../harness/binaries.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { testUser } from "../server_harness/instance.js";
import { beginUnderLoad, POLL } from "./unsupervised.js";

test("force-remove refuses until a primary without its sidecar is stopped", { tags: ["gate"] }, async (context) => {
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader, followers, checker } = await beginUnderLoad(cluster);
  const [standby = "", rebooted = ""] = followers;
  for (const id of [leader, standby]) await cluster.killSidecar(id);
  await cluster.killNode(rebooted);
  cluster.start(rebooted);
  await cluster.untilStatus(
    "a blocked election",
    ({ blocked, nodes }) =>
      blocked !== null && nodes.some(({ id, postgres }) => id === rebooted && postgres === "running"),
  );
  const run = async (config: string, ...args: string[]) =>
    JSON.parse((await quorate([...args, "-c", config, "-o", "json"])).stdout);

  // With this file, the command does not reach the health check, so only the login of the sidecar is left.
  const { config } = cluster.home;
  const withoutCheck = join(cluster.home.dir, "without-check.yaml");
  const [closed] = await freePorts(1);
  const httpPort = new RegExp(`\\b${cluster.node(leader).httpPort}\\b`);
  await writeFile(withoutCheck, (await readFile(config, "utf8")).replace(httpPort, String(closed)));
  const refusal = { code: "not_gone" };
  for (const file of [config, withoutCheck]) {
    expect(await run(file, "force-remove", leader, standby, "--yes")).toMatchObject({ refusal });
    expect(await run(file, "force-remove", "--keep", rebooted, "--yes")).toMatchObject({ refusal });
    expect((await quorate(["explain", "-c", file])).stdout).not.toContain("force-remove");
  }
  // The node restarts PostgreSQL without its TCP listener, and has no history to show meanwhile.
  await expect.poll(() => cluster.logEvents(rebooted, "listener_stopped"), POLL).not.toEqual([]);
  expect(await vi.waitFor(() => run(config, "history"), POLL)).toMatchObject({ outages: [] });
  await checker.untilCommitOn([leader]);
  checker.stop();
  expect(checker.lostSessions.has(leader)).toBe(false);

  const { next_step: hint } = (await run(config, "force-remove", leader, standby, "--dry-run")).refusal;
  const [program = "", ...args] = hint.slice(hint.indexOf("pg_ctl")).split(" ");
  const { binDir } = await clusterBinaries();
  await promisify(execFile)(join(binDir, program), args, { ...spawnIdentity(testUser), cwd: "/" });
  cluster.losesCommits = true;
  expect(await run(config, "force-remove", leader, standby, "--yes")).toMatchObject({ ok: true, leader: rebooted });
});
