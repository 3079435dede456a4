import { readFile } from "node:fs/promises";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import type { OsUser } from "../../platform/os_user.js";
import type { Refused } from "./find_refused.js";
import type { Part } from "./parts.js";

/** The outcome of the last trial. */
export interface Stored {
  /** Of all on which the outcome depends. */
  readonly digest: string;
  readonly accepted: readonly Part[];
  readonly refused: readonly Refused[];
  /** With which Postgres last started; null: it has not started yet. */
  readonly worked: readonly Part[] | null;
}

const FORMAT = 1;

/** Keeps the outcome over restarts. A missing or broken file costs a new trial, and the last values that worked. */
export class AcceptedFile {
  private known: Stored | null | undefined;

  constructor(
    private readonly path: string,
    private readonly user: OsUser,
  ) {}

  async read(): Promise<Stored | null> {
    this.known ??= await this.readNow();
    return this.known;
  }

  async write(stored: Stored): Promise<void> {
    if (JSON.stringify(stored) === JSON.stringify(this.known)) return;
    const content = `${JSON.stringify({ format: FORMAT, ...stored }, null, 1)}\n`;
    await writeFileDurably({ path: this.path, content, user: this.user, sync: "file" });
    this.known = stored;
  }

  private async readNow(): Promise<Stored | null> {
    try {
      const value = JSON.parse(await readFile(this.path, "utf8")) as (Stored & { readonly format: number }) | null;
      if (value?.format !== FORMAT || !Array.isArray(value.accepted) || !Array.isArray(value.refused)) return null;
      const { digest, accepted, refused, worked } = value;
      return { digest, accepted, refused, worked };
    } catch (error) {
      if (error instanceof SyntaxError || hasCode(error, "ENOENT")) return null;
      throw error;
    }
  }
}
