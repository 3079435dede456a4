/** Stores the term in which this node, as leader, had logical slots that no standby copies. */

import { join } from "node:path";
import * as z from "zod";
import { readIntactJsonFile, writeJsonFile } from "../../platform/json_file.js";
import { Mutex } from "../../platform/mutex.js";
import { hasData } from "../data_directory/data_dir.js";
import { termOfKeptUnlogged } from "../data_directory/kept_unlogged.js";
import type { LocalPostgresOptions } from "../local_options.js";

const FILE = z.object({ term: z.int().nullable() });

/** An election needs the term while PostgreSQL is stopped, also after a restart of the sidecar. */
export class SoleSlotsFile {
  private readonly path: string;
  private readonly access = new Mutex();
  /** Undefined if the contents of the file are unknown. */
  private stored: number | null | undefined;

  constructor(
    private readonly start: Pick<LocalPostgresOptions["start"], "stateDir" | "dataDir" | "user">,
    private readonly publish: (term: number | null) => void,
  ) {
    this.path = join(start.stateDir, "postgres", "sole_slots.json");
  }

  load(): Promise<void> {
    return this.access.run(async () => {
      this.stored = (await readIntactJsonFile(this.path, FILE))?.term ?? null;
      if (this.stored !== null) this.publish(this.stored);
    });
  }

  /**
   * Unlogged rows from a clean shutdown exist only on this node too. Follows `load`.
   * @param ledTerm this node's last term as leader. Several nodes may have copies of another's files.
   */
  async offerUnloggedRows(ledTerm: bigint): Promise<void> {
    const { dataDir } = this.start;
    if (ledTerm === 0n || !(await hasData(dataDir))) return;
    if ((await termOfKeptUnlogged(dataDir)) === ledTerm) this.publish(Number(ledTerm));
  }

  /** @param term null if the leader has no such slot. */
  record(term: number | null): Promise<void> {
    return this.access.run(async () => {
      if (term === this.stored) return;
      this.publish(term);
      this.stored = undefined;
      await writeJsonFile(this.path, { term }, { user: this.start.user, sync: "file" });
      this.stored = term;
    });
  }
}
