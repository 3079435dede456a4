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
import type { TestCluster } from "./cluster/cluster.js";
import { quorate } from "./cluster/command.js";
import { ownCluster } from "./cluster/scenarios.js";

const SECRET = "work_mem = 'root_secret'\n";
/** Most file systems update atime on the first read after a modification, so atime is set before mtime. */
const USED_AT_S = 1;
const CHANGED_AT_S = 2;

/** Creates files that only root may read, and detects reads of them if the file system updates atime. */
class FilesOfRoot {
  readonly #paths: string[] = [];

  private constructor(
    readonly folder: string,
    readonly notesReads: boolean,
  ) {}

  static async make(cluster: TestCluster): Promise<FilesOfRoot> {
    const folder = join(cluster.home.dir, "of-root");
    await mkdir(folder, { mode: 0o700 });
    const tried = new FilesOfRoot(folder, true);
    const path = await tried.file("tried");
    await readFile(path, "utf8");
    const notesReads = (await tried.touched()).length > 0;
    return new FilesOfRoot(folder, notesReads);
  }

  async file(name: string): Promise<string> {
    const path = join(this.folder, name);
    await writeFile(path, SECRET, { mode: 0o600 });
    await utimes(path, USED_AT_S, CHANGED_AT_S);
    this.#paths.push(path);
    return path;
  }

  /** Returns the files that were read, modified or given to another owner. */
  async touched(): Promise<readonly string[]> {
    const found = await Promise.all(
      this.#paths.map(async (path) => {
        const { uid, mtimeMs, atimeMs } = await stat(path);
        const isRead = this.notesReads && atimeMs !== USED_AT_S * 1000;
        return uid !== 0 || mtimeMs !== CHANGED_AT_S * 1000 || isRead ? [path] : [];
      }),
    );
    return found.flat();
  }
}

/**
 * Paths that the PostgreSQL user replaces with symlinks to root's files. The second group makes most commands fail
 * early.
 */
const PLACES = [
  [
    ...["postgresql.conf", "postgresql.auto.conf", "pg_hba.conf", "postmaster.opts"].map((name) => `pgdata/${name}`),
    ...["credentials.json", "postgres/accepted.json"].map((name) => `state/${name}`),
  ],
  ["pgdata/PG_VERSION", "pgdata/global/pg_control", "state/quorate.state", "state/quorate.lock"],
];

test("commands run as root do not read, modify or chown files that the PostgreSQL user links to", async (context) => {
  context.skip(process.geteuid?.() !== 0, "requires root");
  const cluster = await ownCluster(context);
  cluster.startAll();
  const { leader } = await cluster.healed();
  const [id = "", other = ""] = cluster.others(leader);
  const { dataDir } = cluster.node(id);
  const { uid, gid } = await lstat(join(dataDir, "pgdata"));
  const files = await FilesOfRoot.make(cluster);
  const link = async (to: string, at: string) => {
    await symlink(to, at);
    await lchown(at, uid, gid);
  };
  const run = async (...args: string[]) => {
    const { code, stdout, stderr } = await quorate([...args, "-c", cluster.home.config], 120_000);
    expect(stdout + stderr).not.toContain("root_secret");
    return { code, said: stdout + stderr };
  };
  const eachCommand = async () => {
    await run("config", "check", "--node", id);
    await run("reload", "--node", id);
    await run("password", "--node", id);
    await run("psql", "--node", id, "--", "-c", "select 1");
    await quorate(["adopt", "--plan", join(dataDir, "pgdata")]);
  };
  const withLinks = async (names: readonly string[], commands: () => Promise<unknown>) => {
    const places = names.map((name) => join(dataDir, name));
    for (const place of places) {
      await rename(place, `${place}.kept`).catch(() => undefined);
      await link(await files.file(place.replaceAll("/", "_")), place);
    }
    await commands();
    expect(await files.touched()).toEqual([]);
    for (const place of places) {
      await rm(place);
      await rename(`${place}.kept`, place).catch(() => undefined);
    }
  };
  // While the sidecar runs, `reload` also checks whether the next sidecar could reattach to PostgreSQL.
  await withLinks(["state/postgres/postmaster.json"], () => run("reload", "--node", id));
  expect(await cluster.stopSidecar(id, "SIGINT")).toBe("exit code 130");
  for (const names of PLACES) await withLinks(names, eachCommand);

  for (const name of ["pgdata.clone", "pgdata.old", "pgdata/base/elsewhere", "state/elsewhere"])
    await link(files.folder, join(dataDir, name));
  expect(await run("reinit", id, "--yes")).toMatchObject({ code: 0 });
  expect(await files.touched()).toEqual([]);

  // Pause failover and stop the remaining nodes, so that `leave` is allowed.
  expect(await run("pause")).toMatchObject({ code: 0 });
  for (const each of [other, leader]) await cluster.stopSidecar(each, "SIGINT");
  const hba = await files.file("hba");
  const conf = join(cluster.node(other).dataDir, "pgdata", "postgresql.conf");
  const before = await readFile(conf, "utf8");
  await appendFile(conf, `hba_file = '${hba}'\n`);
  const leave = () => run("leave", other, "--standby", "host=127.0.0.1", "--yes");
  expect(await leave()).toMatchObject({ code: 1, said: expect.stringContaining("EACCES") });
  expect(await files.touched()).toEqual([]);
  await writeFile(conf, before);
  expect(await leave()).toMatchObject({ code: 0 });
});
