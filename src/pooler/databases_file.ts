/** The file of `--databases`: the administrator's database lines, to which the agent adds the leader's address. */

import { readFileSync } from "node:fs";
import { explain } from "../platform/errors.js";
import { type DatabaseLine, parseLines } from "./database_lines.js";
import { type Finding, wrong } from "./finding.js";
import { MARKER } from "./hosts_file.js";

export class DatabasesFile {
  /** The last valid content; null: there has been none. The array is replaced only when the file changes. */
  lines: readonly DatabaseLine[] | null = null;
  problem: Finding | null = null;
  private applied: string | null = null;
  private seen: string | null = null;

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
      const before = this.seen;
      this.seen = null;
      this.seen = readFileSync(this.path, "utf8");
      if (this.seen !== before) return;
      if (this.seen !== this.applied) this.lines = validated(parseLines(this.seen));
      this.applied = this.seen;
      this.problem = null;
    } catch (error) {
      this.problem = wrong(
        "databases_file_invalid",
        `could not read ${this.path}: ${explain(error)}. The previous database lines stay in effect`,
        "correct the file; the agent reloads it automatically",
      );
    }
  }
}

function validated(lines: readonly DatabaseLine[]): readonly DatabaseLine[] {
  const reserved = lines.find(({ name }) => name === MARKER || name === "pgbouncer");
  if (reserved !== undefined) throw new Error(`the database name "${reserved.name}" is reserved`);
  return lines;
}
