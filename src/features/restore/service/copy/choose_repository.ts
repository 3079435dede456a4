/** Plans a restore from the better of two repositories. Each copy is then made from that one alone. */

import type { RestorePlan } from "../../../../json_output/restored_copy.js";
import { hasCode } from "../../../../platform/errors.js";
import { abortAfter } from "../../../../platform/polling.js";
import {
  describeFailed,
  type Failed,
  highestTimelineOf,
  readEach,
  unknownHistoryError,
} from "../../../../postgres/backup_repository/read_each.js";
import type { ReadOnlyRepository } from "../../../../postgres/backup_repository/repository.js";
import type { LeaderPoint } from "./flush_archive.js";
import { NOT_COVERED, type PlanOptions, planRestore } from "./plan.js";

/** Sorts after every segment position. */
const COMPLETE = "~";
/** The repository was read, and cannot serve the request. */
const UNSUITABLE = [...NOT_COVERED, "target_in_future"];
/** With a leader, one repository is enough, so the plan does not wait long for the second. */
const SURVEY_MS = 90_000;

type Options = Omit<PlanOptions, "source">;
type Survey = Awaited<ReturnType<typeof survey>>;

export async function planFromEither(
  repositories: readonly ReadOnlyRepository[],
  options: Options,
): Promise<RestorePlan> {
  const { request, signal } = options;
  const reachable = await readEach(repositories, signal, (each, limit) => each.list(limit), {
    needsAll: options.leader === null,
  });
  let flushed: Promise<LeaderPoint> | undefined;
  const own = options.leader;
  const leader = own && { ...own, flush: () => (flushed ??= own.flush()) };
  const failed: Failed<ReadOnlyRepository>[] = [...reachable.failed];
  const surveys: Survey[] = [];
  // The first is listed last, so that a segment that arrives meanwhile does not count against it.
  for (const { repository } of reachable.read.toReversed()) {
    const isNeeded = leader === null || repository === reachable.read[0]?.repository;
    await survey(repository, { ...options, leader, signal: isNeeded ? signal : abortAfter(SURVEY_MS, signal) }).then(
      (result) => surveys.unshift(result),
      (error: unknown) => failed.unshift({ repository, error }),
    );
  }
  if (failed[0] !== undefined && leader === null) throw unknownHistoryError(failed[0]);
  const [best, other] = rank(surveys, leader === null && request.timeline === null);
  if (best === undefined) {
    const refusals = surveys.map(({ refusal }) => refusal);
    throw failed[0]?.error ?? refusals.find((each) => !hasCode(each, "no_backup", "backup_not_found")) ?? refusals[0];
  }
  const warnings = failed.map((each) => ({
    code: "backup_repository_unreachable",
    message: `the restore could consider only one repository: ${describeFailed(each)}`,
  }));
  if (best.plan.leader === null) warnings.push(...completenessWarnings(best, surveys));
  const isSearched = request.target.kind === "name" || request.target.kind === "xid";
  return {
    ...best.plan,
    fallback_repo: isSearched ? other?.repo : undefined,
    warnings: [...best.plan.warnings, ...warnings],
  };
}

async function survey(repository: ReadOnlyRepository, options: Options) {
  const { signal } = options;
  const { repo } = repository.config;
  const source = { kind: repo === 2 ? "backup.second" : "backup", repository } as const;
  const { plan, refusal } = await planRestore({ ...options, source }).then(
    (made) => ({ plan: made, refusal: null }),
    (error: unknown) => (hasCode(error, ...UNSUITABLE) ? { plan: null, refusal: error } : Promise.reject(error)),
  );
  return {
    repo,
    plan,
    refusal,
    backup: (await repository.list(signal))?.backups.find(({ label }) => label === plan?.backup),
    timeline: highestTimelineOf([{ value: await repository.timelines(signal) }]),
    segments: await repository.segments(signal),
  };
}

/** Best first: the newest history, then the longest replay, then an intact backup, then the first repository. */
function rank(surveys: readonly Survey[], followsNewest: boolean) {
  const candidates = surveys.flatMap(({ plan, ...each }) => {
    if (plan === null) return [];
    const isOutdated = followsNewest && surveys.some(({ timeline }) => timeline > each.timeline);
    return [{ ...each, plan, isOutdated, lacks: firstLacking(each, plan, surveys) }];
  });
  return candidates.sort(
    (a, b) =>
      Number(a.isOutdated) - Number(b.isOutdated) ||
      Number(a.lacks < b.lacks) - Number(b.lacks < a.lacks) ||
      Number(a.backup?.isDamaged === true) - Number(b.backup?.isDamaged === true),
  );
}

/**
 * The position (the last 16 digits) of the first segment after the backup that this repository lacks. A node
 * without data does not have the segment size, so names are compared. At each position, the latest timeline counts.
 */
function firstLacking(
  { backup, segments }: Omit<Survey, "plan">,
  { history }: RestorePlan,
  all: readonly Survey[],
): string {
  const timelines = new Set([history, ...history.ancestors].map(({ timeline }) => timeline));
  const isNeeded = (name: string) =>
    name >= (backup?.startSegment ?? "") && timelines.has(Number.parseInt(name.slice(0, 8), 16));
  const present = new Set(segments.filter(isNeeded));
  let [lowest, lacking] = [COMPLETE, COMPLETE];
  for (const name of all
    .flatMap((each) => each.segments.filter(isNeeded))
    .sort()
    .reverse()) {
    if (name.slice(8) >= lowest) continue;
    // A repository that was down cannot get the WAL that the other has expired, so both lack it.
    if (lowest !== COMPLETE && !isAdjacent(name.slice(8), lowest)) lacking = nextPosition(name.slice(8));
    lowest = name.slice(8);
    if (!present.has(name)) lacking = lowest;
  }
  return lacking;
}

function nextPosition(position: string): string {
  return (BigInt(`0x${position}`) + 1n).toString(16).toUpperCase().padStart(16, "0");
}

/** The last 8 digits wrap around at a power of two, which depends on the segment size. */
function isAdjacent(position: string, next: string): boolean {
  const [a, b] = [BigInt(`0x${position}`), BigInt(`0x${next}`)];
  return b === a + 1n || (b === (a | 0xffff_ffffn) + 1n && (a & (a + 1n) & 0xffff_ffffn) === 0n);
}

function completenessWarnings(
  best: ReturnType<typeof rank>[number],
  surveys: readonly Survey[],
): RestorePlan["warnings"] {
  const other = surveys.find(({ repo }) => repo !== best.repo);
  if (other?.segments.length === 0) {
    const message = `repo${other.repo} is empty. If its storage is only unmounted, mount it and repeat the command: it may have newer WAL`;
    return [{ code: "repository_empty", message }];
  }
  const hasLater = other?.segments.some((name) => name.slice(8) >= best.lacks) === true;
  if (!best.isOutdated && !hasLater) return [];
  const message = `repo${other?.repo} has WAL that this restore from repo${best.repo} cannot use, so the copy may lack later commits`;
  return [{ code: "repository_behind", message }];
}
