import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { chmod, chown, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { demoShape } from "../../../src/json_output/schemas.js";
import { chooseOsUser } from "../../../src/platform/process/os_user.js";

/**
 * Installs the package into a temporary prefix and runs the installed command outside the repository. Packs the
 * existing `dist`. Needs the npm registry, as `npm ci` does.
 */

const ROOT = join(import.meta.dirname, "..", "..", "..");
const run = promisify(execFile);

let directory = "";
beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-test-package-"));
  // The PostgreSQL user must be able to read the binaries here, unless the system provides them.
  await chmod(directory, 0o755);
});
afterAll(() => rm(directory, { recursive: true, force: true }));

/** Runs `npm install --global` and returns the path of the command. */
async function install(name: string, spec: string): Promise<string> {
  const prefix = join(directory, name);
  await run("npm", ["install", "--global", "--prefer-offline", "--prefix", prefix, spec], { cwd: directory });
  return join(prefix, "bin", "quorate");
}

async function demo(command: string, user: { readonly uid?: number; readonly gid?: number }): Promise<void> {
  const home = await mkdtemp(join(directory, "home-"));
  await chmod(home, 0o755);
  if (user.uid !== undefined) await chown(home, user.uid, user.gid ?? user.uid);
  const { stdout } = await run(command, ["demo", "-o", "json"], {
    cwd: home,
    env: { ...process.env, HOME: home },
    ...user,
  });
  const report = demoShape.parse(JSON.parse(stdout));
  expect(report).toMatchObject({ ok: true, verify: { lost: 0 } });
  expect(report.writer.acked).toBeGreaterThan(0);
}

/**
 * Uses the library as a dependent project would. Inside the installed package, its own name resolves to its exports.
 */
async function startsCluster(command: string): Promise<void> {
  const script = `import { feed } from "quorate/feed";
    import { startCluster } from "quorate/testing";
    feed({ uri: "postgresql://db/shop", publication: "shop", slot: "search" });
    const cluster = await startCluster();
    console.log(JSON.stringify(await cluster.killLeader()));
    await cluster.stop();`;
  const installed = join(command, "..", "..", "lib", "node_modules", "quorate");
  const { stdout } = await run(process.execPath, ["--input-type=module", "-e", script], { cwd: installed }).catch(
    ({ code, signal, stdout, stderr }) => {
      throw new Error(`exit code ${code}, signal ${signal}: ${stdout}${stderr}`);
    },
  );
  expect(JSON.parse(stdout)).toEqual({ from: expect.any(String), to: expect.any(String) });
}

describe("the tarball from npm pack", () => {
  let command = "";

  beforeAll(async () => {
    const pack = ["pack", "--silent", "--ignore-scripts", "--pack-destination", directory];
    const { stdout } = await run("npm", pack, { cwd: ROOT });
    command = await install("file", join(directory, stdout.trim()));
  });

  test("installs a command that runs the demo, the man page and the library", async () => {
    expect(existsSync(join(command, "..", "..", "share", "man", "man1", "quorate.1"))).toBe(true);
    await demo(command, {});
    await startsCluster(command);
  });

  test("runs the demo for an ordinary user after root has installed it", async ({ skip }) => {
    skip(process.geteuid?.() !== 0, "requires root");
    const { uid, gid } = await chooseOsUser({});
    await demo(command, { uid, gid });
  });
});

test("installing from a git URL provides a command that runs the demo", async ({ skip }) => {
  skip(!existsSync(join(ROOT, ".git")), "this is not a git clone");
  const command = await install("git", `git+file://${ROOT}`);
  expect((await run(command, ["--version"], { cwd: directory })).stdout).toMatch(/^\d+\.\d+\.\d+(-dev)?\n$/);
  await demo(command, {});
});
