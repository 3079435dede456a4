/** A server in Debian's layout, with separate directories for data and configuration. */
import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { mkdir, readFile, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { HOST } from "../../../../../src/local_cluster/plan.js";
import { chownToUser } from "../../../../../src/platform/process/os_user.js";
import { clusterBinaries } from "../../../harness/binaries.js";
import type { TestCluster } from "../../../harness/cluster.js";
import { testUser } from "../../../server_harness/instance.js";
import { createUnmanaged, startUnmanaged, unmanagedDataDir } from "./unmanaged.js";

const run = promisify(execFile);
const PG_CTLCLUSTER = "/usr/bin/pg_ctlcluster";

export interface DebianPostgres {
  /** The substitute for `/etc/postgresql`. */
  readonly root: string;
  /** Version and cluster name, as the Debian tools expect them. */
  readonly name: string;
  /** Uses `pg_ctlcluster` if it is installed for these binaries. */
  start(): Promise<void>;
  /** The criterion of the purge script and of `pg_lsclusters`. */
  isRegistered(): boolean;
}

/** @param ownedByRoot the configuration is owned by root, as configuration management tools leave it. */
export async function createDebianServer(
  cluster: TestCluster,
  id: string,
  settings: Readonly<Record<string, string>>,
  ownedByRoot = false,
): Promise<DebianPostgres> {
  const { major, binDir } = await clusterBinaries();
  const nodeDir = cluster.node(id).dataDir;
  const dataDir = unmanagedDataDir(cluster, id);
  await createUnmanaged(cluster, id);
  const root = join(cluster.home.dir, "etc");
  const configDir = join(root, String(major), "main");
  await mkdir(configDir, { recursive: true });
  const lines = {
    data_directory: `'${dataDir}'`,
    hba_file: `'${configDir}/pg_hba.conf'`,
    ident_file: `'${configDir}/pg_ident.conf'`,
    port: String(cluster.node(id).pgPort),
    unix_socket_directories: `'${nodeDir}'`,
    shared_buffers: "16MB",
    dynamic_shared_memory_type: "mmap",
    ...settings,
  };
  const files = {
    "postgresql.conf": Object.entries(lines).map(([name, value]) => `${name} = ${value}`),
    "pg_hba.conf": ["local all all trust", `host all all ${HOST}/32 trust`],
    "pg_ident.conf": [],
    "start.conf": ["# as docs/installation/converting.md says", "disabled"],
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(configDir, name), `${text.join("\n")}\n`);
  const configPaths = [root, dirname(configDir), configDir, ...Object.keys(files).map((name) => join(configDir, name))];
  for (const path of ownedByRoot ? [] : configPaths) await chownToUser(testUser, path);
  for (const name of ["postgresql.conf", "pg_hba.conf", "pg_ident.conf"])
    await rm(join(dataDir, name), { force: true });
  // Without this link, the log would go to /var/log.
  await symlink(join(nodeDir, "debian.log"), join(configDir, "log"));
  const name = `${major} main`;
  const hasTool = existsSync(PG_CTLCLUSTER) && binDir.startsWith("/usr/lib/postgresql/");
  const start = async () => {
    const enabled = /^auto$/m.test(await readFile(join(configDir, "start.conf"), "utf8"));
    if (!hasTool || !enabled) return startUnmanaged(cluster, id, [`config_file=${configDir}/postgresql.conf`]);
    await run(PG_CTLCLUSTER, ["--skip-systemctl-redirect", String(major), "main", "start"], {
      env: { ...process.env, PG_CLUSTER_CONF_ROOT: root },
    });
  };
  return { root, name, start, isRegistered: () => existsSync(join(configDir, "postgresql.conf")) };
}

/** The tests own the files, so they need no sudo. */
export async function runSudoHint(hint: string): Promise<void> {
  const command = /sudo (mv [^`\n]+)/.exec(hint)?.[1];
  if (command === undefined) throw new Error(`the hint names no mv command: ${hint}`);
  await run("sh", ["-c", command]);
}
