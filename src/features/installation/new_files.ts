/** Creates files without replacing any, and removes exactly those again if a later step fails. */
import { chmod, mkdir, rm, rmdir, stat, symlink } from "node:fs/promises";
import { dirname } from "node:path";
import type { AdminContext } from "../../admin_client/context.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import { syncDirectory, writeFileDurably } from "../../platform/durable_files.js";
import { errorMessage, errorParts } from "../../platform/errors.js";
import { exists } from "../../platform/exists.js";
import { findUntrustedComponent } from "../../platform/path_safety.js";

export class NewFiles {
  /** The created paths, oldest first. */
  readonly paths: string[] = [];
  private readonly undoSteps: (() => Promise<void>)[] = [];

  /**
   * Creates the directory and its parents, if missing.
   * @param undo `recursive` if other code fills the directory, so that its files are not recorded here.
   */
  async directory(path: string, mode: number, undo: "if_empty" | "recursive" = "if_empty"): Promise<void> {
    if (await exists(path)) return;
    await this.directory(dirname(path), mode);
    await mkdir(path, { mode });
    await this.record(path, () => (undo === "recursive" ? rm(path, { recursive: true }) : rmdir(path)));
    await chmod(path, mode);
  }

  /** The file appears complete or not at all. @throws if the path exists. */
  async file(path: string, text: string, mode: number, gid?: number): Promise<void> {
    const user = { drop: gid !== undefined, uid: -1, gid: gid ?? -1 };
    await writeFileDurably({ path, content: text, user, mode, ignoresUmask: true, mustBeNew: true, sync: "file" });
    await this.record(path, () => rm(path));
  }

  async symlink(path: string, target: string): Promise<void> {
    await symlink(target, path);
    await this.record(path, () => rm(path));
  }

  private async record(path: string, undo: () => Promise<void>): Promise<void> {
    this.paths.push(path);
    this.undoSteps.unshift(undo);
    await syncDirectory(dirname(path));
  }

  /** Runs `write`, and returns the paths that it created. If it fails, they are removed. */
  static async allOrNone(write: (files: NewFiles) => Promise<void>): Promise<readonly string[]> {
    const files = new NewFiles();
    try {
      await write(files);
      return files.paths;
    } catch (error) {
      const failure = error instanceof CommandFailed ? error : writeFailed(error);
      for (const undo of files.undoSteps)
        await undo().catch((cause: unknown) => {
          failure.message += `\ncould not remove an incomplete result: ${errorMessage(cause)}`;
        });
      throw failure;
    }
  }
}

export function writeFailed(error: unknown): CommandFailed {
  return new CommandFailed(EXIT.failed, "write_failed", `could not write the files: ${errorParts(error).reason}`, {
    hint: "check the permissions and the free disk space",
  });
}

/** Replaces a file atomically, with the same owner and mode. */
export async function replaceFile(path: string, text: string): Promise<void> {
  const { mode, uid, gid } = await stat(path);
  const user = { drop: true, uid, gid };
  await writeFileDurably({ path, content: text, user, mode: mode & 0o777, ignoresUmask: true });
}

/**
 * As root, rejects a path that another user could redirect or replace, and so choose what root reads or where it writes
 * a private key. The user who ran `sudo` is trusted.
 */
export function requireTrustedPath({ env }: Pick<AdminContext, "env">, path: string): void {
  if (process.geteuid?.() !== 0) return;
  const component = findUntrustedComponent(path, Number(env.SUDO_UID ?? 0));
  if (component === null) return;
  throw new CommandFailed(
    EXIT.refused,
    "untrusted_path",
    `refusing to use ${path} as root: another user can modify ${component}`,
    { hint: "use a directory that only you can write to" },
  );
}
