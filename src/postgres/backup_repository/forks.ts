/** What a repository shows of another side that archives into it: design/regions.md#forks */
import { Failure } from "../../core/failure.js";
import type { Removal } from "../../core/messages/forks.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { NodeIdentity } from "../../core/ruleset/ruleset.js";
import { conflictingTimeline, type History, historyOfTimeline } from "../../core/wal/history.js";
import type { Term } from "../../core/wal/position.js";
import type { ArchivedTimelines, BaseBackup } from "./repository.js";

/** Stored in the repository, followed by the term, so that the replaced side never overwrites it. */
const ANNOTATION_PREFIX = "quorate-force-removed-";

const entryOf = ({ id, incarnation }: NodeIdentity) => `${id}:${incarnation}`;

export function removalAnnotations(removal: Removal | null): Record<string, string> {
  return removal === null ? {} : { [`${ANNOTATION_PREFIX}${removal.term}`]: removal.removed.map(entryOf).join(",") };
}

/**
 * Only an established leader annotates backups, so this proves that the side with these members has been replaced. Its
 * leader need not be listed: it may have joined after the fork.
 */
export function isRemovedInRepository(
  backups: readonly Pick<BaseBackup, "annotations">[],
  members: readonly NodeIdentity[],
): boolean {
  const entries = members.map(entryOf);
  return backups.some(({ annotations }) =>
    Object.entries(annotations).some(
      ([key, value]) => key.startsWith(ANNOTATION_PREFIX) && value.split(",").some((entry) => entries.includes(entry)),
    ),
  );
}

export interface ArchiveEvidence {
  readonly history: History;
  readonly archived: ArchivedTimelines;
  /** The archived history file of the leader's timeline. */
  readonly archivedHistory: History | null;
  /** The archive had WAL of the leader's timeline before the leader archived any. */
  readonly wasTaken: boolean;
  readonly removal: Removal | null;
  /** The term of the latest restore, which is above all timelines that it abandoned; otherwise 0. */
  readonly restoreTerm: Term;
  readonly backups: readonly Pick<BaseBackup, "start">[];
}

const REPLACED = "the backup repository records that this leader or one of its members was force-removed (split brain)";

/** The repository belongs to the other side's history for good, so this side can continue only in another one. */
export const REPLACED_LEADER: Problem = {
  code: "archive_forked",
  text: `WAL archiving is stopped: ${REPLACED}`,
  next:
    "stop the clients and the nodes of this side, then run quorate lost-commits and quorate readmit. To keep this side instead, " +
    "stop the other side, set backup to an unused stanza or repository, and run quorate reload --all --force",
};

/**
 * A replaced leader must not change the repository. Its backups would expire those of the surviving side, and the
 * record of a removal of its own would stop that side's archiving too.
 */
export function refuseIfReplaced(
  backups: readonly Pick<BaseBackup, "annotations">[],
  members: readonly NodeIdentity[],
): void {
  if (isRemovedInRepository(backups, members))
    throw new Failure("archive_forked", `backups are stopped: ${REPLACED}`, { hint: REPLACED_LEADER.next });
}

export function archiveForkProblems(evidence: ArchiveEvidence): readonly Problem[] {
  const { history, archived, archivedHistory, removal, restoreTerm, backups } = evidence;
  const { timeline } = history;
  const forked = (text: string, next: string): Problem[] => [{ code: "archive_forked", text, next }];
  if (evidence.wasTaken || (archivedHistory !== null && conflictingTimeline(archivedHistory, history) !== null))
    return forked(
      `another server has archived its own timeline ${timeline}, so a restore may mix two histories`,
      "stop that server, then run quorate switchover to begin a new timeline, and quorate backup now --type full",
    );
  // Without a forced removal, an unknown lower timeline is older than the cluster.
  const branch = removal?.branchPoint?.timeline ?? timeline;
  const foreign = archived.withWal.filter(
    (each) => each > branch && each > restoreTerm && historyOfTimeline(history, each) === undefined,
  );
  const highest = foreign.at(-1);
  if (highest === undefined) return [];
  const text = `the WAL archive has timeline ${foreign.join(" and ")}, which this cluster's history does not contain`;
  if (highest > timeline)
    return forked(
      `${text}. A restore to the latest timeline would follow it`,
      `stop the server that archives it, and restore with --timeline ${timeline} until it is removed from the archive`,
    );
  const isOwn = ({ start }: Pick<BaseBackup, "start">) => historyOfTimeline(history, start.timeline) !== undefined;
  if (!backups.some((backup) => backup.start.timeline > highest && isOwn(backup)))
    return forked(text, "stop the force-removed nodes, then run quorate backup now");
  return [
    { code: "archive_fork_kept", text, next: "none is needed: restores ignore it, and it expires with older backups" },
  ];
}
