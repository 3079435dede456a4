import { readFile } from "node:fs/promises";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import type { Refused } from "./find_rejected.js";
import type { Part } from "./parts.js";

/** The result of the last validation. */
export interface StoredValidation {
  /** Digest of all inputs. */
  readonly digest: string;
  readonly accepted: readonly Part[];
  readonly refused: readonly Refused[];
  /** The parts of the last successful start, or null if there has been none. */
  readonly worked: readonly Part[] | null;
  /** With these inputs the sidecar could not log in, which no test start would show. Older sidecars ignore this. */
  readonly lockedOut?: true | undefined;
}

const FORMAT = 1;

/**
 * Persists the result across restarts. If the file is missing or corrupt, validation is repeated and the last working
 * values are lost.
 */
export class AcceptedFile {
  private known: StoredValidation | null | undefined;

  constructor(
    private readonly path: string,
    private readonly user: OsUser,
  ) {}

  async read(): Promise<StoredValidation | null> {
    this.known ??= await this.readNow();
    return this.known;
  }

  async write(stored: StoredValidation): Promise<void> {
    if (JSON.stringify(stored) === JSON.stringify(this.known)) return;
    const content = `${JSON.stringify({ format: FORMAT, ...stored }, null, 1)}\n`;
    await writeFileDurably({ path: this.path, content, user: this.user, sync: "file" });
    this.known = stored;
  }

  private async readNow(): Promise<StoredValidation | null> {
    try {
      const value = JSON.parse(await readFile(this.path, "utf8")) as
        | (StoredValidation & { readonly format: number })
        | null;
      if (value?.format !== FORMAT || !Array.isArray(value.accepted) || !Array.isArray(value.refused)) return null;
      const { digest, accepted, refused, worked, lockedOut } = value;
      return { digest, accepted, refused, worked, lockedOut };
    } catch (error) {
      if (error instanceof SyntaxError || hasCode(error, "ENOENT")) return null;
      throw error;
    }
  }
}
