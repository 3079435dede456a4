import { cp, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import type { SetupHost } from "../../../../src/features/installation/command/host.js";
import { registerSetup } from "../../../../src/features/installation/command.js";
import { setupShape } from "../../../../src/features/installation/schema.js";
import { destroyLocalCluster } from "../../../../src/local_cluster/cleanup.js";
import { type ClusterPaths, createClusterDir } from "../../../../src/local_cluster/cluster_dir.js";
import { freePorts } from "../../../../src/local_cluster/free_ports.js";
import { startSidecar } from "../../../../src/local_cluster/sidecars.js";
import { exists } from "../../../../src/platform/exists.js";
import { findBinaries } from "../../../../src/postgres/binaries/binaries.js";
import { NEEDS_LINUX } from "../../../support/runner/skip.js";
import { cli, errorCode } from "../../../unit/cli/cli_run.js";
import { HEAL_MS } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { waitFor } from "../../harness/waiting.js";
import { CAN_BUILD_GUARD, installModule } from "../../server_harness/commit_guard.js";

/** A host whose /etc is a directory of the test, and whose service manager starts a real sidecar. */
function loopbackHost(paths: ClusterPaths, id: string): SetupHost {
  const configDir = join(paths.dir, `etc-${id}`);
  let isActive = false;
  return {
    isRoot: true,
    configDir,
    environmentFile: join(configDir, "default"),
    run: async (_, args) => {
      if (args[0] === "enable" && !isActive) startSidecar({ ...paths, config: join(configDir, "quorate.yaml") }, id);
      isActive ||= args[0] === "enable";
      const state = args.includes("--property=LoadState") ? "loaded" : isActive ? "active" : "inactive";
      return { ok: true, stdout: state, stderr: "" };
    },
    checkConfig: async (file, node) => {
      const { code, ...output } = await quorate(["config", "check", file, "--node", node]);
      return { ok: code === 0, ...output };
    },
    testCommitGuard: async (binDir) => {
      const { code, ...output } = await quorate(["commit-guard", "test", "--bin-dir", binDir], HEAL_MS);
      return { ok: code === 0, ...output };
    },
    findUser: async () => ({ name: "postgres", gid: process.getgid?.() ?? 0 }),
    findPostgres: () => findBinaries(),
  };
}

test("three nodes bootstrap from the bundles of `quorate init`, and record that", NEEDS_LINUX, async () => {
  // Without a compiler, the hosts have no commit guard.
  if (CAN_BUILD_GUARD) await installModule();
  const paths = await createClusterDir(undefined);
  onTestFinished(async () => expect(await destroyLocalCluster(paths)).toEqual([]));
  await mkdir(paths.logs, { recursive: true });
  const hosts = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];
  const init = await quorate(["init", "--dir", paths.dir, "--data-dir", paths.dir, "--cluster", "shop", ...hosts]);
  expect(init).toMatchObject({ code: 0 });
  const [port, postgres, http] = await freePorts(3);
  // The nodes share a port and a socket directory, so only one of them can have a socket there.
  const text = (await readFile(paths.config, "utf8"))
    .replace("/var/run/postgresql", paths.dir)
    .replace("# port: 5432", `port: ${postgres}${CAN_BUILD_GUARD ? "" : "\n  commit_guard: false"}`);
  await writeFile(paths.config, `${text}port: ${port}\nhttp: { port: ${http} }\n`);
  const nodes = new Map(["n1", "n2", "n3"].map((id) => [id, registerSetup(loopbackHost(paths, id))]));
  const setup = async (id: string, wait: string) => {
    const copy = join(paths.dir, `bundle-${id}`);
    await cp(join(paths.dir, "bundles", id), copy, { recursive: true, dereference: true });
    return cli(["setup", copy, "--wait", wait, "--json"], [nodes.get(id) ?? expect.unreachable()]);
  };
  const isRecorded = (id: string) => exists(join(paths.dir, `etc-${id}`, "bootstrapped", `shop.${id}`));

  // With a record on the first host, the cluster could never bootstrap.
  expect(errorCode(await setup("n1", "0s"))).toBe("not_bootstrapped");
  expect(await isRecorded("n1")).toBe(false);

  for (const run of await Promise.all([...nodes.keys()].map((id) => setup(id, `${HEAL_MS}ms`)))) {
    expect(run).toMatchObject({ code: 0 });
    expect(setupShape.parse(JSON.parse(run.stdout))).toMatchObject({
      bootstrapped: true,
      founded: true,
      warnings: expect.not.arrayContaining([expect.stringContaining("commit-guard install")]),
    });
  }
  for (const id of nodes.keys()) expect(await isRecorded(id)).toBe(true);
  expect(JSON.parse((await setup("n1", "1m")).stdout)).toMatchObject({ created: [], founded: true });
  await waitFor("a healthy cluster", HEAL_MS, async () => (await quorate(["status", "-c", paths.config])).code === 0);
});
