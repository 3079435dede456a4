/** Reads all repositories of a cluster, of which one may be down. */
import { Failure } from "../../core/failure.js";
import { errorParts } from "../../platform/errors.js";
import type { ArchivedTimelines } from "./repository.js";
import type { RepositoryConfig } from "./settings.js";

/** Once one repository has responded, the other has this long, plus the time that the first took. */
const GRACE_MS = 15_000;

interface Configured {
  readonly config: RepositoryConfig;
}

export interface Failed<R> {
  readonly repository: R;
  readonly error: unknown;
}

interface Read<R, T> {
  readonly repository: R;
  readonly value: T;
}

/** Both lists are in the order of the repositories. A failed one is unknown, not empty. */
export interface Readings<R, T> {
  readonly read: readonly Read<R, T>[];
  readonly failed: readonly Failed<R>[];
}

/** The node's configured repositories. */
export function ownRepositories<R>(node: {
  readonly repository?: R | undefined;
  readonly second?: R | undefined;
}): R[] {
  return [node.repository, node.second].filter((each) => each !== undefined);
}

/**
 * @param options.needsAll the caller cannot continue with one repository, so the slower one is awaited too.
 * @throws the error of the first repository, if all have failed.
 */
export async function readEach<R, T>(
  repositories: readonly R[],
  signal: AbortSignal,
  call: (repository: R, signal: AbortSignal) => Promise<T>,
  { needsAll = false } = {},
): Promise<Readings<R, T>> {
  const late = new AbortController();
  const abort = () => late.abort(new Failure("backup_repository_timeout", "the repository did not respond in time"));
  const startedMs = performance.now();
  let timer: NodeJS.Timeout | undefined;
  const results = await Promise.all(
    repositories.map(async (repository): Promise<Read<R, T> | Failed<R>> => {
      try {
        const value = await call(repository, AbortSignal.any([signal, late.signal]));
        if (!needsAll) timer ??= setTimeout(abort, GRACE_MS + performance.now() - startedMs);
        return { repository, value };
      } catch (error) {
        return { repository, error };
      }
    }),
  );
  clearTimeout(timer);
  const [read, failed] = [results.filter((each) => "value" in each), results.filter((each) => "error" in each)];
  if (read.length === 0 && failed[0] !== undefined) throw failed[0].error;
  return { read, failed };
}

/** Names the repository in a message, if the cluster has two. */
export function aboutRepository({ config }: Configured, text: string): string {
  return config.repo === undefined ? text : `repo${config.repo}: ${text}`;
}

/** Without the error's hint. */
export function describeFailed({ repository, error }: Failed<Configured>): string {
  return aboutRepository(repository, errorParts(error).reason);
}

/** For a cluster without a leader, in which only the repositories show how far its history went. */
export function unknownHistoryError(failed: Failed<Configured>): Failure {
  return new Failure(
    "backup_repository_unreachable",
    `could not read a repository that may have newer WAL: ${describeFailed(failed)}`,
    {
      hint:
        "make it reachable. If it is lost for good, create it again as an empty directory or bucket, or remove it " +
        "from the configuration",
    },
  );
}

/** 0 if there is none. */
export function highestTimelineOf(listings: readonly { readonly value: ArchivedTimelines }[]): bigint {
  return listings
    .flatMap(({ value }) => [...value.withHistory, ...value.withWal])
    .reduce((a, b) => (a > b ? a : b), 0n);
}

/** Returns the earliest result that is not null, and aborts the other call. @throws if there is none and a call failed. */
export async function readFastest<R, T>(
  repositories: readonly R[],
  signal: AbortSignal,
  call: (repository: R, signal: AbortSignal) => Promise<T | null>,
): Promise<Read<R, T> | null> {
  const done = new AbortController();
  const calls = repositories.map(async (repository) => {
    const value = await call(repository, AbortSignal.any([signal, done.signal]));
    return value === null ? null : { repository, value };
  });
  return new Promise<Read<R, T> | null>((resolve, reject) => {
    const handled = calls.map((each) => each.then((found) => found && resolve(found)));
    Promise.allSettled(handled)
      .then(() => Promise.all(handled))
      .then(() => resolve(null), reject);
  }).finally(() => done.abort());
}
