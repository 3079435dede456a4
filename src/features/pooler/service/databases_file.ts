/** The file of `--databases`: the administrator's database lines, to which the agent adds the leader's address. */

import { readFileSync } from "node:fs";
import { errorParts } from "../../../platform/errors.js";
import { decodeUserText } from "../../../platform/user_text.js";
import { type DatabaseLine, parseLines } from "./database_lines.js";
import { errorFinding, type Finding } from "./finding.js";
import { MARKER } from "./hosts_file.js";

const COMMENT = /^\s*[;#].*/s;

export class DatabasesFile {
  /** The last valid content; null: there has been none. The array is replaced only when the file changes. */
  lines: readonly DatabaseLine[] | null = null;
  problem: Finding | null = null;
  private applied: string | null = null;
  private lastRead: string | null = null;

  constructor(private readonly path: string) {
    this.poll();
    this.poll();
  }

  /**
   * A change is applied only when two polls agree, because PgBouncer disconnects the clients of a database that is
   * missing from a half-written file.
   */
  poll(): void {
    try {
      const before = this.lastRead;
      this.lastRead = null;
      this.lastRead = decodeUserText(readFileSync(this.path), { ignored: COMMENT });
      if (this.lastRead !== before) return;
      if (this.lastRead !== this.applied) this.lines = validated(parseLines(this.lastRead));
      this.applied = this.lastRead;
      this.problem = null;
    } catch (error) {
      const { reason, hint = "correct the file" } = errorParts(error);
      this.problem = errorFinding(
        "databases_file_invalid",
        `could not read ${this.path}: ${reason}. The previous database lines stay in effect`,
        `${hint}; the agent reloads it automatically`,
      );
    }
  }
}

function validated(lines: readonly DatabaseLine[]): readonly DatabaseLine[] {
  const reserved = lines.find(({ name }) => name === MARKER || name === "pgbouncer");
  if (reserved !== undefined) throw new Error(`the database name "${reserved.name}" is reserved`);
  return lines;
}
