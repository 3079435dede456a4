import {
  appendFile,
  lchown,
  lstat,
  mkdir,
  readFile,
  rename,
  rm,
  stat,
  symlink,
  utimes,
  writeFile,
} from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { TestCluster } from "../harness/cluster.js";
import { quorate } from "../harness/command.js";
import { dedicatedCluster } from "../harness/scenarios.js";

const SECRET = "work_mem = 'root_secret'\n";
/** Most file systems update atime on the first read after a modification, so atime is set before mtime. */
const ATIME_S = 1;
const MTIME_S = 2;

/** Creates files that only root may read, and detects reads of them if the file system updates atime. */
class RootOnlyFiles {
  readonly #paths: string[] = [];

  private constructor(
    readonly dir: string,
    readonly tracksAtime: boolean,
  ) {}

  static async create(cluster: TestCluster): Promise<RootOnlyFiles> {
    const dir = join(cluster.home.dir, "of-root");
    await mkdir(dir, { mode: 0o700 });
    const probe = new RootOnlyFiles(dir, true);
    const path = await probe.file("tried");
    await readFile(path, "utf8");
    const tracksAtime = (await probe.touched()).length > 0;
    return new RootOnlyFiles(dir, tracksAtime);
  }

  async file(name: string): Promise<string> {
    const path = join(this.dir, name);
    await writeFile(path, SECRET, { mode: 0o600 });
    await utimes(path, ATIME_S, MTIME_S);
    this.#paths.push(path);
    return path;
  }

  /** Returns the files that were read, modified or given to another owner. */
  async touched(): Promise<readonly string[]> {
    const touchedPaths = await Promise.all(
      this.#paths.map(async (path) => {
        const { uid, mtimeMs, atimeMs } = await stat(path);
        const isRead = this.tracksAtime && atimeMs !== ATIME_S * 1000;
        return uid !== 0 || mtimeMs !== MTIME_S * 1000 || isRead ? [path] : [];
      }),
    );
    return touchedPaths.flat();
  }
}

/**
 * Paths that the PostgreSQL user replaces with symlinks to root's files. The second group makes most commands fail
 * early.
 */
const LINKED_PATHS = [
  [
    ...["postgresql.conf", "postgresql.auto.conf", "pg_hba.conf", "postmaster.opts"].map((name) => `pgdata/${name}`),
    ...["credentials.json", "postgres/accepted.json"].map((name) => `state/${name}`),
  ],
  ["pgdata/PG_VERSION", "pgdata/global/pg_control", "state/quorate.state", "state/quorate.lock"],
];

test("commands run as root do not read, modify or chown files that the PostgreSQL user links to", async (context) => {
  context.skip(process.geteuid?.() !== 0, "requires root");
  const cluster = await dedicatedCluster(context);
  cluster.startAll();
  const { leader } = await cluster.untilHealthy();
  const [id = "", other = ""] = cluster.others(leader);
  const { dataDir } = cluster.node(id);
  const { uid, gid } = await lstat(join(dataDir, "pgdata"));
  const files = await RootOnlyFiles.create(cluster);
  const link = async (to: string, at: string) => {
    await symlink(to, at);
    await lchown(at, uid, gid);
  };
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await quorate([...args, "-c", cluster.home.config], 120_000);
    expect(stdout + stderr).not.toContain("root_secret");
    return { code, output: stdout + stderr };
  };
  const runAllCommands = async () => {
    await run("config", "check", "--node", id);
    await run("reload", "--node", id);
    await run("password", "--node", id);
    await run("psql", "--node", id, "--", "-c", "select 1");
    await quorate(["adopt", "--plan", join(dataDir, "pgdata")]);
  };
  const withLinks = async (names: readonly string[], commands: () => Promise<unknown>) => {
    const linkPaths = names.map((name) => join(dataDir, name));
    for (const linkPath of linkPaths) {
      await rename(linkPath, `${linkPath}.kept`).catch(() => undefined);
      await link(await files.file(linkPath.replaceAll("/", "_")), linkPath);
    }
    await commands();
    expect(await files.touched()).toEqual([]);
    for (const linkPath of linkPaths) {
      await rm(linkPath);
      await rename(`${linkPath}.kept`, linkPath).catch(() => undefined);
    }
  };
  // While the sidecar runs, `reload` also checks whether the next sidecar could reattach to PostgreSQL.
  await withLinks(["state/postgres/postmaster.json"], () => run("reload", "--node", id));
  expect(await cluster.stopSidecar(id, "SIGINT")).toBe("exit code 130");
  for (const names of LINKED_PATHS) await withLinks(names, runAllCommands);

  for (const name of ["pgdata.clone", "pgdata.old", "pgdata/base/elsewhere", "state/elsewhere"])
    await link(files.dir, join(dataDir, name));
  expect(await run("reinit", id, "--yes")).toMatchObject({ code: 0 });
  expect(await files.touched()).toEqual([]);

  // Pause failover and stop the remaining nodes, so that `leave` is allowed.
  expect(await run("pause")).toMatchObject({ code: 0 });
  for (const node of [other, leader]) await cluster.stopSidecar(node, "SIGINT");
  const hba = await files.file("hba");
  const conf = join(cluster.node(other).dataDir, "pgdata", "postgresql.conf");
  const before = await readFile(conf, "utf8");
  await appendFile(conf, `hba_file = '${hba}'\n`);
  const leave = () => run("uninstall", other, "--standby", "host=127.0.0.1", "--yes");
  expect(await leave()).toMatchObject({ code: 1, output: expect.stringContaining("EACCES") });
  expect(await files.touched()).toEqual([]);
  await writeFile(conf, before);
  expect(await leave()).toMatchObject({ code: 0 });
});
