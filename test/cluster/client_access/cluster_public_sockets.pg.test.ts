import { execFile } from "node:child_process";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, type TestContext, test } from "vitest";
import { parseDocument } from "yaml";
import { spawnIdentity } from "../../../src/platform/process/os_user.js";
import { firstSkip, NEEDS_LINUX, NEEDS_ROOT } from "../../support/runner/skip.js";
import {
  adoptUnmanaged,
  startUnmanagedWithStandbys,
  stopUnmanaged,
  unmanagedDataDir,
} from "../features/adoption/harness/unmanaged.js";
import { HEAL_MS, TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster } from "../harness/scenarios.js";
import { waitFor } from "../harness/waiting.js";
import { binaries, testUser } from "../server_harness/instance.js";
import {
  connectAs,
  loginAs,
  OTHER_USER,
  otherUid,
  publicSocketDir,
  UNKNOWN_UID,
} from "../server_harness/local_clients.js";

const NEEDS_USERS = firstSkip(NEEDS_ROOT, NEEDS_LINUX);
const REJECTED = "28000";
const WRONG_PASSWORD = "28P01";
const HBA = ["local all app peer map=apps", "local all all scram-sha-256", "host all all 127.0.0.1/32 trust"];

/** @param keys of the top-level block `postgres`; undefined removes one. */
async function configure({ home }: TestCluster, keys: Readonly<Record<string, unknown>>): Promise<void> {
  const document = parseDocument(await readFile(home.config, "utf8"));
  for (const [key, value] of Object.entries(keys))
    if (value === undefined) document.deleteIn(["postgres", key]);
    else document.setIn(["postgres", key], value);
  await writeFile(home.config, document.toString());
}

async function clusterWithSocket(context: TestContext, dirs: (host: string) => readonly string[] = (host) => [host]) {
  const host = await publicSocketDir();
  const cluster = await dedicatedCluster(context, await TestCluster.create());
  await configure(cluster, { socket_dirs: dirs(host), hba: HBA, ident: [`apps ${OTHER_USER} app`] });
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  for (const role of ["app login", "web login password 'secret'"])
    await cluster.queryValue(leader, `create role ${role}`);
  const at = (id: string, user: string) => ({ host, port: cluster.node(id).pgPort, user });
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await quorate([...args, "-c", cluster.home.config], HEAL_MS);
    expect(code, stdout + stderr).toBe(0);
    return stdout;
  };
  const superuserLogins = async (id: string) => {
    const results: string[] = [];
    for (const uid of [otherUid(), UNKNOWN_UID])
      for (const role of ["postgres", "quorate_sidecar"]) results.push(await loginAs(uid, at(id, role)));
    return [...new Set(results)];
  };
  const nodeStatus = async (id: string) =>
    (JSON.parse(await run("status", "-o", "json")) as { nodes: { id: string }[] }).nodes.find((node) => node.id === id);
  return { cluster, leader, at, run, superuserLogins, nodeStatus };
}

test("local clients log in as their lines demand, and follow a switchover", {
  ...NEEDS_USERS,
}, async (context) => {
  const { cluster, leader, at, run, superuserLogins, nodeStatus } = await clusterWithSocket(context, (host) => [
    join(host, "missing"),
    host,
  ]);
  expect(await loginAs(testUser.uid, at(leader, "postgres"))).toBe("admitted");
  const privateDir = join(cluster.node(leader).dataDir, "state", "socket");
  expect(await loginAs(0, { ...at(leader, "postgres"), host: privateDir })).toBe("admitted");
  expect(await superuserLogins(leader)).toEqual([REJECTED]);
  expect(await loginAs(testUser.uid, at(leader, "app"))).toBe(REJECTED);
  expect(await loginAs(UNKNOWN_UID, at(leader, "web"))).toBe(WRONG_PASSWORD);
  expect(await loginAs(UNKNOWN_UID, { ...at(leader, "web"), password: "secret" })).toBe("admitted");
  await waitFor("the missing directory to be reported", HEAL_MS, async () =>
    (await run("status", "-o", "json")).includes('"socket_dir_unusable"'),
  );
  expect(JSON.stringify(await nodeStatus(leader))).not.toMatch(/unix_socket_directories|ident_file/);

  const sessions = [
    await connectAs(otherUid(), at(leader, "app")),
    await connectAs(testUser.uid, at(leader, "postgres")),
  ];
  const [next = ""] = cluster.others(leader);
  await run("switchover", "--to", next);
  for (const session of sessions) await expect(session.query("select 1")).rejects.toThrow();
  await cluster.untilHealthy();
  const writer = await connectAs(otherUid(), at(next, "app"));
  expect((await writer.query("select pg_is_in_recovery() as standby")).rows).toEqual([{ standby: false }]);
  expect(await superuserLogins(leader)).toEqual([REJECTED]);
});

test("a socket stays protected after its key is removed", NEEDS_USERS, async (context) => {
  const { cluster, leader, at, run, superuserLogins, nodeStatus } = await clusterWithSocket(context);
  const [reloaded = ""] = cluster.others(leader);
  const postmaster = (id: string) => cluster.postgresOf(id)[0]?.pid;
  const before = postmaster(reloaded);
  await configure(cluster, { socket_dirs: undefined, ident: undefined });

  await cluster.stopSidecar(reloaded);
  cluster.start(reloaded);
  await cluster.untilHealthy();
  await waitFor("the pending restart", HEAL_MS, async () =>
    JSON.stringify(await nodeStatus(reloaded)).includes("unix_socket_directories"),
  );
  expect(postmaster(reloaded)).toBe(before);
  expect(await superuserLogins(reloaded)).toEqual([REJECTED]);
  expect(await loginAs(otherUid(), at(reloaded, "app"))).toBe(REJECTED);
  await run("restart", reloaded);
  expect(await superuserLogins(reloaded)).toEqual(["ENOENT"]);
});

test("cluster-wide maps apply without a restart", NEEDS_USERS, async (context) => {
  const { cluster, leader, at, run } = await clusterWithSocket(context);
  await configure(cluster, { ident: ["apps /( app"] });
  const refused = await quorate(["config", "apply", cluster.home.config, "--yes", "-c", cluster.home.config], HEAL_MS);
  expect(refused.code).not.toBe(0);
  expect(refused.stdout + refused.stderr).toContain("ident[0]");
  expect(await loginAs(otherUid(), at(leader, "app"))).toBe("admitted");
  await configure(cluster, { ident: ["apps root app"] });
  await run("config", "apply", cluster.home.config, "--yes");
  for (const id of cluster.ids)
    expect([await loginAs(otherUid(), at(id, "app")), await loginAs(0, at(id, "app"))]).toEqual([REJECTED, "admitted"]);
});

test(
  "`quorate uninstall` keeps the sockets, rules and maps, and `adopt --plan` finds them",
  NEEDS_USERS,
  async (context) => {
    const { cluster, leader, at, run, superuserLogins } = await clusterWithSocket(context, (host) => [
      host,
      join(host, "missing"),
    ]);
    await run("pause");
    await cluster.stopSidecar(leader, "SIGTERM");
    await run("uninstall", leader, "--yes");
    const dataDir = unmanagedDataDir(cluster, leader);
    const args = ["start", "-D", dataDir, "-l", `${dataDir}.log`];
    await promisify(execFile)(join(binaries.binDir, "pg_ctl"), args, { ...spawnIdentity(testUser), cwd: "/" });
    expect(await loginAs(testUser.uid, at(leader, "postgres"))).toBe("admitted");
    expect(await loginAs(otherUid(), at(leader, "app"))).toBe("admitted");
    expect(await superuserLogins(leader)).not.toContain("admitted");
    const plan = await quorate(["adopt", "--plan", dataDir]);
    expect(parseDocument(plan.stdout).toJS().postgres, plan.stderr).toMatchObject({
      socket_dirs: [at(leader, "app").host],
      hba: expect.arrayContaining(HBA),
      ident: expect.arrayContaining([`apps ${OTHER_USER} app`]),
    });
    await stopUnmanaged(cluster, leader);
  },
);

test("an adopted server gets its socket, and keeps the maps of its ident_file", NEEDS_USERS, async (context) => {
  const host = await publicSocketDir();
  const cluster = await dedicatedCluster(context);
  const identFile = join(host, "maps.conf");
  await writeFile(identFile, `apps ${OTHER_USER} app\n`);
  await cluster.configure({ ident_file: identFile });
  await configure(cluster, { socket_dirs: [host], hba: HBA });
  await startUnmanagedWithStandbys(cluster, ["n2", "n3"]);
  cluster.startAll();
  await adoptUnmanaged(cluster);
  const { leader } = await cluster.untilHealthy();
  await cluster.queryValue(leader, "create role app login");
  const login = () => loginAs(otherUid(), { host, port: cluster.node(leader).pgPort, user: "app" });
  expect(await login()).toBe("admitted");

  await writeFile(identFile, "apps somebody app\n");
  await cluster.queryValue(leader, "select pg_reload_conf()");
  await waitFor("the edited file to apply", HEAL_MS, async () => (await login()) === REJECTED);
  expect(JSON.stringify(await cluster.untilHealthy())).not.toContain("ident_file");
});
