/** Wires up a node's restored copy, and executes the requests of `quorate restore` for it. */

import type { NodeConfig } from "../../config/cluster_config.js";
import type { DataNodeEnvironment } from "../../node/environment.js";
import { ledTermOf, nodeViewOf } from "../../node/node_view.js";
import { repositoriesOf } from "../../node/repositories.js";
import { CodedError, errorMessage } from "../../platform/errors.js";
import { readRestores } from "../../postgres/rulesets/restore_table.js";
import type { Instance } from "../../postgres/server/instance.js";
import { chooseSource } from "../../repository/source.js";
import type { Link } from "../../sidecar/postgres.js";
import type { Log } from "../../telemetry/log.js";
import { type CopyRequest, type CopyResponse, copyRequestShape, type RestorePlan } from "./schema/shapes.js";
import { currentPoint, flushArchive } from "./service/copy/flush_archive.js";
import { type PlanOptions, planRestore, type RestoreSource } from "./service/copy/plan.js";
import { RestoredCopy } from "./service/copy/restored_copy.js";

/** Less than the command waits for a response. */
const PLAN_DEADLINE_MS = 150_000;

interface Parts {
  readonly node: NodeConfig;
  readonly environment: DataNodeEnvironment;
  readonly link: Link;
  readonly log: Log;
}

/** @param kind the section that a plan names. */
function sourceOf({ node, environment }: Parts, kind: RestorePlan["source"]): RestoreSource {
  const { repository: own, restoreFrom } = repositoriesOf(node, environment.user);
  const repository = kind === "backup" ? own : restoreFrom;
  if (repository !== undefined) return { kind, repository };
  throw new CodedError(
    "backup_not_configured",
    `${node.id} has no repository to restore from. Hint: add the section ${kind} to the configuration, and reload it.`,
  );
}

/** Sets `link.restoredCopy` and `link.restoredCopyRequests`. Does no I/O. */
export function createRestoredCopy(parts: Parts, instance: () => Instance | null): RestoredCopy {
  const { node, environment, link, log } = parts;
  const copy = new RestoredCopy({
    binaries: environment.programs.binaries,
    user: environment.user,
    stateDir: environment.stateDir,
    dataDir: environment.dataDir,
    superuser: node.postgres.superuser.user,
    source: (kind) => sourceOf(parts, kind),
    logger: log.logger,
  });
  const execute = async (request: CopyRequest): Promise<CopyResponse> => {
    if (request.kind === "open") return { kind: "socket", socket: await copy.open() };
    if (request.kind === "plan") {
      const signal = AbortSignal.timeout(PLAN_DEADLINE_MS);
      const leader = leaderOf(link, instance(), request.dry_run, signal);
      const { isCopy } = await chooseSource(repositoriesOf(node, environment.user), signal);
      const source = sourceOf(parts, isCopy ? "restore_from" : "backup");
      const plan = await planRestore({ source, request: request.request, leader, signal });
      return { kind: "plan", plan };
    }
    if (request.kind === "prepare") await copy.prepare(request.plan, { dryRun: request.dry_run, cause: request.cause });
    else if (request.kind === "discard") await copy.discard(request.cause);
    else await copy.load();
    return { kind: "status", ...copy.status() };
  };
  link.restoredCopy = copy;
  link.restoredCopyRequests = async (json) =>
    JSON.stringify(await execute(copyRequestShape.parse(JSON.parse(json))).catch(refusal));
  return copy;
}

function refusal(error: unknown): CopyResponse {
  if (error instanceof Error && error.name === "TimeoutError") {
    const message = "the repository did not respond in time. Hint: run quorate backup list.";
    return { kind: "refused", code: "backup_tool_failed", message };
  }
  const code = error instanceof CodedError ? error.code : "restore_failed";
  return { kind: "refused", code, message: errorMessage(error) };
}

function leaderOf(
  { loop, backups }: Link,
  instance: Instance | null,
  dryRun: boolean,
  signal: AbortSignal,
): PlanOptions["leader"] {
  const view = loop === null || ledTermOf(loop.state) === null ? null : nodeViewOf(loop.state);
  if (view === null || loop === null || instance === null) return null;
  const flush = async () => {
    const point = await instance.withSession((session) =>
      dryRun ? currentPoint(session) : flushArchive(session, signal),
    );
    if (ledTermOf(loop.state) === view.history.timeline) return point;
    throw new CodedError("leader_changed", "the leader changed during the request. Hint: repeat the command.");
  };
  const newest = backups?.status()?.recoverable;
  const ranges = newest == null ? [] : [...(newest.earlier ?? []), newest];
  return {
    history: view.history,
    systemIdentifier: view.systemIdentifier,
    ranges,
    restores: () => instance.withSession(readRestores),
    flush,
  };
}
