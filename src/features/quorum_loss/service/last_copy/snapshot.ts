/** What `quorate open-snapshot` does differently from the recovery of the last copy: docs/operations/staging.md */

import { hasPublicCode } from "../../../../core/failure.js";
import { formatPosition } from "../../../../core/wal/position.js";
import { errorParts } from "../../../../platform/errors.js";
import { markAsCopy } from "../../../../postgres/backup_repository/ownership.js";
import { listExternalDirs, WAL_LINK } from "../../../../postgres/data_directory/external_dirs.js";
import { beginCopy, readClusterName } from "../../../../postgres/data_directory/origin.js";
import { tablespacesOfOtherServers, withKeyIn } from "../../../../postgres/data_directory/other_postgres.js";
import { archiveCommandOf } from "../../../../postgres/server/archiving.js";
import type { SafeStartOptions } from "../../../../postgres/server/start_options.js";
import type { Job } from "../../../../sidecar/node/jobs.js";
import type { NodeContext } from "../../../../sidecar/node/service.js";
import { newIdentity } from "../../../../sidecar/node/state.js";
import { removeInheritedParameters } from "../../../restore/inherited_parameters.js";
import { maskCopy } from "../../../restore/masking.js";
import { reviewMasking } from "../../../restore/masking_files.js";
import { checkOwnArchiveIsEmpty } from "../../../restore/own_archive.js";
import type { Promotion } from "../../../restore/promote_directory.js";
import { DETACH_SUBSCRIPTIONS, NO_CLUSTER_ROWS, repairRoles, rewriteState } from "../../../restore/rewrite_state.js";
import { fitDataDirectory, fittedNotes, ownMemory } from "../../../settings/inherited_memory.js";
import { removalRecords } from "../../decide/last_copy.js";
import type { Obstacle } from "../../schema/last_copy.js";

export async function checkSnapshot(
  { config, node, environment }: NodeContext,
  start: SafeStartOptions,
  signal: AbortSignal,
): Promise<Obstacle | null> {
  if (environment.durable.hadData || (await readClusterName(start.dataDir)) === config.cluster)
    return {
      code: "same_cluster",
      reason: `${node.id} is a node of cluster ${config.cluster}, but a copy needs a name of its own`,
      next_step:
        `on the copy's host, stop the sidecar, change cluster in ${config.file}, and move ${environment.stateDir} ` +
        "aside; see docs/operations/staging.md#open-a-snapshot",
    };
  const parts = await listExternalDirs(start.dataDir);
  const inUse = parts.length === 0 ? new Set<string>() : await tablespacesOfOtherServers(start.dataDir, WAL_LINK);
  const [shared] = await withKeyIn(parts, inUse);
  if (shared !== undefined)
    return {
      code: "disk_shared",
      reason: `${shared.link} of the snapshot is a link to ${shared.path}, which a running server uses`,
      next_step: "point the link to the snapshot of that directory",
    };
  if (archiveCommandOf(node.postgres.settings) !== null)
    return {
      code: "archive_of_original",
      reason: `${node.id} has an archive_command, which may write to the original's archive`,
      next_step: "remove it, and run quorate reload. An opened copy may get an archive of its own",
    };
  try {
    await reviewMasking({ config, node });
    const used = await checkOwnArchiveIsEmpty(start, signal);
    return used && { code: used.code, reason: used.reason, next_step: used.nextStep };
  } catch (error) {
    if (!hasPublicCode(error)) throw error;
    const { reason, hint = "fix the cause, and repeat the command" } = errorParts(error);
    return { code: error.code, reason, next_step: hint };
  }
}

export async function describeCopy(context: NodeContext, { dataDir }: SafeStartOptions) {
  return { masking: await reviewMasking(context), linked: (await listExternalDirs(dataDir)).map(({ path }) => path) };
}

/** From here on, the directory can only become a copy. */
export async function prepareSnapshot({ log }: NodeContext, { dataDir, user }: SafeStartOptions): Promise<void> {
  await beginCopy(dataDir, user);
  await markAsCopy(dataDir, newIdentity(), user);
  await removeInheritedParameters(dataDir, user, true);
  const fitted = await fitDataDirectory(dataDir, user, await ownMemory());
  for (const { code, text } of fittedNotes(fitted)) log.logger.info({ mark: "restore_note", code }, text);
}

interface Opening {
  readonly context: NodeContext;
  readonly start: SafeStartOptions;
  readonly job: Job;
  readonly incarnation: string;
  readonly cause: string;
}

/** The original's members, history and settings are dropped, and all of the sidecar's roles get new passwords. */
export function writeAsCopy({ context, start, job, incarnation, cause }: Opening): Promotion["write"] {
  const { node, environment } = context;
  return async (session, history, position, server) => {
    const member = { id: node.id, incarnation, labels: node.labels, eligible: true };
    const records = removalRecords([], { member, knownMembers: [], configured: [] }, history);
    const rows = new Map([...NO_CLUSTER_ROWS, ["quorate.settings_history", null]]);
    const roles = { roles: start.hba, credentials: await environment.credentials.ensure() };
    const target = `a snapshot at ${formatPosition(position)}`;
    const origin = { node: node.id, at: new Date().toISOString(), cause, target, position };
    const restore = {
      ...origin,
      term: history.timeline,
      kind: "restore" as const,
      previous: null,
      previousOn: null,
      abandoned: [],
    };
    await rewriteState(session, { ...roles, records, rows, restore });
    await session.query(DETACH_SUBSCRIPTIONS);
    await maskCopy(node, session, server, (file) => job.progress(`masking with ${file}`));
    await repairRoles(session, roles);
  };
}
