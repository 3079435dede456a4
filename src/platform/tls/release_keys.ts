/**
 * The key that decrypts a holder's current certificate, which is all that a renewal stores. It is useless without the
 * holder's key file, and a wrong one decrypts nothing, so the files need not be trusted.
 */
import { constants } from "node:fs";
import { open } from "node:fs/promises";
import { OWN_USER, writeFileDurably } from "../durable_files.js";
import { errorMessage } from "../errors.js";

/** Of 32 bytes in base64. */
const KEY_LENGTH = 44;

export class ReleaseKeys {
  #received: string | null = null;
  #inUse: string | null = null;
  #stored: string | null = null;

  /** @param paths the files that each have a copy, in the order in which they are read. */
  constructor(private readonly paths: readonly string[]) {}

  /** Reads a file only when its key is needed, because it may be on a disk that hangs. */
  async *candidates(): AsyncGenerator<string> {
    for (const key of [this.#received, this.#inUse]) if (key !== null) yield key;
    for (const path of this.paths) {
      const key = await readKey(path);
      if (key !== null) yield key;
    }
  }

  receive(key: string): void {
    this.#received = key;
  }

  /** Called when the certificate of this key has passed validation. */
  use(key: string): void {
    this.#inUse = key;
  }

  /** Writes the key in use to every file that lacks it. @throws if no file has it afterwards. */
  async store(): Promise<void> {
    const key = this.#inUse;
    if (key === null || key === this.#stored) return;
    const results = await Promise.allSettled(
      this.paths.map(async (path) => {
        if ((await readKey(path)) !== key) await writeFileDurably({ path, content: `${key}\n`, user: OWN_USER });
      }),
    );
    const errors = results.flatMap((result) => (result.status === "rejected" ? [errorMessage(result.reason)] : []));
    if (errors.length === results.length) throw new Error(errors.join("; "));
    this.#stored = key;
  }
}

/**
 * Returns null if the file is unreadable, which has the same remedy as a missing one. Root may call this in a directory
 * of another user: it opens no link, waits for no FIFO, and never reports the content.
 */
async function readKey(path: string): Promise<string | null> {
  try {
    await using file = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    const { buffer, bytesRead } = await file.read(Buffer.alloc(KEY_LENGTH), 0, KEY_LENGTH, 0);
    return bytesRead === KEY_LENGTH ? buffer.toString() : null;
  } catch {
    return null;
  }
}
