import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { chmod, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import pg from "pg";
import { afterEach, beforeEach, expect, test } from "vitest";
import { clusterPathsAt } from "../../../src/local_cluster/cluster_dir.js";
import { listClusterProcesses } from "../../../src/local_cluster/processes.js";
import { startCluster } from "../../../src/local_cluster/testing/index.js";
import { testingPostgres } from "../harness/binaries.js";
import { TEST_TIMINGS } from "../harness/timings.js";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const PACKAGES = ["pg", "vitest", "@types/node", "@types/pg", "typescript"];
const CLEANUP_TIMEOUT_MS = 60_000;
const run = promisify(execFile);

/** A user's project that has the package installed. Its test runs put temporary files in `tmp`. */
let project = "";
beforeEach(async () => {
  project = await mkdtemp(join(tmpdir(), "quorate-test-"));
  await chmod(project, 0o755);
  await mkdir(join(project, "tmp"));
  await mkdir(join(project, "node_modules", "@types"), { recursive: true });
  await symlink(ROOT, join(project, "node_modules", "quorate"));
  for (const name of PACKAGES) await symlink(join(ROOT, "node_modules", name), join(project, "node_modules", name));
  await writeFile(join(project, "package.json"), JSON.stringify({ type: "module" }));
});
afterEach(() => rm(project, { recursive: true, force: true }));

function environment(): NodeJS.ProcessEnv {
  return { ...process.env, TMPDIR: join(project, "tmp") };
}

test("the documented example type-checks and passes verbatim", async () => {
  const page = await readFile(join(ROOT, "docs", "connecting", "application-tests.md"), "utf8");
  const [, example = ""] = /```ts\n(.*?)```/s.exec(page) ?? [];
  expect(example).toContain("quorate/testing");
  await writeFile(join(project, "orders.test.ts"), example);
  const types = ["--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", "--target", "es2022"];
  const tsc = join(ROOT, "node_modules", "typescript", "bin", "tsc");
  await run(process.execPath, [tsc, ...types, "--types", "node", "orders.test.ts"], { cwd: project });
  const vitest = join(ROOT, "node_modules", "vitest", "vitest.mjs");
  const options = { cwd: project, env: environment() };
  const report = join(project, "report.json");
  await run(process.execPath, [vitest, "run", "--reporter=json", `--outputFile=${report}`], options);
  expect(JSON.parse(await readFile(report, "utf8"))).toMatchObject({ success: true, numPassedTests: 2 });
  expect(await readdir(join(project, "tmp"))).toEqual([]);
});

/** Waits until the cluster's directory has been created. */
async function clusterDir(): Promise<string> {
  for (;;) {
    const [name] = (await readdir(join(project, "tmp"))).filter((each) => each.startsWith("quorate-demo-"));
    if (name !== undefined) return join(project, "tmp", name);
    await delay(20);
  }
}

test.each([
  ["during bootstrap", "await startCluster();", "postgres"],
  ["with a frozen leader", "const c = await startCluster(); await c.freezeLeader(); console.log('frozen');", "frozen"],
])("a test run that is killed %s leaves nothing behind", async (_, script, moment) => {
  await writeFile(
    join(project, "killed.js"),
    `import { startCluster } from "quorate/testing";\n${script}\nsetInterval(() => {}, 1000);`,
  );
  const child = spawn(process.execPath, ["killed.js"], {
    cwd: project,
    env: environment(),
    stdio: ["ignore", "pipe", "inherit"],
  });
  const home = clusterPathsAt(await clusterDir());
  if (moment === "frozen") await once(child.stdout as NonNullable<typeof child.stdout>, "data");
  else while (!listClusterProcesses(home).some(({ kind }) => kind === "postgres")) await delay(20);
  child.kill("SIGKILL");
  const deadline = performance.now() + CLEANUP_TIMEOUT_MS;
  while ((await readdir(join(project, "tmp"))).length > 0 && performance.now() < deadline) await delay(100);
  expect(await readdir(join(project, "tmp"))).toEqual([]);
  expect(listClusterProcesses(home)).toEqual([]);
});

test("startCluster fails on a setting that PostgreSQL rejects", async () => {
  await expect(startCluster({ settings: { work_mem: "9 apples" } })).rejects.toThrow(/settings: .*work_mem/);
});

test("after a freeze, a switchover and a kill, another node accepts writes at the same address", async () => {
  const postgres = await testingPostgres();
  let dir = "";
  {
    await using cluster = await startCluster({ postgres, settings: { max_connections: 177 }, ...TEST_TIMINGS });
    dir = dirname(cluster.config);
    expect(() => cluster.poolerUri).toThrow("startCluster({ pooler: true })");
    const queryValue = async (uri: string, query: string) => {
      const client = new pg.Client(uri);
      client.on("error", () => undefined);
      await client.connect();
      const { rows } = await client.query<{ answer: string }>(query);
      await client.end();
      return rows[0]?.answer;
    };
    expect(await queryValue(cluster.uri, "select current_setting('max_connections') as answer")).toBe("177");
    const frozen = await cluster.freezeLeader();
    const port = "select current_setting('port') as answer";
    const portOf = (id: string) => String(cluster.nodes.find((node) => node.id === id)?.port);
    expect(await queryValue(cluster.uri, port)).toBe(portOf(frozen.to));
    await expect(cluster.switchover("n9")).rejects.toThrow(/n9.*n1, n2, n3/);
    await expect(cluster.switchover(frozen.to)).rejects.toThrow(frozen.to);
    const back = await cluster.switchover(frozen.from);
    expect(back).toEqual({ from: frozen.to, to: frozen.from });
    expect(await queryValue(cluster.uri, port)).toBe(portOf(frozen.from));
    const killed = await cluster.killLeader();
    expect(killed.from).toBe(back.to);
    expect(killed.to).not.toBe(killed.from);
    await cluster.heal();
    for (const { uri, id } of cluster.nodes) expect(await queryValue(uri, port)).toBe(portOf(id));
  }
  await expect(readdir(dir)).rejects.toThrow(/ENOENT/);
  expect(listClusterProcesses(clusterPathsAt(dir))).toEqual([]);
});
