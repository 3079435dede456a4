/** Tests whether a primary's `archive_command` accepts a file that it has already archived, as it must after the adoption. */

import { join } from "node:path";
import type { AdoptionBlocker } from "../../../core/messages/unmanaged.js";
import { exists } from "../../../platform/exists.js";
import { withTimeout } from "../../../platform/polling.js";
import { runArchiveCommand } from "../../../postgres/monitoring/archive_command.js";
import { isPredictable, repeatableHint } from "../../../postgres/repeatable_archive.js";
import { archiveCommandOf } from "../../../postgres/server/archiving.js";
import type { AdoptionOptions } from "./session.js";
import type { AdoptionFactsRow } from "./sql.js";

/** A slower run continues, because ending it could truncate the archived file. The next request gets its result. */
const WAIT_MS = 3_000;

const UNFINISHED: AdoptionBlocker = {
  code: "archive_command_untested",
  reason: "a test of archive_command with a file that is already archived has not ended",
  nextStep: "try again",
};

export class ArchiveProbe {
  /** Kept once it has succeeded. */
  private run: Promise<AdoptionBlocker | null> | null = null;

  constructor(private readonly start: AdoptionOptions["start"]) {}

  /** Only the server's own command is run, so nothing new is written to any archive. */
  async check({ archives: command, last_archived: file, in_recovery }: AdoptionFactsRow): Promise<AdoptionBlocker[]> {
    const { dataDir, user, userSettings } = this.start;
    if (in_recovery || file === null || command !== archiveCommandOf(userSettings) || isPredictable(command)) return [];
    const path = join(dataDir, "pg_wal", file);
    if (this.run === null && !(await exists(path))) return [];
    this.run ??= runArchiveCommand({ command, dataDir, user, path }).then((failure) =>
      failure === null
        ? null
        : {
            code: "archive_command_refuses",
            reason:
              `archive_command failed for ${file}, which is already archived (${failure}), so archiving would stop ` +
              "when a new leader archives past WAL again",
            nextStep: repeatableHint(),
          },
    );
    const blocker = await withTimeout(this.run, WAIT_MS, () => UNFINISHED);
    if (blocker === null) return [];
    if (blocker !== UNFINISHED) this.run = null;
    return [blocker];
  }
}
