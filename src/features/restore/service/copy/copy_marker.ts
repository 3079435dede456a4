/** `<pgdata>.restored.json` records a node's restored copy, and how far its preparation got before a crash. */

import { rm } from "node:fs/promises";
import { dirname, join } from "node:path";
import * as z from "zod";
import { Failure } from "../../../../core/failure.js";
import { parseLsn } from "../../../../core/wal/lsn.js";
import type { Position } from "../../../../core/wal/position.js";
import { exactTargetShape, planShape, reachedShape } from "../../../../json_output/restored_copy.js";
import { syncDirectory } from "../../../../platform/durable_files.js";
import { errorMessage, hasCode } from "../../../../platform/errors.js";
import { exists } from "../../../../platform/exists.js";
import { readIntactJsonFile, writeJsonFile } from "../../../../platform/json_file.js";
import type { OsUser } from "../../../../platform/process/os_user.js";
import { readControlData } from "../../../../postgres/data_directory/control_data.js";
import { swapMarkerPath } from "../../../../postgres/data_replacement/swap.js";
import { removeRestored } from "./restore_backup.js";

const MARKER = z.object({
  /** The end of the directory's name. It outlives the plan if a later one continues the replay. */
  suffix: z.string().regex(/^[0-9a-f]{12}$/),
  plan: planShape,
  /** Null until all files of the base backup are restored. */
  backup: z.string().nullable(),
  /** Null until replay begins. */
  stop: exactTargetShape.nullable(),
  /** The LSN of the last record before which no exclusive lock was held. */
  unlocked_before: z.string().optional(),
  /** The archive has no commit after the target time. */
  ends_with_archive: z.boolean().optional(),
  /** Null until the copy is complete and checked. */
  reached: reachedShape.nullable(),
  /** Set before the first file is removed. */
  removing: z.boolean(),
});
export type CopyMarker = z.infer<typeof MARKER>;

export function copyMarkerPath(dataDir: string): string {
  return `${dataDir}.restored.json`;
}

export function copyDirOf(dataDir: string, { suffix }: Pick<CopyMarker, "suffix">): string {
  return `${dataDir}.restored.${suffix}`;
}

export function positionOf({ timeline, lsn }: NonNullable<CopyMarker["reached"]>): Position {
  return { timeline: BigInt(timeline), lsn: parseLsn(lsn) };
}

/** The marker of one node, with its last known contents. */
export class CopyStore {
  marker: CopyMarker | null = null;

  constructor(
    readonly dataDir: string,
    private readonly user: OsUser,
    /** Once it aborts, the marker belongs to the next sidecar. */
    private readonly closed: AbortSignal,
  ) {}

  async load(): Promise<void> {
    const path = copyMarkerPath(this.dataDir);
    try {
      this.marker = await readIntactJsonFile(path, MARKER);
    } catch (error) {
      this.marker = null;
      throw new Failure("restore_marker_damaged", errorMessage(error), {
        hint: `remove this file and the directory ${this.dataDir}.restored.*, then repeat the command`,
      });
    }
  }

  async write(marker: CopyMarker): Promise<CopyMarker> {
    this.closed.throwIfAborted();
    await writeJsonFile(copyMarkerPath(this.dataDir), marker, { user: this.user });
    this.marker = marker;
    return marker;
  }

  /** Removes the copy and then the marker. Safe to repeat. */
  async remove(): Promise<void> {
    const { marker, dataDir } = this;
    if (marker === null) return;
    if (await exists(swapMarkerPath(dataDir)))
      throw new Failure(
        "restored_copy_in_use",
        `could not remove the restored copy: a swap of ${dataDir} is unfinished`,
        { hint: "restart the sidecar" },
      );
    const dir = copyDirOf(dataDir, marker);
    // A full disk must not prevent the removal. Without pg_control, the copy does not count as complete either.
    await this.write({ ...marker, reached: null, removing: true }).catch(async (error: Error) => {
      if (!hasCode(error.cause, "ENOSPC", "EDQUOT")) throw error;
      await rm(join(dir, "global", "pg_control"), { force: true });
    });
    await removeRestored(dir);
    this.closed.throwIfAborted();
    await rm(copyMarkerPath(dataDir), { force: true });
    await syncDirectory(dirname(dataDir));
    this.marker = null;
  }

  /** Whether the copy is complete, and has been neither promoted nor replayed further since. */
  async isIntact(): Promise<boolean> {
    const { marker } = this;
    if (marker?.reached == null) return false;
    const dir = copyDirOf(this.dataDir, marker);
    if (!(await exists(join(dir, "global", "pg_control")))) return false;
    const { timeline, lsn } = positionOf(marker.reached);
    const control = await readControlData(dir);
    const isInRecovery = control.state === "in archive recovery" || control.state === "shut down in recovery";
    return isInRecovery && control.minRecoveryLsn <= lsn && control.minRecoveryTimeline <= timeline;
  }
}
