import { open, stat } from "node:fs/promises";
import { InvalidEncoding } from "../user_text.js";

/** About five times the size of a bundle of all public CAs. */
const BYTES_MAX = 1_000_000;

export interface TlsFile {
  readonly text: string;
  readonly uid: number;
  /** The nine permission bits. */
  readonly mode: number;
}

/** A source of certificate and key files. */
export interface TlsFiles {
  /** Rejects with ENOENT if the file does not exist. */
  read(path: string): Promise<TlsFile>;
}

/** Refuses UTF-16, because PostgreSQL and libpq read the same files. PEM is ASCII, so no other encoding changes it. */
export function requirePemEncoding(text: string): string {
  if (text.includes("-\0-\0-\0-\0-\0")) throw new InvalidEncoding(1);
  return text;
}

export const DISK_TLS_FILES: TlsFiles = {
  async read(path) {
    const bytes = await readAtMost(path, BYTES_MAX);
    if (bytes === null) throw new Error("file is too large to be a certificate or key");
    const text = requirePemEncoding(bytes.toString("utf8"));
    const { uid, mode } = await stat(path);
    return { text, uid, mode: mode & 0o777 };
  },
};

const CHUNK_BYTES = 65_536;

/**
 * Reads a file, pipe or device to its end, which a device such as /dev/zero never reaches.
 * @returns null if there are more than `bytesMax` bytes.
 */
export async function readAtMost(path: string, bytesMax: number): Promise<Buffer | null> {
  const file = await open(path);
  try {
    const parts: Buffer[] = [];
    for (let bytes = 0; bytes <= bytesMax;) {
      const { bytesRead, buffer } = await file.read(Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES, null);
      if (bytesRead === 0) return Buffer.concat(parts);
      parts.push(buffer.subarray(0, bytesRead));
      bytes += bytesRead;
    }
    return null;
  } finally {
    await file.close();
  }
}
