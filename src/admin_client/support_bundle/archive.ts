/** Builds a tar archive in memory and writes it. */

import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { packTar } from "modern-tar";
import { CommandFailed, EXIT } from "../errors.js";

export interface ArchiveFile {
  readonly path: string;
  readonly text: string;
}

/** @param directory the top-level directory that contains all files. */
export function buildTar(directory: string, files: readonly ArchiveFile[], atMs: number): Promise<Uint8Array> {
  return packTar(
    files.map(({ path, text }) => ({
      header: { name: `${directory}/${path}`, size: Buffer.byteLength(text), mode: 0o644, mtime: new Date(atMs) },
      body: text,
    })),
  );
}

/** The name of the archive and of its top-level directory. */
export function bundleName(cluster: string | null, atMs: number): string {
  const date = new Date(atMs).toISOString().slice(0, 19).replace("T", "-").replaceAll(":", "");
  return `quorate-report-${cluster ?? "unknown"}-${date}`;
}

/** Never follows a symbolic link or overwrites a file, because root may be writing to another user's directory. */
export async function writeArchive(path: string, bytes: Buffer): Promise<void> {
  const { O_CREAT, O_EXCL, O_WRONLY } = constants;
  try {
    const file = await open(path, O_CREAT | O_EXCL | O_WRONLY, 0o600);
    try {
      await file.writeFile(bytes);
      const { SUDO_UID, SUDO_GID } = process.env;
      // The user who ran `sudo` must be able to read and send the file.
      if (process.geteuid?.() === 0 && SUDO_UID !== undefined)
        await file.chown(Number(SUDO_UID), Number(SUDO_GID ?? 0));
    } finally {
      await file.close();
    }
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reason = code === "EEXIST" ? `${path} already exists` : message;
    throw new CommandFailed(
      EXIT.failed,
      code === "EEXIST" ? "file_exists" : "report_not_written",
      `could not write the support bundle: ${reason}`,
      { hint: "specify another file with --output FILE" },
    );
  }
}
