import { open, stat } from "node:fs/promises";

/** The certificates of all public authorities take a fifth of it. */
const BYTES_MAX = 1_000_000;

export interface TlsFile {
  readonly text: string;
  readonly uid: number;
  /** The last nine bits: who may read it. */
  readonly mode: number;
}

/** Where certificates and keys come from. */
export interface TlsFiles {
  /** Rejects with the code ENOENT if there is no such file. */
  read(path: string): Promise<TlsFile>;
}

export const DISK: TlsFiles = {
  async read(path) {
    const bytes = await readAtMost(path, BYTES_MAX);
    if (bytes === null) throw new Error("it is too large for a certificate or a key");
    const text = bytes.toString("utf8");
    const { uid, mode } = await stat(path);
    return { text, uid, mode: mode & 0o777 };
  },
};

const CHUNK_BYTES = 65_536;

/**
 * Reads a file, a pipe or a device from its beginning to its end. A device such as /dev/zero has none.
 * @returns null if there is more than this.
 */
export async function readAtMost(path: string, bytesMax: number): Promise<Buffer | null> {
  const file = await open(path);
  try {
    const parts: Buffer[] = [];
    for (let bytes = 0; bytes <= bytesMax; ) {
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
