/** Pauses or resumes automatic failover on all nodes. */

import { setTimeout as sleep } from "node:timers/promises";
import type { PauseJson } from "../../api/operation_schemas.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { deadlineAfter } from "../../platform/polling.js";
import type { TlsMaterial } from "../../tls/material.js";
import { giveOrder, ORDERS } from "../../transport/order_client.js";
import type { AdminContext } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { requireMaterial } from "../sidecars/certificates.js";
import { orderTo } from "../sidecars/requests.js";
import { type Answer, ask } from "../sidecars/status_query.js";

const ORDER_MS = 5000;
/** Longer than the pause state needs to reach all nodes and be persisted. */
const SPREAD_MS = 5000;
const LOOK_AGAIN_MS = 100;
/**
 * After this time, send the request to each node directly. It has propagated by then unless the first recipient is not
 * a member, because members accept the pause state only from members.
 */
const TELL_EACH_MS = 2000;

export async function setPause(
  context: AdminContext,
  config: ClusterConfig,
  paused: boolean,
  node: string | undefined,
): Promise<PauseJson> {
  const tls = await requireMaterial(context, config, node);
  const number = await give(context, config, tls, paused, node);
  const deadline = deadlineAfter(SPREAD_MS);
  let tellEachMs = TELL_EACH_MS;
  for (;;) {
    const answers = await ask(config, tls);
    const kept = answers.filter(({ status }) => status?.paused === paused);
    const behind = answers.filter(({ status }) => status !== null && status.paused !== paused);
    if (behind.length === 0 || deadline.hasPassed()) {
      const missing = answers.filter((a) => !kept.includes(a));
      const ok = behind.length === 0 && kept.length > 0;
      return { schema: "quorate.pause/1", ok, paused, number, kept_by: idsOf(kept), missing: idsOf(missing) };
    }
    if (deadline.elapsedMs() > tellEachMs) {
      tellEachMs = Number.POSITIVE_INFINITY;
      for (const id of idsOf(behind)) await give(context, config, tls, paused, id);
    }
    await sleep(LOOK_AGAIN_MS);
  }
}

/** Sends the request to the first sidecar that accepts it. The sidecars propagate it to each other. */
async function give(
  context: AdminContext,
  config: ClusterConfig,
  tls: TlsMaterial | null,
  paused: boolean,
  first: string | undefined,
): Promise<number> {
  const order = [...config.nodes].sort((a, b) => Number(b.id === first) - Number(a.id === first));
  const reasons: string[] = [];
  for (const node of order) {
    const { id } = node;
    const to = { ...orderTo(config, node, tls), deadlineMs: ORDER_MS };
    const reply = await giveOrder(to, ORDERS.setPause, paused);
    if (reply.ok) {
      context.stderr.write(
        `${id} stored the request (no. ${reply.result.pause.number}) and is propagating it to the other nodes\n`,
      );
      return reply.result.pause.number;
    }
    reasons.push(`${id}: ${reply.reason}`);
  }
  throw new CommandFailed(
    EXIT.nobodyAnswered,
    "no_sidecar_answered",
    `no sidecar accepted the request: ${reasons.join("; ")}`,
  );
}

function idsOf(answers: readonly Answer[]): string[] {
  return answers.map(({ id }) => id);
}
