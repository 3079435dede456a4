/** @module-tag gate */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { lchown, lstat, readFile, rename, rm, symlink, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { HEAL_MS } from "../harness/cluster.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";

const SECRET = "# only root may read this\n";

/** Starts a root process that must survive. A new sidecar kills the processes listed in `fuse.json`. */
function spawnRootProcess(): ChildProcess & { readonly pid: number } {
  const child = spawn("sleep", ["600"], { stdio: "ignore" });
  onTestFinished(() => void child.kill("SIGKILL"));
  if (child.pid === undefined) throw new Error("could not start sleep");
  return child as ChildProcess & { readonly pid: number };
}

function uidsOf(pid: number): readonly number[] {
  const line = /^Uid:\s+(.*)$/m.exec(readFileSync(`/proc/${pid}/status`, "latin1"))?.[1];
  return (line ?? "").split("\t").map(Number);
}

function groupsOf(pid: number): readonly number[] {
  const line = /^Groups:\s+(.*)$/m.exec(readFileSync(`/proc/${pid}/status`, "latin1"))?.[1] ?? "";
  return line.trim().split(" ").map(Number).sort();
}

test("a sidecar started as root switches to the PostgreSQL user, who gains no privileges through symlinks", async (context) => {
  context.skip(process.geteuid?.() !== 0, "requires root");
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const [id = ""] = cluster.others(leader);
  const { dataDir } = cluster.node(id);
  const { uid, gid } = await lstat(join(dataDir, "pgdata"));
  expect(uid).not.toBe(0);
  expect(uidsOf(cluster.sidecarOf(id).pid)).toEqual([uid, uid, uid, uid]);
  // A TLS key is often readable by a group, such as ssl-cert.
  const groups = execFileSync("id", ["-G", String(uid)], { encoding: "utf8" });
  const [postmaster] = cluster.postgresOf(id);
  for (const pid of [cluster.sidecarOf(id).pid, postmaster?.pid ?? 0])
    expect(groupsOf(pid)).toEqual(groups.trim().split(" ").map(Number).sort());

  await cluster.stopSidecar(id, "SIGINT");
  const secret = join(cluster.home.dir, "secret");
  await writeFile(secret, SECRET, { mode: 0o600 });
  const linkPaths = ["pgdata/standby.signal", "pgdata/postgresql.auto.conf", "state/postgres/postgres.log"];
  for (const linkPath of linkPaths.map((path) => join(dataDir, path))) {
    await rename(linkPath, `${linkPath}.kept`).catch(() => undefined);
    await symlink(secret, linkPath);
    await lchown(linkPath, uid, gid);
  }
  cluster.start(id);
  await waitFor("the sidecar to report that PostgreSQL cannot start", HEAL_MS, () =>
    cluster.log(id).some(({ text }) => text.includes("EACCES")),
  );
  await cluster.stopSidecar(id, "SIGINT");
  expect([await readFile(secret, "utf8"), (await lstat(secret)).uid]).toEqual([SECRET, 0]);
  expect(await readFile(join(dataDir, "pgdata/postgresql.auto.conf"), "utf8")).toBe(SECRET);

  const victim = spawnRootProcess();
  const watchdogFile = join(dataDir, "state/fuse.json");
  const startTicks = readFileSync(`/proc/${victim.pid}/stat`, "latin1").split(" ")[21];
  await writeFile(watchdogFile, JSON.stringify([{ pid: victim.pid, startTicks }]));
  expect((await cluster.run(id)).stderr).toContain(String(victim.pid));
  expect(victim.exitCode ?? victim.signalCode).toBeNull();

  await rm(watchdogFile);
  for (const linkPath of linkPaths.map((path) => join(dataDir, path))) {
    await rm(linkPath);
    await rename(`${linkPath}.kept`, linkPath).catch(() => undefined);
  }
  cluster.start(id);
  await cluster.untilHealthy();
});
