/** test/cluster/features/installation/cluster_init.pg.test.ts starts real sidecars, and test/deployment/hosts/manual_install.container.test.ts uses systemd. */

import { chmod, chown, cp, mkdir, mkdtemp, readFile, rm, stat, symlink, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { loadConfig } from "../../../../../src/config/load.js";
import { Failure } from "../../../../../src/core/failure.js";
import type { SetupHost } from "../../../../../src/features/installation/command/host.js";
import { registerSetup } from "../../../../../src/features/installation/command.js";
import { setupShape } from "../../../../../src/features/installation/schema.js";
import { freePorts } from "../../../../../src/local_cluster/free_ports.js";
import { NEEDS_ROOT } from "../../../../support/runner/skip.js";
import { tempDir } from "../../../../support/temp_dir.js";
import { cli, errorCode } from "../../../cli/cli_run.js";
import { snapshot } from "../../../cli/snapshot.js";

const DEBIAN_UNIT = "postgresql@15-main.service";

let work = "";
beforeAll(async () => {
  work = await mkdtemp(join(tmpdir(), "quorate-setup-"));
  const hosts = ["127.0.0.1", "192.0.2.2", "--witness", "127.0.0.3"];
  await cli(["init", "--dir", work, "--cluster", "shop", "--data-dir", join(work, "data"), ...hosts]);
  return () => rm(work, { recursive: true });
});

async function listen(port: number): Promise<() => Promise<unknown>> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen({ host: "127.0.0.1", port }, resolve));
  const close = () => new Promise((resolve) => server.close(resolve));
  onTestFinished(async () => void (await close()));
  return close;
}

/** A host with a copy of one bundle. `replies` has the output of each command, by a part of its command line. */
async function start(id = "n1") {
  const root = await tempDir();
  const [port = 0, postgres = 0, http = 0] = await freePorts(3);
  const [bundle, etc] = [join(root, id), join(root, "etc")];
  await cp(join(work, "bundles", id), bundle, { recursive: true, dereference: true });
  const file = join(bundle, "quorate.yaml");
  const text = (await readFile(file, "utf8")).replace("# port: 5432", `port: ${postgres}`);
  await writeFile(file, `${text}port: ${port}\nhttp: { port: ${http} }\n`);
  await mkdir(join(etc, "default"), { recursive: true });
  const replies = new Map<string, () => Promise<string> | string>([["LoadState", () => "loaded"]]);
  const changes: string[] = [];
  const host: SetupHost = {
    isRoot: true,
    configDir: join(etc, "quorate"),
    environmentFile: join(etc, "default/quorate"),
    run: async (program, args) => {
      if (program === "systemctl" && !["show", "list-units"].includes(args[0] ?? "")) changes.push(args.join(" "));
      const reply = [...replies].find(([part]) => [program, ...args].join(" ").includes(part))?.[1];
      return { ok: reply !== undefined, stdout: (await reply?.()) ?? "", stderr: "" };
    },
    checkConfig: async () => ({ ok: true, stdout: "", stderr: "" }),
    testCommitGuard: async () => ({ ok: true, stdout: "", stderr: "" }),
    findUser: async () => ({ name: "postgres", gid: process.getgid?.() ?? 0 }),
    findPostgres: async () => ({ binDir: "/usr/lib/postgresql/15/bin", version: "15.1" }),
  };
  const setup = (args: string[] = [], overrides: Partial<SetupHost> = {}, env = {}) =>
    cli(["setup", bundle, "--json", ...args], [registerSetup({ ...host, ...overrides })], env);
  /** Expects this error, and that neither a file nor a service changed. */
  const expectRefusal = async (exit: number, code: string, args: string[] = [], overrides: Partial<SetupHost> = {}) => {
    const before = await snapshot(root);
    const run = await setup(args, overrides);
    expect({ exit: run.code, code: errorCode(run), changes }).toEqual({ exit, code, changes: [] });
    expect(await snapshot(root)).toEqual(before);
  };
  const runDebianCluster = async (inspection: string) => {
    const close = await listen(postgres);
    replies.set("runuser", () => inspection).set("list-units", () => `${DEBIAN_UNIT} loaded active running`);
    replies.set("MainPID", () => "77").set("mask", () => close().then(() => ""));
  };
  const ports = { port, postgres, http };
  return { bundle, etc, host, ports, replies, changes, setup, expectRefusal, runDebianCluster };
}

const NO_POSTGRES = { findPostgres: () => Promise.reject(new Failure("postgres_not_installed", "none")) };

describe("quorate setup", () => {
  test("installs the files with their modes, keeps the environment file's lines, and can be repeated", async () => {
    const { setup, bundle, etc, host } = await start();
    await chmod(join(bundle, "tls/tls.key"), 0o644);
    await writeFile(host.environmentFile, "#QUORATE_NODE=n9\nA=b", { mode: 0o600 });
    const result = setupShape.parse(JSON.parse((await setup(["--no-start"])).stdout));
    expect(result).toMatchObject({ node: "n1", started: false, bootstrapped: false, founded: false });
    const installed = await snapshot(etc);
    expect(installed).toMatchObject({
      "default/quorate": "600 #QUORATE_NODE=n9\nA=b\nQUORATE_NODE=n1\n",
      "quorate/quorate.yaml": `644 ${await readFile(join(bundle, "quorate.yaml"), "utf8")}`,
      "quorate/tls": "755 ",
      "quorate/tls/tls.key": `600 ${await readFile(join(bundle, "tls/tls.key"), "utf8")}`,
    });
    expect(JSON.parse((await setup(["--no-start"])).stdout)).toMatchObject({ created: [] });
    expect(await snapshot(etc)).toEqual(installed);
  });

  test("succeeds with one more line if no commit guard fits", async () => {
    const { setup } = await start();
    const { warnings } = JSON.parse((await setup(["--no-start"])).stdout);
    const testCommitGuard = async () => ({ ok: false, stdout: "", stderr: "wrong version\nerror code: x" });
    const { code, stdout } = await setup(["--no-start"], { testCommitGuard });
    const hint = expect.stringMatching(/^wrong version.*commit-guard install --bin-dir \S+15\/bin$/);
    expect([code, JSON.parse(stdout).warnings]).toEqual([0, [...warnings, hint]]);
  });

  test.each([
    { mode: 0o600, line: "", user: "postgres", installed: 0o640, warnings: 0 },
    { mode: 0o600, line: "settings: { app.jwt_secret: x }", user: "nobody", installed: 0o600, warnings: 0 },
    { mode: 0o644, line: "settings: { app.jwt_secret: x }", user: "postgres", installed: 0o640, warnings: 1 },
    { mode: 0o644, line: "hba: [host all all all ldap ldapbindpasswd=x]", user: "pg", installed: 0o640, warnings: 1 },
    { mode: 0o644, line: `settings: { app.jwt_secret: "\${JWT}" }`, user: "postgres", installed: 0o644, warnings: 0 },
  ])("keeps a private configuration from other users: $line, as $user", async ({ mode, line, user, ...expected }) => {
    const { setup, bundle, etc } = await start();
    const [file, env] = [join(bundle, "quorate.yaml"), { JWT: "x" }];
    await writeFile(
      file,
      (await readFile(file, "utf8")).replace(/^postgres:.*\n/m, (key) => `${key}  ${line}\n`),
    );
    await chmod(file, mode);
    const gid = process.getgid?.() || 54_321;
    await setup(["--no-start"], { findUser: async () => ({ name: user, gid }) }, env);
    const info = await stat(join(etc, "quorate/quorate.yaml"));
    expect(info.mode & 0o777).toBe(expected.installed);
    if (expected.installed === 0o640) expect(info.gid).toBe(gid);
    const loaded = await loadConfig({ file, env, secrets: "passwords" });
    const warnings = loaded.kind === "loaded" ? loaded.warnings : null;
    expect(warnings?.filter(({ path }) => /^postgres\.(hba|settings)/.test(path))).toHaveLength(expected.warnings);
  });

  test.each([
    ["quorate/quorate.yaml", "cluster: other"],
    ["quorate/quorate.yml", "cluster: other"],
    ["quorate/tls/tls.key", "another key"],
    ["default/quorate", 'QUORATE_NODE="n2"'],
  ])("does not replace %s", async (path, text) => {
    const { etc, expectRefusal } = await start();
    await mkdir(join(etc, "quorate/tls"), { recursive: true });
    await writeFile(join(etc, path), text);
    await expectRefusal(4, "already_configured");
  });

  test("does not write into a directory that another user can modify", async ({ skip }) => {
    skip(process.geteuid?.() !== 0, "needs root");
    const { host, expectRefusal } = await start();
    await mkdir(host.configDir);
    await chown(host.configDir, 54_321, 54_321);
    await expectRefusal(4, "untrusted_path");
  });

  test.each([
    [DEBIAN_UNIT, "enabled-runtime", 1],
    [DEBIAN_UNIT, "masked", 0],
    ["postgresql-17.service", "enabled", 1],
    ["postgresql-17.service", "disabled", 0],
  ])("warns if the stopped %s starts at boot: %s", async (unit, state, warnings) => {
    const { setup, replies } = await start();
    replies.set("--state=inactive", () => `${unit} loaded inactive dead`);
    replies.set(`UnitFileState --value ${unit}`, () => state).set("UnitFileState", () => "enabled");
    expect(JSON.parse((await setup(["--no-start"])).stdout).warnings).toHaveLength(warnings);
  });

  test("needs root, the unit and PostgreSQL", async () => {
    const { expectRefusal, replies } = await start();
    await expectRefusal(4, "not_root", [], { isRoot: false });
    await expectRefusal(4, "postgres_not_installed", [], NO_POSTGRES);
    replies.set("LoadState", () => "not-found");
    await expectRefusal(4, "unit_unavailable");
  });

  test("a witness needs no PostgreSQL", async () => {
    const { setup } = await start("n3");
    expect(JSON.parse((await setup(["--no-start"], NO_POSTGRES)).stdout)).toMatchObject({ node: "n3", postgres: null });
  });

  test("rejects the bundle of another host", async () => {
    await (await start("n2")).expectRefusal(4, "wrong_host");
  });

  test("rejects another node's certificate, a dangling link and a missing bundle", async () => {
    const { bundle, expectRefusal } = await start();
    await cp(join(work, "quorate-tls/nodes/n2"), join(bundle, "tls"), { recursive: true });
    await expectRefusal(78, "invalid_bundle");
    await rm(join(bundle, "quorate.yaml"));
    await symlink("../../quorate.yaml", join(bundle, "quorate.yaml"));
    await expectRefusal(78, "invalid_bundle");
    await rm(bundle, { recursive: true });
    await expectRefusal(78, "invalid_bundle");
  });

  test("root accepts another user's bundle only from the user who ran sudo", NEEDS_ROOT, async () => {
    const { bundle, setup, expectRefusal } = await start();
    await chown(bundle, 4321, 4321);
    await expectRefusal(4, "untrusted_path");
    expect((await setup(["--no-start"], {}, { SUDO_UID: "4321" })).code).toBe(0);
  });

  test.each(["port", "postgres", "http"] as const)("refuses if the %s port is in use", async (name) => {
    const { ports, expectRefusal } = await start();
    await listen(ports[name]);
    await expectRefusal(4, "port_in_use", ["--disable-postgresql"]);
  });

  test("stops an empty cluster only on request, and only if the configuration is valid", async () => {
    const { setup, expectRefusal, runDebianCluster, changes } = await start();
    await runDebianCluster("77|t");
    await expectRefusal(4, "postgres_running");
    const checkConfig = async () => ({ ok: false, stdout: "", stderr: "invalid parameter" });
    await expectRefusal(78, "invalid_config", ["--disable-postgresql"], { checkConfig });
    const { stdout } = await setup(["--disable-postgresql", "--no-start"]);
    expect(JSON.parse(stdout)).toMatchObject({ disabled_service: DEBIAN_UNIT });
    expect(changes).toEqual([`mask --now ${DEBIAN_UNIT}`]);
  });

  test.each([
    ["has data", "77|f", "postgres_has_data"],
    ["is not the unit's process", "78|t", "port_in_use"],
    ["cannot be inspected", "", "port_in_use"],
  ])("never stops a server that %s", async (_, inspection, code) => {
    const { expectRefusal, runDebianCluster } = await start();
    await runDebianCluster(inspection);
    await expectRefusal(4, code, ["--disable-postgresql"]);
  });

  test("leaves a server on the node's own data running, for adoption", async () => {
    const { setup, runDebianCluster, changes } = await start();
    await runDebianCluster("77|t");
    onTestFinished(() => rm(join(work, "data"), { recursive: true }));
    await mkdir(join(work, "data/n1/pgdata"), { recursive: true });
    await writeFile(join(work, "data/n1/pgdata/postmaster.pid"), "77\n");
    expect({ exit: (await setup(["--disable-postgresql", "--no-start"])).code, changes }).toEqual({
      exit: 0,
      changes: [],
    });
  });

  test("fails if the service does not start", async () => {
    const run = await (await start()).setup();
    expect({ exit: run.code, code: errorCode(run) }).toEqual({ exit: 1, code: "service_failed" });
  });
});
