/** Cluster-wide settings together with configuration files that `automatic.reload` applies. */
import { readFile, rename, writeFile } from "node:fs/promises";
import { expect, test } from "vitest";
import { quorate } from "../../harness/command.js";
import { MountedFiles } from "../../harness/mounted_files.js";
import { loadOn } from "../../harness/scenarios.js";
import { expectChange, valuesOf } from "./harness/config_command.js";

test("drift and ignored edits are warnings, and a pending version survives a restart of the sidecar", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const { leader } = await cluster.untilHealthy();
  const [follower = ""] = cluster.others(leader);
  const verify = await files.expectNoInterruption();
  const path = cluster.configs.get(follower) ?? "";
  const text = (await readFile(path, "utf8")).replace("/32 trust", "/8 trust");
  expect(text).toContain("/8 trust");
  await writeFile(`${path}.new`, text);
  await rename(`${path}.new`, path);
  const drifted = await files.untilProblem("hba_differs", [follower]);
  expect(drifted.nodes.filter(({ troubles }) => troubles?.some(({ code }) => code === "hba_differs"))).toHaveLength(1);
  await expectChange(cluster, "apply", cluster.home.config);
  await cluster.untilStatus("the same rules on all nodes", ({ nodes }) =>
    nodes.every(({ troubles }) => troubles?.every(({ code }) => code !== "hba_differs")),
  );

  // A pause prevents automatic restarts, but no reloads.
  expect((await quorate(["pause", "-c", cluster.home.config])).code).toBe(0);
  await expectChange(cluster, "set", "shared_buffers=48MB", "work_mem=8MB");
  // The dry run of a reload uses the effective value, so this one cannot prevent it.
  await files.deliver({ settings: { work_mem: "8 apples" } });
  await files.untilProblem("settings_ignored");
  await cluster.stopSidecar(leader);
  cluster.start(leader);
  await cluster.untilStatus("all nodes to report the pending restart", ({ nodes }) =>
    nodes.every(({ pending_restart }) => pending_restart?.[0]?.name === "shared_buffers"),
  );
  expect(await valuesOf(cluster, "work_mem")).toEqual(["8MB", "8MB", "8MB"]);
  // A paused cluster is not healthy, and a resumed one would restart PostgreSQL for a pending parameter.
  await expectChange(cluster, "rollback", "1");
  expect((await quorate(["resume", "-c", cluster.home.config])).code).toBe(0);
  await verify();
});

test("automatic.reload restarts PostgreSQL for a version, although no file has changed", async (context) => {
  const files = await MountedFiles.bootstrap(context);
  const { cluster } = files;
  const { leader } = await cluster.untilHealthy();
  const load = await loadOn(cluster);
  await expectChange(cluster, "set", "max_connections=120");
  await files.untilSetting("max_connections", "120");
  await cluster.untilHealthy();
  expect(files.events("restarted")).toEqual([...cluster.others(leader), leader].map((id) => `${id} restarted`));
  await load.stopAndVerify();
});
