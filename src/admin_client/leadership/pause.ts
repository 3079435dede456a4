/** Pauses or resumes automatic failover on all nodes. */

import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../grpc/admin_request_client.js";
import type { PauseJson } from "../../json_output/operation_schemas.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { TlsMaterial } from "../../platform/tls/material.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { requireClientTls } from "../sidecars/certificates.js";
import { requestTarget } from "../sidecars/requests.js";
import { fetchAllStatuses, type StatusResponse } from "../sidecars/status_query.js";
import { refuseIfUninstalled } from "./uninstalled.js";

const REQUEST_TIMEOUT_MS = 5000;
/** Longer than the pause state needs to reach all nodes and be persisted. */
const PROPAGATION_TIMEOUT_MS = 5000;
const POLL_INTERVAL_MS = 100;
/**
 * After this time, send the request to each node directly. It has propagated by then unless the first recipient is not
 * a member, because members accept the pause state only from members.
 */
const SEND_TO_EACH_AFTER_MS = 2000;

export async function setPause(
  context: AdminContext,
  config: ClusterConfig,
  paused: boolean,
  { node, force = false }: { readonly node?: string | undefined; readonly force?: boolean },
): Promise<PauseJson> {
  const tls = await requireClientTls(context, config, node);
  if (!paused && !force) refuseIfUninstalled(await fetchAllStatuses(config, tls));
  const number = await sendPauseRequest(context, config, tls, paused, node);
  const deadline = deadlineAfter(PROPAGATION_TIMEOUT_MS);
  let sendToEachAfterMs = SEND_TO_EACH_AFTER_MS;
  for (;;) {
    const responses = await fetchAllStatuses(config, tls);
    const applied = responses.filter(({ status }) => status?.paused === paused);
    const behind = responses.filter(({ status }) => status !== null && status.paused !== paused);
    if (behind.length === 0 || deadline.hasPassed()) {
      const missing = responses.filter((a) => !applied.includes(a));
      const ok = behind.length === 0 && applied.length > 0;
      return { schema: "quorate.pause/1", ok, paused, number, kept_by: idsOf(applied), missing: idsOf(missing) };
    }
    if (deadline.elapsedMs() > sendToEachAfterMs) {
      sendToEachAfterMs = Number.POSITIVE_INFINITY;
      for (const id of idsOf(behind)) await sendPauseRequest(context, config, tls, paused, id);
    }
    await sleep(POLL_INTERVAL_MS);
  }
}

/** Sends the request to the first sidecar that accepts it. The sidecars propagate it to each other. */
async function sendPauseRequest(
  context: AdminContext,
  config: ClusterConfig,
  tls: TlsMaterial | null,
  paused: boolean,
  first: string | undefined,
): Promise<number> {
  const recipients = [...config.nodes].sort((a, b) => Number(b.id === first) - Number(a.id === first));
  const reasons: string[] = [];
  for (const node of recipients) {
    const { id } = node;
    const to = { ...requestTarget(config, node, tls), deadlineMs: REQUEST_TIMEOUT_MS };
    const reply = await sendAdminRequest(to, ADMIN_CALLS.setPause, paused);
    if (reply.ok) {
      context.stderr.write(`${id} stored the request and is propagating it to the other nodes\n`);
      return reply.result.pause.number;
    }
    reasons.push(`${id}: ${reply.reason}`);
  }
  throw new CommandFailed(
    EXIT.unreachable,
    "no_sidecar_answered",
    `no sidecar accepted the request to pause or resume automatic failover: ${reasons.join("; ")}`,
  );
}

function idsOf(responses: readonly StatusResponse[]): string[] {
  return responses.map(({ id }) => id);
}
