/**
 * An ext4 file system on a loop device that can simulate a power failure: unsynced data is lost. A disk's volatile
 * cache and torn sectors are not modelled, because everything that the kernel has passed to the loop device is kept.
 */
import { execFileSync } from "node:child_process";
import { closeSync, existsSync, fstatSync, mkdirSync, openSync, readFileSync, statSync } from "node:fs";
import { mkdtemp, realpath, rename, rm, rmdir, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { waitFor } from "./waiting.js";

/** The image is sparse. */
const IMAGE_BYTES = 4 * 2 ** 30;
const UNMOUNT_MS = 20_000;
/** FS_IOC_SHUTDOWN with the flag NOLOGFLUSH, on standard input. Node.js has no ioctl. */
const SHUT_DOWN = 'my $flags = pack("I", 2); ioctl(STDIN, 0x8004587D, $flags) or die "FS_IOC_SHUTDOWN: $!\\n"';

function run(command: string, args: readonly string[], stdin: number | "ignore" = "ignore"): string {
  return execFileSync(command, args, { encoding: "utf8", stdio: [stdin, "pipe", "pipe"] }).trim();
}

export class LoopDisk {
  private constructor(
    readonly path: string,
    private readonly image: string,
  ) {}

  /** Mounts an empty file system at `path`, which must contain no symbolic link. The image is `path` + ".img". */
  static async create(path: string): Promise<LoopDisk> {
    const disk = new LoopDisk(path, `${path}.img`);
    mkdirSync(path);
    await writeFile(disk.image, "", { flag: "wx" });
    await truncate(disk.image, IMAGE_BYTES);
    run("mkfs.ext4", ["-q", "-E", "lazy_itable_init=0,lazy_journal_init=0", disk.image]);
    disk.mount();
    try {
      await rmdir(join(path, "lost+found"));
      run("sync", ["--file-system", path]);
      return disk;
    } catch (error) {
      await disk.unmount();
      throw error;
    }
  }

  /** Drops unsynced data and remounts the file system. The processes that used it must have been killed. */
  async cutPower(): Promise<void> {
    this.shutDown();
    await this.unmount();
    // A mount namespace that was created meanwhile, by another test or a container, keeps the file system alive.
    // Mounting the same image would return that file system, which is shut down.
    if (run("losetup", ["--associated", this.image]) !== "") {
      run("cp", ["--sparse=always", this.image, `${this.image}.copy`]);
      await rename(`${this.image}.copy`, this.image);
    }
    this.mount();
  }

  /** Also frees the loop device. */
  async unmount(): Promise<void> {
    // A killed process closes its files a moment after it has left the process table.
    await waitFor(`${this.path} to be unmounted`, UNMOUNT_MS, () => {
      try {
        run("umount", [this.path]);
        return true;
      } catch (error) {
        if (String(error).includes("busy")) return false;
        throw error;
      }
    });
  }

  private mount(): void {
    run("mount", ["-t", "ext4", "-o", "loop,discard", this.image, this.path]);
  }

  /** The ioctl shuts down whichever file system the descriptor belongs to, so first verify that it is this image. */
  private shutDown(): void {
    const descriptor = openSync(this.path, "r");
    try {
      const device = run("findmnt", ["--noheadings", "--output", "SOURCE", "--mountpoint", this.path]);
      const isThisImage =
        /^\/dev\/loop\d+$/.test(device) &&
        readFileSync(`/sys/block/${basename(device)}/loop/backing_file`, "utf8").trim() === this.image &&
        fstatSync(descriptor).dev === statSync(device).rdev;
      if (!isThisImage) throw new Error(`refusing to shut down ${this.path}: it is on ${device}, not on ${this.image}`);
      run("perl", ["-e", SHUT_DOWN], descriptor);
    } finally {
      closeSync(descriptor);
    }
  }
}

/** The contents of a synced and an unsynced file after a power failure. Null means that the file no longer exists. */
export async function controlFilesAfterCut(
  disk: LoopDisk,
): Promise<{ synced: string | null; unsynced: string | null }> {
  const [synced, unsynced] = [join(disk.path, "synced"), join(disk.path, "unsynced")];
  await writeFile(synced, "synced", { flush: true });
  run("sync", [disk.path]);
  await writeFile(unsynced, "unsynced");
  await disk.cutPower();
  const readIfExists = (path: string) => (existsSync(path) ? readFileSync(path, "utf8") : null);
  return { synced: readIfExists(synced), unsynced: readIfExists(unsynced) };
}

export async function withTemporaryDisk<T>(use: (disk: LoopDisk) => Promise<T>): Promise<T> {
  const directory = await realpath(await mkdtemp(join(tmpdir(), "quorate-disk-")));
  try {
    const disk = await LoopDisk.create(join(directory, "disk"));
    return await use(disk).finally(() => disk.unmount());
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}

/** The reason why this machine cannot simulate a power failure, or null if it can. */
export async function powerCutUnsupportedReason(): Promise<string | null> {
  if (process.geteuid?.() !== 0) return "mounting a loop device requires root";
  return withTemporaryDisk((disk) => disk.cutPower()).then(
    () => null,
    (error: unknown) => String(error).replaceAll(/\s+/g, " "),
  );
}
