/** Checks a recovery target against the repository, and chooses the history and the base backup. */

import { randomBytes } from "node:crypto";
import { Failure, hasPublicCode, withHint } from "../../../../core/failure.js";
import type { RestoreRecord } from "../../../../core/status/leaderships.js";
import type { History } from "../../../../core/wal/history.js";
import { formatLsn, type Lsn, parseLsn } from "../../../../core/wal/lsn.js";
import type { Term } from "../../../../core/wal/position.js";
import {
  describeTarget,
  historyJson,
  parseMicros,
  type RecoveryTarget,
  type RestorePlan,
  type RestoreRequest,
} from "../../../../json_output/restored_copy.js";
import { errorParts } from "../../../../platform/errors.js";
import { formatMicros } from "../../../../platform/format.js";
import { usableBackups } from "../../../../postgres/backup_repository/choose_backup.js";
import type {
  BaseBackup,
  ReadOnlyRepository,
  RepositoryContents,
} from "../../../../postgres/backup_repository/repository.js";
import { parseHistoryFile } from "../../../../postgres/data_directory/history_file.js";
import type { LeaderPoint } from "./flush_archive.js";

export interface RestoreSource {
  readonly kind: RestorePlan["source"];
  readonly repository: ReadOnlyRepository;
}

type Ranges = readonly { readonly from: string; readonly to: string; readonly to_lsn: string }[];

export interface PlanOptions {
  readonly source: RestoreSource;
  readonly request: RestoreRequest;
  /** Null unless this node is the established leader. */
  readonly leader: {
    readonly history: History;
    readonly systemIdentifier: string;
    /** As `quorate backup list` shows them. */
    readonly ranges?: Ranges;
    readonly secondRanges?: Ranges;
    readonly restores?: () => Promise<readonly RestoreRecord[]>;
    readonly flush: () => Promise<LeaderPoint>;
  } | null;
  readonly signal: AbortSignal;
}

export const timeOf = (ms: number): string => formatMicros(BigInt(Math.ceil(ms)) * 1000n);

/** The refusals of a request for which the repository has no backup. */
export const NOT_COVERED = ["no_backup", "backup_not_found", "timeline_not_found", "target_before_backup"];
export const OLDER_VERSION_HINT =
  "a state from before a major upgrade can be restored only as a new cluster with the old binaries: see " +
  "docs/operations/major-upgrade.md#restore-a-backup-from-before-the-upgrade";

export async function planRestore(options: PlanOptions): Promise<RestorePlan> {
  const contents = await options.source.repository.list(options.signal);
  return planFrom(contents, options).catch((error: unknown) => {
    const older = contents?.beforeUpgrade?.at(-1);
    if (older === undefined || !hasPublicCode(error) || !NOT_COVERED.includes(error.code)) throw error;
    const { reason } = errorParts(error);
    const detail = `The backups up to ${older.label} are from an older major version of PostgreSQL`;
    throw new Failure(error.code, `${reason}. ${detail}`, { hint: OLDER_VERSION_HINT, cause: error });
  });
}

async function planFrom(contents: RepositoryContents | null, options: PlanOptions): Promise<RestorePlan> {
  const { source, request } = options;
  if (contents === null || contents.backups.length === 0)
    throw new Failure("no_backup", "could not restore: the repository has no usable base backup.");
  const upgradeWarnings = checkUpgraded(contents, options);
  const own = source.kind === "restore_from" ? null : options.leader;
  if (own !== null && (contents.systemIdentifier ?? own.systemIdentifier) !== own.systemIdentifier)
    throw new Failure(
      "backup_repository_mismatch",
      `could not restore: the repository belongs to system ${contents.systemIdentifier}, but this cluster is ` +
        `system ${own.systemIdentifier}`,
      { hint: "check backup.stanza" },
    );
  const leader = own !== null && [null, Number(own.history.timeline)].includes(request.timeline) ? own : null;
  const { history, branch } =
    leader === null ? await archivedHistory(options) : { history: leader.history, branch: null };
  const candidates = candidateBackups(contents.backups, history, branch, request.backup);
  const from = timeOf(Math.min(...candidates.map(({ stoppedAtMs }) => stoppedAtMs)));
  const backup = backupFor(candidates, request.target);
  const point = (await leader?.flush()) ?? null;
  checkNotAfter(request.target, { from, point, branch });
  const problem = point?.problem ?? null;
  if (problem !== null && request.target.kind === "latest")
    throw new Failure("archive_behind", `could not restore to the end of the WAL: ${problem}`, {
      hint: "run quorate status, or specify an earlier target",
    });
  const atMs = request.target.kind === "time" ? Date.parse(request.target.time) : Number.NaN;
  const restores = request.target.kind === "time" && request.timeline === null ? await leader?.restores?.() : undefined;
  const warnings = discardedCommitsWarning(restores ?? [], atMs);
  if (problem !== null) warnings.push({ code: "archive_behind", message: `${problem}, so a recent target may fail` });
  const ranges = source.kind === "backup.second" ? leader?.secondRanges : leader?.ranges;
  return {
    id: randomBytes(6).toString("hex"),
    request,
    source: source.kind,
    system_identifier: contents.systemIdentifier,
    major: contents.major,
    history: historyJson(history),
    leader: point && { lsn: formatLsn(point.lsn), time: formatMicros(point.micros) },
    branch_lsn: branch === null ? null : formatLsn(branch),
    backup: backup.label,
    database_bytes: backup.databaseBytes,
    recoverable_from: from,
    range_end_lsn: ranges?.find((each) => Date.parse(each.from) <= atMs && atMs <= Date.parse(each.to))?.to_lsn,
    warnings: [...warnings, ...upgradeWarnings],
  };
}

/** A copy that is refreshed by a script would otherwise get the same old data every time. */
function checkUpgraded({ upgradedTo }: RepositoryContents, { leader, request }: PlanOptions): RestorePlan["warnings"] {
  if (upgradedTo === undefined) return [];
  const reason =
    `the repository's cluster was upgraded to PostgreSQL ${upgradedTo}, so this node can restore no commit since that ` +
    "upgrade";
  const hint = `for those commits, restore on empty nodes with PostgreSQL ${upgradedTo}`;
  if (leader !== null && request.target.kind === "latest")
    throw new Failure("major_version_mismatch", `could not restore to the end of the WAL: ${reason}`, { hint });
  return [{ code: "ends_at_upgrade", message: withHint(reason, hint, "open") }];
}

/** A second attempt with a later time would otherwise return the same data as the first, without any sign of why. */
function discardedCommitsWarning(restores: readonly RestoreRecord[], targetMs: number): RestorePlan["warnings"] {
  const later = restores.find(({ at, previous }) => previous !== null && targetMs < Date.parse(at));
  if (later?.previous == null) return [];
  const message = withHint(
    `the copy has none of the commits that the ${later.kind} at ${later.at} discarded, even if they precede the ` +
      "target",
    `to include them, add --timeline ${later.previous.timeline}`,
    "open",
  );
  return [{ code: "target_before_restore", message }];
}

/** A timeline whose history file is archived but whose WAL is not still shows where its parent ends. */
async function archivedHistory({ source: { repository }, request, signal }: PlanOptions) {
  const { withHistory, withWal } = await repository.timelines(signal);
  const asked = request.timeline === null ? null : BigInt(request.timeline);
  const newest = [...withHistory, ...withWal].reduce((a, b) => (a > b ? a : b), 0n);
  if (asked === null ? withWal.length === 0 : !withWal.includes(asked))
    throw new Failure(
      "timeline_not_found",
      `could not restore: the archive has no WAL${asked === null ? "" : ` of timeline ${asked}`}. Archived ` +
        `timelines: ${withWal.join(", ") || "none"}.`,
    );
  let history = await readArchivedHistory(repository, asked ?? newest, signal);
  let branch: Lsn | null = null;
  for (let parent = history.ancestors.at(-1); parent !== undefined; parent = history.ancestors.at(-1)) {
    if (withWal.includes(history.timeline)) break;
    branch = parent.end;
    history = { timeline: parent.timeline, ancestors: history.ancestors.slice(0, -1) };
  }
  return { history, branch };
}

async function readArchivedHistory(repository: ReadOnlyRepository, timeline: Term, signal: AbortSignal) {
  if (timeline === 1n) return { timeline, ancestors: [] } satisfies History as History;
  const bytes = await repository.historyFile(timeline, signal);
  const file = bytes === null ? null : parseHistoryFile(timeline, bytes);
  if (file?.kind === "history") return file.history;
  throw new Failure(
    "timeline_not_found",
    `could not restore: the archive has no valid history file of timeline ${timeline}`,
    { hint: "choose another timeline with --timeline" },
  );
}

/** The backups that a restore may begin with, newest first. Never empty. */
export function candidateBackups(
  backups: readonly BaseBackup[],
  history: History,
  branch: Lsn | null,
  label: string | null,
): BaseBackup[] {
  const usable = usableBackups(backups, history, branch === null ? { kind: "latest" } : { kind: "lsn", lsn: branch });
  const chosen = usable.filter((backup) => label === null || backup.label === label);
  if (chosen.length > 0) return chosen;
  const hint = "run quorate backup list";
  if (label !== null && !backups.some((backup) => backup.label === label))
    throw new Failure("backup_not_found", `could not restore: the repository has no backup ${label}`, { hint });
  throw new Failure(
    "no_backup",
    `could not restore: ${label === null ? "no backup is" : `backup ${label} is not`} in the history of timeline ` +
      `${history.timeline}`,
    { hint: `${hint}, and select an abandoned branch with --timeline` },
  );
}

/** The newest of the candidates that ends before the target. A damaged one is the last resort. */
export function backupFor(candidates: readonly BaseBackup[], target: RecoveryTarget): BaseBackup {
  const earlier = candidates.filter(({ stop, stoppedAtMs }) =>
    target.kind === "time"
      ? timeOf(stoppedAtMs) <= target.time
      : target.kind !== "lsn" || stop.lsn <= parseLsn(target.lsn),
  );
  const backup = earlier.find(({ isDamaged }) => isDamaged !== true) ?? earlier[0];
  if (backup !== undefined) return backup;
  const oldest = candidates.at(-1);
  const range =
    oldest && `${timeOf(oldest.stoppedAtMs)} (LSN ${formatLsn(oldest.stop.lsn)}), the end of ${oldest.label}`;
  throw new Failure(
    "target_before_backup",
    `could not restore to ${describeTarget(target)}: no usable base backup ends before it. The recoverable range ` +
      `begins at ${range}.`,
  );
}

interface Range {
  readonly from: string;
  readonly point: LeaderPoint | null;
  readonly branch: Lsn | null;
}

function checkNotAfter(target: RecoveryTarget, { from, point, branch }: Range): void {
  const now = point?.micros ?? BigInt(Date.now()) * 1000n;
  const end = point?.lsn ?? branch;
  const isLater =
    target.kind === "time"
      ? parseMicros(target.time) > now
      : target.kind === "lsn" && end !== null && parseLsn(target.lsn) > end;
  if (!isLater) return;
  throw new Failure(
    "target_in_future",
    `could not restore to ${describeTarget(target)}: it is in the future. The recoverable range is from ${from} to ` +
      `at most ${formatMicros(now)}${end === null ? "" : ` (LSN ${formatLsn(end)})`}`,
    { hint: "check the time zone, or use --to latest" },
  );
}
