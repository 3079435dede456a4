import { execFile } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { expect, onTestFinished, type TestContext, test, vi } from "vitest";
import { parseDocument } from "yaml";
import { configImportShape } from "../../../../src/features/adoption/schema.js";
import { HOST, type NodePlan } from "../../../../src/local_cluster/plan.js";
import { chownToUser, spawnIdentity } from "../../../../src/platform/process/os_user.js";
import { clusterBinaries } from "../../harness/binaries.js";
import { TestCluster } from "../../harness/cluster.js";
import { quorate } from "../../harness/command.js";
import { dedicatedCluster, loadOn } from "../../harness/scenarios.js";
import { testUser } from "../../server_harness/instance.js";

const OWN = fileURLToPath(new URL("../../../unit/features/adoption/command/patroni/patroni.yml", import.meta.url));
const DIRECTORY = process.env.QUORATE_TEST_PATRONI_CONFIGS;
const PARAMETER_BLOCKS = [
  ["bootstrap", "dcs", "postgresql", "parameters"],
  ["postgresql", "parameters"],
];

test("an imported Patroni configuration starts and fails over", async (context) => {
  const { cluster, leader } = await importAndFailOver(context, OWN);
  const names = ["max_connections", "work_mem", "DateStyle", "log_file_mode", "archive_mode", "wal_keep_size"];
  const values = `select concat_ws('; ', ${names.map((name) => `current_setting('${name}')`)})`;
  expect(await cluster.queryValue(leader, values)).toBe("60; 7MB; ISO, DMY; 0640; on; 1GB");
  expect(await readFile(cluster.home.config, "utf8")).toContain("keep_wal: 2GB");
  expect(readdirSync(hostPath(cluster, `${leader}-log`)).filter((name) => name.endsWith(".csv"))).not.toEqual([]);
  expect(existsSync(hostPath(cluster, `.s.PGSQL.${cluster.node(leader).pgPort}`))).toBe(true);
  expect(await cluster.queryValue(leader, "select sys_name from pg_ident_file_mappings where map_name = 'staff'")).toBe(
    "backup",
  );
});

for (const name of DIRECTORY === undefined ? [] : readdirSync(DIRECTORY).filter((file) => file.endsWith(".yml")))
  test(`${name} in QUORATE_TEST_PATRONI_CONFIGS starts and fails over`, async (context) => {
    await importAndFailOver(context, join(DIRECTORY ?? "", name));
  });

async function importAndFailOver(context: TestContext, file: string) {
  // The import replaces the configuration file.
  const cluster = await dedicatedCluster(context, await TestCluster.create(3, { tls: false }));
  await createOwnedDirectory(hostPath(cluster, ""));
  const files: string[] = [];
  for (const node of cluster.plan.nodes) files.push(await writeForThisHost(cluster, node, file));
  const hba = file.replace(/yml$/, "hba");
  const run = await quorate(["config", "import", ...files, ...(existsSync(hba) ? ["--hba", hba] : []), "--json"]);
  expect(run.code, run.stderr).toBe(0);
  const { config, keys } = configImportShape.parse(JSON.parse(run.stdout));
  expect(keys.filter(({ status, reason }) => status !== "carried_over" && !reason)).toEqual([]);

  // Patroni has no equivalent of these keys, and their defaults are not for tests.
  const document = parseDocument(config);
  document.setIn(["postgres", "commit_guard"], false);
  for (const { id, port, dataDir } of cluster.plan.nodes) {
    document.setIn(["nodes", id, "port"], port);
    document.setIn(["nodes", id, "data_dir"], dataDir);
  }
  await writeFile(cluster.home.config, document.toString({ lineWidth: 0 }));
  cluster.plan = { ...cluster.plan, cluster: String(document.get("cluster")) };
  for (const variable of ["QUORATE_SUPERUSER_PASSWORD", "PGPASSWORD"]) vi.stubEnv(variable, "for this test");
  onTestFinished(() => void vi.unstubAllEnvs());

  cluster.startAll();
  const load = await loadOn(cluster);
  const first = await cluster.untilLeader();
  await cluster.killNode(first);
  const leader = await cluster.untilLeader([first]);
  await load.expectProgress();
  cluster.start(first);
  await load.stopAndVerify();

  const carried = keys.flatMap(({ to }) => /^postgres\.settings\.(.+)/.exec(to ?? "")?.[1] ?? []);
  const unset = `select string_agg(name, ' ') from pg_settings where lower(name) = any('{${carried}}') and source = 'default'`;
  expect(await cluster.queryValue(leader, unset), "parameters that are not in effect").toBeNull();
  return { cluster, leader };
}

function hostPath({ home }: TestCluster, name: string): string {
  return join(home.dir, "host", name);
}

async function createOwnedDirectory(path: string): Promise<string> {
  await mkdir(path);
  await chownToUser(testUser, path);
  return path;
}

/** Writes a copy of the file in which only the node's name, addresses, ports and paths differ. */
async function writeForThisHost(cluster: TestCluster, node: NodePlan, file: string): Promise<string> {
  const document = parseDocument(await readFile(file, "utf8"), { version: "1.1" });
  document.set("name", node.id);
  for (const key of ["listen", "connect_address"]) {
    document.setIn(["postgresql", key], `${HOST}:${node.pgPort}`);
    document.setIn(["restapi", key], `${HOST}:${node.httpPort}`);
  }
  document.setIn(["postgresql", "data_dir"], join(node.dataDir, "pgdata"));
  document.setIn(["postgresql", "bin_dir"], (await clusterBinaries()).binDir);
  const [certificate, key] = [hostPath(cluster, "server.crt"), hostPath(cluster, "server.key")];
  const paths = {
    unix_socket_directories: hostPath(cluster, ""),
    log_directory: await createOwnedDirectory(hostPath(cluster, `${node.id}-log`)),
    ssl_cert_file: certificate,
    ssl_ca_file: certificate,
    ssl_key_file: key,
  };
  for (const block of PARAMETER_BLOCKS) {
    for (const [name, path] of Object.entries(paths))
      if (document.hasIn([...block, name])) document.setIn([...block, name], path);
    if (!document.hasIn([...block, "ssl_cert_file"]) || existsSync(certificate)) continue;
    const args = [
      "req",
      "-x509",
      "-newkey",
      "rsa:2048",
      "-nodes",
      "-subj",
      "/CN=test",
      "-keyout",
      key,
      "-out",
      certificate,
    ];
    await promisify(execFile)("openssl", args, { ...spawnIdentity(testUser), cwd: "/" });
  }
  const copy = join(cluster.home.dir, `patroni-${node.id}.yml`);
  await writeFile(copy, document.toString({ lineWidth: 0 }));
  return copy;
}
