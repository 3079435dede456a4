/**
 * Builds a tar archive in memory and writes it:
 * https://pubs.opengroup.org/onlinepubs/9799919799/utilities/pax.html ("ustar").
 */

import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { CommandFailed, EXIT } from "../errors.js";

export interface ArchiveFile {
  /** ASCII, at most 100 characters. */
  readonly path: string;
  readonly text: string;
}

const BLOCK = 512;
const PATH_MAX = 100;
const PREFIX_MAX = 155;

/** @param directory the top-level directory that contains all files: ASCII, at most 155 characters. */
export function buildTar(directory: string, files: readonly ArchiveFile[], atMs: number): Buffer {
  const parts = files.flatMap(({ path, text }) => {
    const body = Buffer.from(text);
    return [tarHeader(directory, path, body.length, atMs), body, Buffer.alloc(-body.length & (BLOCK - 1))];
  });
  // Two zero blocks mark the end of the archive.
  return Buffer.concat([...parts, Buffer.alloc(2 * BLOCK)]);
}

function tarHeader(directory: string, path: string, bytes: number, atMs: number): Buffer {
  if (path.length > PATH_MAX || directory.length > PREFIX_MAX)
    throw new Error(`path ${directory}/${path} is too long for a tar archive`);
  const header = Buffer.alloc(BLOCK);
  const octal = (value: number, digits: number) => `${Math.floor(value).toString(8).padStart(digits, "0")}\0`;
  header.write(path, 0);
  header.write(octal(0o644, 7), 100);
  header.write(octal(0, 7), 108);
  header.write(octal(0, 7), 116);
  header.write(octal(bytes, 11), 124);
  header.write(octal(atMs / 1000, 11), 136);
  // The checksum is computed with its own field set to spaces.
  header.write("        ", 148);
  header.write("0", 156);
  header.write("ustar\x0000", 257);
  header.write(directory, 345);
  const checksum = header.reduce((all, byte) => all + byte, 0);
  header.write(`${checksum.toString(8).padStart(6, "0")}\0 `, 148);
  return header;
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
      `could not write the support bundle: ${reason}. Hint: specify another file with --output FILE.`,
    );
  }
}
