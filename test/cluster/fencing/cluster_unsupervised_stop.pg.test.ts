/** What ends a server that could outlive its sidecar, and what does not. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmdirSync } from "node:fs";
import { chmod, copyFile, mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, onTestFinished, type TestContext, test, vi } from "vitest";
import { destroyLocalCluster } from "../../../src/local_cluster/cleanup.js";
import { clusterPathsAt } from "../../../src/local_cluster/cluster_dir.js";
import { sendSignal } from "../../../src/local_cluster/proc_files.js";
import { listClusterProcesses } from "../../../src/local_cluster/processes.js";
import { quorateCommand } from "../../../src/local_cluster/sidecars.js";
import { tempDir } from "../../support/temp_dir.js";
import { NotifySocket } from "../../unit/platform/systemd/notify_socket.js";
import { TestCluster } from "../harness/cluster.js";
import { killAll } from "../harness/processes.js";
import { dedicatedCluster, sharedCluster } from "../harness/scenarios.js";
import { beginUnderLoad, check, get, outlastLease, outlastWatchdog, POLL } from "./unsupervised.js";

/** Makes a node's sidecar the child of a script, which can choose its Node.js binary and options and its environment. */
async function wrap(cluster: TestCluster, id: string, { binary = process.execPath, env = {} }): Promise<void> {
  const wrapper = join(cluster.home.dir, "wrapper.mjs");
  const script = `
    import { spawn } from "node:child_process";
    const [binary, entryPoint, env] = ${JSON.stringify([binary, cluster.entryPointOf(id), env])};
    spawn(binary, [entryPoint, ...process.argv.slice(2)], { stdio: "inherit", env: { ...process.env, ...env } })
      .on("exit", (code) => process.exit(code ?? 1));`;
  await writeFile(wrapper, script);
  cluster.wrappers.set(id, wrapper);
}

const singleNode = async (context: TestContext) => dedicatedCluster(context, await TestCluster.create(1));

describe("three nodes", () => {
  const shared = sharedCluster();

  test.for(["SIGINT", "SIGHUP", "SIGTERM"] as const)("%s without a successor leaves no process", async (signal) => {
    const cluster = shared();
    const { leader, followers, expectNoLoss } = await beginUnderLoad(cluster);
    for (const id of [...followers.slice(1), leader]) {
      await cluster.stopSidecar(id, signal);
      if (signal !== "SIGTERM") expect(cluster.postgresOf(id)).toEqual([]);
      await expect.poll(() => cluster.processesOf(id), POLL).toEqual([]);
      cluster.start(id);
      await cluster.untilHealthy();
    }
    await expectNoLoss();
  });

  test.for([
    ["exception", 'throw new Error("injected")'],
    ["rejection", 'void Promise.reject(new Error("injected"))'],
  ])("the primary outlives an uncaught %s in its sidecar", async ([, statement]) => {
    const cluster = shared();
    const id = await cluster.leader();
    const preload = join(cluster.home.dir, "fault.cjs");
    await writeFile(preload, `process.on("SIGUSR2", () => { ${statement}; });`);
    await wrap(cluster, id, { env: { NODE_OPTIONS: `--require ${preload}` } });
    await cluster.stopSidecar(id);
    cluster.start(id);
    cluster.wrappers.delete(id);
    const { leader, checker, expectUnnoticed } = await beginUnderLoad(cluster);
    expect(leader).toBe(id);
    const failures = () => cluster.log(id).filter(({ data }) => data.code === "sidecar_failed").length;
    const before = failures();
    sendSignal(cluster.sidecarOf(id), "SIGUSR2");
    await expect.poll(() => cluster.sidecarRuns(id), POLL).toBe(false);
    expect(failures()).toBe(before + 1);
    await outlastLease();
    await checker.untilCommitOn([id]);
    expect(await check(cluster, id, "/primary")).toBe(200);
    cluster.start(id);
    await expectUnnoticed();
  });
});

test("a server outlives starts that fail at once, but not the stop of its systemd unit", async (context) => {
  const cluster = await singleNode(context);
  const [socket, unit] = [await NotifySocket.listen(), join(cluster.home.dir, "run", "quorate.service")];
  await wrap(cluster, "n1", { env: { NOTIFY_SOCKET: socket.path, RUNTIME_DIRECTORY: unit } });
  await mkdir(unit, { recursive: true });
  cluster.startAll();
  const { checker } = await beginUnderLoad(cluster);
  await cluster.killSidecar("n1");
  // systemd creates the directory for each start, and removes it when that has failed.
  rmdirSync(unit);
  const restarts = setInterval(() => {
    mkdirSync(unit);
    rmdirSync(unit);
  }, 100);
  await outlastWatchdog()
    .then(outlastLease)
    .finally(() => clearInterval(restarts));
  expect([...checker.lostSessions]).toEqual([]);
  expect(await check(cluster, "n1", "/primary")).toBe(200);
  await expect.poll(() => cluster.processesOf("n1"), POLL).toEqual([]);
});

test("the failsafe process starts although only root can reach the Node.js binary", async (context) => {
  const cluster = await singleNode(context);
  const directory = join(await tempDir(), "private");
  await mkdir(directory, { mode: 0o700 });
  await copyFile(process.execPath, join(directory, "node"));
  // conda-forge's Node.js finds its libraries relative to the binary.
  vi.stubEnv("LD_LIBRARY_PATH", join(process.execPath, "../../lib"));
  onTestFinished(() => void vi.unstubAllEnvs());
  await wrap(cluster, "n1", { binary: join(directory, "node") });
  cluster.startAll();
  await cluster.untilHealthy();
  await expect.poll(() => get(cluster, "n1", "/metrics"), POLL).toMatch(/^quorate_failsafe_ready{.*} 1$/m);
});

test("a demo that is killed together with its sidecars leaves no process", async () => {
  const parent = await tempDir();
  await chmod(parent, 0o711);
  const home = clusterPathsAt(join(parent, "demo"));
  const demo = spawn(process.execPath, [quorateCommand(), "demo", "--dir", home.dir], { stdio: "ignore" });
  onTestFinished(async () => {
    demo.kill("SIGKILL");
    await destroyLocalCluster(home);
  });
  const failsafes = () => listClusterProcesses(home).filter(({ args }) => args.includes("quorate-failsafe"));
  await expect.poll(() => failsafes().length, POLL).toBe(3);
  demo.kill("SIGKILL");
  await once(demo, "exit");
  await outlastLease();
  await killAll(() => listClusterProcesses(home).filter(({ kind }) => kind === "sidecar"));
  await expect.poll(() => listClusterProcesses(home), POLL).toEqual([]);
});
