/** Passes a request of `quorate backup` to the repository that it concerns. */

import { errorCodeOf } from "../../../core/failure.js";
import type { BackupRequest, BackupResponse } from "../../../json_output/backup.js";
import { errorMessage } from "../../../platform/errors.js";
import { readEach } from "../../../postgres/backup_repository/read_each.js";
import { type BackupConfig, describeRepository } from "../../../postgres/backup_repository/settings.js";
import { withRepoOption } from "../decide/problems.js";
import type { NodeBackups } from "./node_backups.js";

type Request = Exclude<BackupRequest, { kind: "configuration" | "timelines" }>;

export interface Served {
  readonly repository: { readonly config: BackupConfig };
  readonly backups: NodeBackups;
}

/** Returns undefined if that repository is not configured. */
export async function routeRequest(
  all: readonly Served[],
  request: Request,
  signal: AbortSignal,
): Promise<BackupResponse | undefined> {
  if (request.kind === "list") return all.length > 1 ? listBoth(all, signal) : all[0]?.backups.handle(request);
  if (request.kind !== "poll" && request.repo !== undefined) return all[request.repo - 1]?.backups.handle(request);
  const hasLabel = ({ backups }: Served) =>
    request.kind === "verify" && backups.catalog.known?.contents?.backups.some(({ label }) => label === request.label);
  return (all.find(({ backups }) => backups.hasJob(request.id)) ?? all.find(hasLabel) ?? all[0])?.backups.handle(
    request,
  );
}

const errorJson = (error: unknown) => ({
  code: errorCodeOf(error, "backup_request_failed"),
  message: errorMessage(error),
});

async function listBoth(all: readonly Served[], signal: AbortSignal): Promise<BackupResponse | undefined> {
  try {
    const { read, failed } = await readEach(all, signal, ({ backups }, limit) => backups.list(limit));
    const identity = ({ repository: { config } }: Served) => ({
      repo: config.repo ?? 1,
      location: describeRepository(config),
    });
    const repositories = [
      ...read.map(({ repository, value: { backups, gaps, recoverable } }) => ({
        ...identity(repository),
        contents: { backups, gaps, recoverable },
        error: null,
      })),
      ...failed.map(({ repository, error }) => {
        const [named, { code, message }] = [identity(repository), errorJson(error)];
        return { ...named, contents: null, error: { code, message: withRepoOption(message, named.repo) } };
      }),
    ].sort((a, b) => a.repo - b.repo);
    return read[0] && { kind: "list", list: { ...read[0].value, repositories } };
  } catch (error) {
    return { kind: "refused", ...errorJson(error) };
  }
}
