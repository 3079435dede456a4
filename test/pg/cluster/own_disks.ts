import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { chooseOsUser, giveTo } from "../../../src/platform/os_user.js";
import type { TestCluster } from "./cluster.js";

/**
 * Runs a sidecar in a mount namespace of its own. The process that the cluster knows passes on its signals and its end.
 */
const STARTER = `
import { spawn } from "node:child_process";
const mount = 'mount --bind "$1" "$2" && shift 2 && exec "$@"';
const [disk, path, program] = PLACES;
const args = ["-m", "sh", "-c", mount, "sh", disk, path, process.execPath, program, ...process.argv.slice(2)];
const child = spawn("unshare", args, { stdio: "inherit" });
for (const signal of ["SIGTERM", "SIGINT", "SIGHUP"]) process.on(signal, () => child.kill(signal));
child.on("exit", (code, signal) => (signal === null ? process.exit(code) : process.kill(process.pid, "SIGKILL")));
`;

/** The sidecar of this node, and all that it starts from now on, see this folder in the place of that path. */
export async function mountFor(cluster: TestCluster, id: string, folder: string, path: string): Promise<void> {
  const starter = join(cluster.home.dir, `${id}-disk.mjs`);
  await writeFile(starter, STARTER.replace("PLACES", JSON.stringify([folder, path, cluster.programOf(id)])));
  cluster.starters.set(id, starter);
}

/** Each node has a disk of its own below one path, as nodes on hosts of their own have. */
export class OwnDisks {
  private constructor(
    /** Where all nodes see their disk. */
    readonly path: string,
    private readonly home: string,
  ) {}

  /** Sidecars that start from now on have such a disk. */
  static async give(cluster: TestCluster): Promise<OwnDisks> {
    const { dir } = cluster.home;
    const user = await chooseOsUser({});
    const disks = new OwnDisks(join(dir, "disk"), join(dir, "disks"));
    await mkdir(disks.path);
    for (const id of cluster.ids) {
      const disk = disks.of(id);
      await mkdir(disk, { recursive: true });
      await giveTo(user, disk);
      await mountFor(cluster, id, disk, disks.path);
    }
    return disks;
  }

  /** Where this process sees the disk of a node. */
  of(id: string): string {
    return join(this.home, id);
  }
}
