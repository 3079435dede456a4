import * as z from "zod";
import { readJsonFile, writeJsonFile } from "../../platform/json_file.js";
import type { OsUser } from "../../platform/process/os_user.js";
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
  /** With these inputs the sidecar could not log in, which no test start would show. */
  readonly lockedOut?: true | undefined;
}

const FORMAT = 1;
/** Parts are compared as JSON text, so they must keep all their keys, in order. */
const PARTS = z.array(z.custom<Part>());
/** The file stores `serverError` under the key `said`. */
const REFUSED = z
  .object({ parts: PARTS, said: z.string() })
  .transform(({ parts, said }): Refused => ({ parts, serverError: said }));
const FILE = z
  .object({
    format: z.literal(FORMAT),
    digest: z.string(),
    accepted: PARTS,
    refused: z.array(REFUSED),
    worked: PARTS.nullable(),
    lockedOut: z.literal(true).optional(),
  })
  .transform(({ format: _, ...stored }) => stored);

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
    this.known ??= (await readJsonFile(this.path, FILE)).value;
    return this.known;
  }

  async write(stored: StoredValidation): Promise<void> {
    if (JSON.stringify(stored) === JSON.stringify(this.known)) return;
    const refused = stored.refused.map(({ parts, serverError }) => ({ parts, said: serverError }));
    await writeJsonFile(
      this.path,
      { format: FORMAT, ...stored, refused },
      { user: this.user, sync: "file", indent: 1, checksum: true },
    );
    this.known = stored;
  }
}
