import { execFileSync } from "node:child_process";
import { mkdirSync, statfsSync } from "node:fs";

const MB = 2 ** 20;

/** Whether this user can mount file systems. */
export function canMountDisks(): boolean {
  return process.geteuid?.() === 0;
}

/** A tmpfs mounted on one directory. A test can resize it while it is in use. */
export class SmallDisk {
  constructor(
    private readonly path: string,
    private readonly mb: number,
  ) {
    mkdirSync(path, { recursive: true });
    execFileSync("mount", ["-t", "tmpfs", "-o", `size=${mb}m,mode=755`, "tmpfs", path]);
  }

  get freeMb(): number {
    const { bavail, bsize } = statfsSync(this.path);
    return (bavail * bsize) / MB;
  }

  /** Leaves only this much free space, as if another application had filled the disk. */
  shrink(leftMb: number): void {
    const { blocks, bfree, bsize } = statfsSync(this.path);
    this.#resize((blocks - bfree) * bsize + leftMb * MB);
  }

  /** Leaves only this many free inodes. */
  limitInodes(left: number): void {
    for (let attempt = 1; ; attempt++) {
      const { files, ffree } = statfsSync(this.path);
      try {
        execFileSync("mount", ["-o", `remount,nr_inodes=${files - ffree + left}`, this.path]);
        return;
      } catch (error) {
        // The kernel refuses if a file has been created meanwhile.
        if (attempt === 5) throw error;
      }
    }
  }

  /** Restores the original size. */
  grow(): void {
    this.#resize(this.mb * MB);
  }

  /** The node's processes must have exited. The unmount is lazy, so files that the test has open stay usable. */
  unmount(): void {
    execFileSync("umount", ["-l", this.path]);
  }

  #resize(bytes: number): void {
    execFileSync("mount", ["-o", `remount,size=${bytes}`, this.path]);
  }
}
