/** Decides which of this node's directories may become its data: the restored copy, or previous data. */

import { Failure } from "../../../../core/failure.js";
import type { RestoreSource } from "../../../../core/messages/restore.js";
import type { RestoreRecord } from "../../../../core/status/leaderships.js";
import { contains, type History } from "../../../../core/wal/history.js";
import { comparePositions, formatPosition, type Position, type Term } from "../../../../core/wal/position.js";
import { readDataMajorVersion } from "../../../../postgres/binaries/selection.js";
import type { LocalCopy } from "../../../../postgres/clone/local_copy.js";
import { readHistory } from "../../../../postgres/data_directory/history_file.js";
import { type PreviousData, writePreviousMarker } from "../../../../postgres/data_replacement/previous_data.js";
import { readRestores } from "../../../../postgres/rulesets/restore_table.js";
import type { Instance } from "../../../../postgres/server/instance.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import { removeSlots } from "../../promote_directory.js";
import { OLDER_VERSION_HINT } from "../copy/plan.js";
import type { RestoredCopy } from "../copy/restored_copy.js";
import type { PreviousDataManager } from "./previous_data_manager.js";

interface FoundSource {
  readonly id: string;
  readonly dir: string;
  /** For the restore record. */
  readonly target: string;
  readonly position: Position;
  /** Whether later WAL in the directory is dispensable. */
  readonly isExact: boolean;
  /** It was restored from `restore_from`. */
  readonly isForeign?: boolean;
}

/** Its server is stopped, and nothing else uses the directory until `release`. */
export interface TakenSource extends FoundSource {
  /** Durably records that the directory no longer ends at its position. */
  markPromoting(term: Term): Promise<void>;
  release(): Promise<void>;
}

export class RestoreSources {
  constructor(
    private readonly start: SafeStartOptions,
    readonly copies: Pick<RestoredCopy, "ready" | "take" | "release" | "discard">,
    private readonly previous: PreviousDataManager,
    private readonly instance: () => Instance | null,
    private readonly isMasked = false,
  ) {}

  /** @throws with the reason if this node has no such directory. */
  async find(source: RestoreSource): Promise<FoundSource> {
    const found = await this.locate(source);
    const [major, current] = [await readDataMajorVersion(found.dir), await readDataMajorVersion(this.start.dataDir)];
    if (current === null || major === null || major === current) return found;
    throw new Failure(
      "major_version_mismatch",
      `${found.dir} has data of PostgreSQL ${major}, but the cluster has been upgraded to ${current}; ${OLDER_VERSION_HINT}`,
    );
  }

  private async locate(source: RestoreSource): Promise<FoundSource> {
    if (source.kind === "restored") {
      const copy = this.copies.ready();
      if (copy?.id === source.id) return { ...copy, isExact: true };
      throw new Failure("source_not_ready", `the restored copy ${source.id} is not ready`);
    }
    const record = (await this.instance()?.withSession(readRestores))?.at(-1);
    if (record?.term !== source.term || record.previous === null)
      throw new Failure("source_not_ready", `term ${source.term} is not the last restore in this node's data`);
    for (const previous of await this.previous.list()) {
      if (!(await undoes(previous, record))) continue;
      const target = `before term ${record.term}`;
      return { id: previous.id, dir: previous.dir, target, position: record.previous, isExact: false };
    }
    throw new Failure("source_not_ready", `no previous data reaches ${formatPosition(record.previous)}`);
  }

  async take(source: RestoreSource): Promise<TakenSource> {
    const found = await this.find(source);
    const { id } = found;
    if (source.kind === "restored") {
      await this.copies.take(id);
      // The copy's own checks detect a promotion.
      return { ...found, markPromoting: async () => undefined, release: async () => this.copies.release() };
    }
    const previous = await this.previous.take(id);
    const replacedAt = previous.replacedAt ?? found.position;
    return {
      ...found,
      markPromoting: (promotedTo) => writePreviousMarker({ ...previous, replacedAt, promotedTo }, this.start.user),
      release: async () => this.previous.release(id),
    };
  }

  /**
   * A copy that is only being inspected is contained in the history too, so it is offered only if a timeline forks at
   * its position. Previous data is not offered while the restore that replaced it is in effect, since `--undo` needs it.
   */
  async localCopies(history: History): Promise<readonly LocalCopy[]> {
    const offers: LocalCopy[] = [];
    const copy = this.copies.ready();
    const forks = history.ancestors.map(({ timeline, end }) => ({ timeline, lsn: end }));
    const isCommitted = copy !== null && forks.some((fork) => comparePositions(fork, copy.position) === 0);
    // A standby that starts from it would show the original rows until it has replayed the masking.
    if (isCommitted && copy.isForeign && this.isMasked) await this.copies.discard("the leader has masked its copy");
    else if (isCommitted)
      offers.push({
        name: "the restored copy",
        dir: copy.dir,
        endsAt: copy.position,
        take: async () => void (await this.copies.take(copy.id)),
        release: async () => this.copies.release(),
      });
    for (const { id, dir, term, position } of await this.previous.list()) {
      if (position === null || !contains(history, position) || contains(history, { timeline: term, lsn: 0n })) continue;
      offers.push({
        name: "previous data",
        dir,
        endsAt: null,
        take: () => this.takeWithoutSlots(id),
        release: async () => this.previous.release(id),
      });
    }
    return offers;
  }

  /** No leader has these slots any more, so the node would never advance or drop them. */
  private async takeWithoutSlots(id: string): Promise<void> {
    const { dir } = await this.previous.take(id);
    await removeSlots(dir).catch((error: unknown) => {
      this.previous.release(id);
      throw error;
    });
  }
}

/** Whether the directory has all WAL of the state that this restore replaced. The promotion verifies that. */
export async function undoes({ term, dir, replacedAt }: PreviousData, record: RestoreRecord): Promise<boolean> {
  const { previous } = record;
  if (term !== record.term || previous === null || replacedAt === null) return false;
  if (replacedAt.timeline === previous.timeline) return replacedAt.lsn >= previous.lsn;
  // A leader that was never established may have added a timeline.
  const file = await readHistory(dir, replacedAt.timeline);
  return file.kind === "history" && contains(file.history, previous);
}
