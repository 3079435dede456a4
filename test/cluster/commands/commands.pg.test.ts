/** Runs the smaller commands on a real cluster. */
import { execFile } from "node:child_process";
import { appendFile, chmod, mkdir, readFile, stat, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import pg from "pg";
import { afterAll, beforeAll, expect, test } from "vitest";
import type * as z from "zod";
import { EXIT } from "../../../src/admin_client/errors.js";
import { reloadShape } from "../../../src/json_output/operation_schemas.js";
import { statusShape } from "../../../src/json_output/schemas.js";
import type { TestCluster } from "../../../src/local_cluster/testing/api.js";
import { startCluster } from "../../../src/local_cluster/testing/index.js";
import { errorCode } from "../../unit/cli/cli_run.js";
import { testingPostgres } from "../harness/binaries.js";
import { HEAL_MS } from "../harness/cluster.js";
import { TEST_TIMINGS } from "../harness/timings.js";

const COMMAND = join(import.meta.dirname, "..", "..", "..", "bin", "quorate.js");

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startCluster({ ...TEST_TIMINGS, postgres: await testingPostgres() });
});
afterAll(() => cluster?.stop());

async function quorate(...args: string[]): Promise<string> {
  const rootDir = dirname(cluster.config);
  const { stdout } = await promisify(execFile)(process.execPath, [COMMAND, ...args], {
    env: { ...process.env, PATH: `${rootDir}/programs:${process.env.PATH}`, QUORATE_CONFIG: cluster.config },
  });
  return stdout;
}

/** Runs a command that must exit with "refused", and returns the refusal from its JSON output. */
async function refusalOf(...args: string[]): Promise<unknown> {
  const failed = await quorate(...args, "-o", "json").then(
    (stdout) => ({ code: 0, stdout }),
    (error: { code: number; stdout: string }) => error,
  );
  expect(failed.code, failed.stdout).toBe(EXIT.refused);
  return JSON.parse(failed.stdout).refusal;
}

/**
 * Ignores the exit code, which is nonzero while the cluster is degraded, for example while a former leader restarts.
 */
async function currentStatus(): Promise<z.output<typeof statusShape>> {
  const reported = await quorate("status", "-o", "json").catch((error: { stdout: string }) => error.stdout);
  return statusShape.parse(JSON.parse(reported));
}

async function currentLeader(): Promise<string> {
  return (await currentStatus()).leader ?? "";
}

async function currentFollower(): Promise<string> {
  const leader = await currentLeader();
  return cluster.nodes.find(({ id }) => id !== leader)?.id ?? "";
}

test("uri lists all nodes", async () => {
  const hosts = cluster.nodes.map(({ host, port }) => `${host}:${port}`).join(",");
  expect(await quorate("uri")).toBe(`postgresql://postgres@${hosts}/postgres?target_session_attrs=read-write\n`);
});

test("psql connects as the superuser", async ({ skip }) => {
  const query = ["-XAtc", "select current_user, pg_is_in_recovery(), current_database()"];

  const output = await quorate("psql", "template1", "--", ...query).catch((error: Error) => error.message);
  skip(errorCode({ stderr: output }) === "psql_not_installed", "psql is not installed");
  expect(output).toBe("postgres|f|template1\n");
  expect(await quorate("psql", "--node", await currentFollower(), "--", ...query)).toBe("postgres|t|postgres\n");
});

/** Installs a fake systemctl for one sidecar, because the tests run without systemd. */
async function installFakeSystemctl(node: string): Promise<void> {
  const rootDir = dirname(cluster.config);
  const lock = JSON.parse(await readFile(join(rootDir, node, "state", "quorate.lock"), "utf8")) as { pid: number };
  await mkdir(join(rootDir, "programs"));
  await writeFile(join(rootDir, "programs", "pid"), String(lock.pid));
  const script = `#!/bin/bash
    cd ${rootDir}/programs; pid=$(<pid)
    case "$1" in
      show) echo "$pid" ;;
      kill) kill -HUP "$pid" ;;
      restart) kill "$pid"; $0 stop; $0 start ;;
      stop) while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done ;;
      start)
        setsid ${process.execPath} ${COMMAND} run -c ${cluster.config} --node ${node} </dev/null >>../logs/${node}.log 2>&1 &
        echo $! >pid ;;
    esac`;
  await writeFile(join(rootDir, "programs", "systemctl"), script, { mode: 0o755 });
}

test("reinit reclones a follower and refuses the leader; the role callback runs on promotion", async () => {
  const node = await currentFollower();
  const pgdata = join(dirname(cluster.config), node, "pgdata");
  await installFakeSystemctl(node);
  const reported = join(dirname(cluster.config), "roles");
  // reinit restarts the sidecar, which then rereads the configuration.
  await appendFile(
    cluster.config,
    `callbacks: { on_role_change: 'echo >>${reported}', on_stop: 'echo >>${reported}.stop' }\n`,
  );
  for (const file of [reported, `${reported}.stop`]) {
    await writeFile(file, "", { mode: 0o666 });
    await chmod(file, 0o666);
  }
  const before = await stat(pgdata);
  const copied = JSON.parse(await quorate("reinit", node, "--yes", "-o", "json")) as {
    streams: boolean;
    leader: string;
  };
  expect(copied).toMatchObject({ ok: true, streams: true, refusal: null });
  expect((await stat(pgdata)).birthtimeMs).toBeGreaterThan(before.birthtimeMs);
  expect(await refusalOf("reinit", copied.leader, "--yes")).toMatchObject({ code: "leads" });
  await quorate("status");
  const roles = () => readFile(reported, "utf8");
  await expect.poll(roles, { timeout: HEAL_MS }).toBe("on_role_change replica test\n");
  await quorate("switchover", "--to", node);
  await expect.poll(roles, { timeout: HEAL_MS }).toBe("on_role_change replica test\non_role_change primary test\n");
});

test("maintenance switches over from the leader and keeps the node ineligible until --end", async () => {
  const node = await currentLeader();
  const maintenance = async (...more: string[]) =>
    JSON.parse(await quorate("maintenance", node, ...more, "-o", "json"));
  expect(await maintenance()).toMatchObject({ ok: true, node, may_lead: false });
  expect(await currentLeader()).not.toBe(node);
  const reported = async () => (await currentStatus()).nodes.find(({ id }) => id === node)?.troubles;
  await expect.poll(reported, { timeout: HEAL_MS }).toMatchObject([{ code: "in_maintenance" }]);
  expect(await refusalOf("switchover", "--to", node)).toMatchObject({ code: "target_not_eligible" });
  expect(await maintenance("--end")).toMatchObject({ ok: true, node, may_lead: true });
  await quorate("switchover", "--to", node);
  expect(await currentLeader()).toBe(node);
});

test("reload applies a changed configuration without a restart and lists pending settings", async () => {
  const leader = await currentLeader();
  const setting = async (name: string) => {
    const client = new pg.Client(cluster.uri);
    await client.connect();
    const { rows } = await client.query<{ value: string }>("select current_setting($1) as value", [name]);
    await client.end();
    return rows[0]?.value;
  };
  const file = await readFile(cluster.config, "utf8");
  const change = (settings: string) =>
    writeFile(cluster.config, file.replace("  settings:\n", `  settings:\n${settings}`));
  await change("    work_mem: 9 apples\n");
  const stderr = await quorate("reload", "--node", leader).catch((error: { stderr: string }) => error.stderr);
  expect(errorCode({ stderr })).toBe("invalid_config");
  expect(stderr).toContain("postgres.settings.work_mem");
  await change("    archive_command: /bin/true\n");
  expect(await refusalOf("reload", "--node", leader)).toMatchObject({ code: "starts_anew" });
  await change("    work_mem: 9MB\n    max_connections: 150\n");
  const reported = reloadShape.parse(JSON.parse(await quorate("reload", "--node", leader, "-o", "json")));
  expect(reported).toMatchObject({
    ok: true,
    leader,
    postgres_restarted: false,
    pending: [{ name: "max_connections" }],
  });
  expect(await setting("work_mem")).toBe("9MB");
  // After a sidecar restart on the leader, the callback receives the same role, with no other role in between.
  const roles = () => readFile(join(dirname(cluster.config), "roles"), "utf8");
  await expect.poll(roles, { timeout: HEAL_MS }).toMatch(/replica test\n.*primary test\n.*primary test\n$/);
  const pid = Number(await readFile(join(dirname(cluster.config), "programs", "pid"), "utf8"));
  const stops = async () => (await readFile(join(dirname(cluster.config), "roles.stop"), "utf8")).split("\n");
  // Each switchover away from this node also ran on_stop.
  const before = (await stops()).length;
  process.kill(pid, "SIGINT");
  await expect
    .poll(async () => (await stops()).slice(before - 1), { timeout: HEAL_MS })
    .toEqual(["on_stop primary test", ""]);
});
