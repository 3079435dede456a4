/** `ssh` is a script that runs the remote command locally, with a package manager and a `quorate` that only record. */
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { registerDeploy } from "../../../../../src/features/installation/command.js";
import { tempDir } from "../../../../support/temp_dir.js";
import { cli, errorCode } from "../../../cli/cli_run.js";

async function start(setupCode = 0) {
  const root = await tempDir();
  const [dir, bin, home, log] = [join(root, "a b's"), join(root, "bin"), join(root, "home"), join(root, "log")];
  for (const path of [bin, home]) await mkdir(path);
  const programs = {
    ssh: `echo "ssh $2@$4" >>${log}; HOME=${home} exec sh -c "$5"`,
    "apt-get": `[ "$1" = update ] || { test -s "$3" && echo "apt-get $*" >>${log}; }`,
    quorate: `echo "quorate $* $(cat "$2/quorate.env") $(stat -c %F.%a "$2/tls/tls.key")" >>${log}; exit ${setupCode}`,
  };
  for (const [name, text] of Object.entries(programs))
    await writeFile(join(bin, name), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  vi.stubEnv("PATH", `${bin}:${process.env.PATH}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  await cli(["init", "--dir", dir, "--cluster", "shop", "10.0.0.1", "10.0.0.2", "--witness", "w=fd00::3"]);
  const deb = join(dir, "quorate 1~x.deb");
  await writeFile(deb, "package");
  return {
    deb,
    deploy: (...args: string[]) => cli(["deploy", "--dir", dir, "--json", ...args], [registerDeploy]),
    calls: async () => (await readFile(log, "utf8").catch(() => "")).split("\n").filter(Boolean),
    leftOver: () => readdir(home),
  };
}

test("each host gets the package and its own bundle, and keeps no copy", async () => {
  const { deb, deploy, calls, leftOver } = await start();
  const { stdout } = await deploy(deb, "n2", "w", "--with", "postgresql, pgbackrest", "--disable-postgresql");
  expect(JSON.parse(stdout)).toMatchObject({ nodes: ["n2", "w"], healthy: null });
  expect(await calls()).toEqual([
    "ssh root@10.0.0.2",
    "apt-get install -qy ./quorate 1~x.deb postgresql pgbackrest",
    "quorate setup ./n2 --disable-postgresql QUORATE_NODE=n2 regular file.600",
    "ssh root@fd00::3",
    "apt-get install -qy ./quorate 1~x.deb",
    "quorate setup ./w --disable-postgresql QUORATE_NODE=w regular file.600",
  ]);
  expect(await leftOver()).toEqual([]);
});

test("the first failure ends the command, and also leaves no key behind", async () => {
  const { deb, deploy, calls, leftOver } = await start(4);
  expect(errorCode(await deploy(deb))).toBe("deploy_failed");
  expect([(await calls()).length, await leftOver()]).toEqual([3, []]);
});

test("invalid arguments contact no host", async () => {
  const { deb, deploy, calls } = await start();
  for (const args of [["missing.deb"], [deb, deb], [deb, "--with=--purge"], [deb, "--with", "a;b"]])
    expect(errorCode(await deploy(...args))).toBe("invalid_argument");
  expect(errorCode(await deploy(deb, "n1", "n9"))).toBe("unknown_node");
  expect(await calls()).toEqual([]);
});
