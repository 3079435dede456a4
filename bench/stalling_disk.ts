import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdir, rmdir, truncate, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";

const run = promisify(execFile);

/** Both files are sparse. The outer one has room for the inner one and its own journal. */
const OUTER_BYTES = 12 * 2 ** 30;
const INNER_BYTES = 10 * 2 ** 30;
const ENDING_MS = 20_000;

/**
 * Filesystems whose storage can stop for a while. Each lies in a file of another filesystem, which is frozen: so the processes on
 * it go on until they wait for the disk, as with a SAN that does not answer. It takes root, and loop devices.
 */
export class StallingDisks {
  readonly #files: string;
  /** In the order in which they were mounted. */
  readonly #mounted: string[] = [];
  readonly #below = new Map<string, string>();
  readonly #resumes: (() => Promise<unknown>)[] = [];

  /** @param files an existing directory for the files. */
  constructor(files: string) {
    this.#files = files;
  }

  async mount(path: string): Promise<void> {
    const name = `disk${this.#below.size + 1}`;
    const below = join(this.#files, name);
    await this.#mountFile(join(this.#files, `${name}.img`), OUTER_BYTES, below);
    await this.#mountFile(join(below, "inner.img"), INNER_BYTES, path);
    // A data directory has to be empty.
    await rmdir(join(path, "lost+found"));
    this.#below.set(path, below);
  }

  /** A file system of its own that never stops: `syncfs` on it writes no other node's data. */
  async mountSeparate(path: string): Promise<void> {
    await this.#mountFile(join(this.#files, `${basename(path)}.img`), INNER_BYTES, path);
    const { stdout: device } = await run("findmnt", ["--noheadings", "--output", "SOURCE", path]);
    // Without it every page would be cached twice.
    await run("losetup", ["--direct-io=on", device.trim()]);
    await rmdir(join(path, "lost+found"));
  }

  /** Resolves when the storage answers again. It does so too if this process dies meanwhile. */
  async stall(paths: readonly string[], seconds: number): Promise<void> {
    const below = paths.flatMap((path) => this.#below.get(path) ?? []);
    // A freeze writes first what the page cache holds, which would make the stop longer.
    for (const path of below) await run("sync", ["-f", path]);
    const all = (option: string) => below.map((path) => `fsfreeze ${option} '${path}'`).join("; ");
    const child = spawn("sh", ["-c", `${all("-f")}; sleep ${seconds}; ${all("-u")}`], {
      detached: true,
      stdio: "ignore",
    });
    await once(child, "exit");
  }

  /** Stops the storage until `resume` is called or this process exits. Resolves when it has stopped. */
  async hang(path: string): Promise<void> {
    const below = this.#below.get(path);
    if (below === undefined) throw new Error(`${path} is not a mount point of these disks`);
    const script = 'fsfreeze -f "$0" || exit; echo frozen; read line; fsfreeze -u "$0"';
    const child = spawn("sh", ["-c", script, below], { detached: true, stdio: ["pipe", "pipe", "inherit"] });
    const exited = once(child, "exit");
    this.#resumes.push(() => {
      child.stdin.destroy();
      return exited;
    });
    const frozen = await Promise.race([once(child.stdout, "data").then(() => true), exited.then(() => false)]);
    if (!frozen) throw new Error(`could not freeze ${below}`);
  }

  async resume(): Promise<void> {
    for (const resume of this.#resumes.splice(0)) await resume();
  }

  /** No process may use them any more, but the last ones may still be ending: after a kill, those below Postgres end last. */
  async unmount(): Promise<void> {
    const deadlineMs = Date.now() + ENDING_MS;
    for (const path of this.#mounted.splice(0).reverse()) {
      for (;;) {
        const failure = await run("umount", [path]).then(() => null, String);
        if (failure === null) break;
        if (!failure.includes("busy") || Date.now() > deadlineMs) throw new Error(failure);
        await setTimeout(100);
      }
    }
  }

  async #mountFile(file: string, bytes: number, path: string): Promise<void> {
    await writeFile(file, "");
    await truncate(file, bytes);
    await run("mkfs.ext4", ["-q", file]);
    await mkdir(path, { recursive: true });
    await run("mount", ["-o", "loop", file, path]);
    this.#mounted.push(path);
  }
}
