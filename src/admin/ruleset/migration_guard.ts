/**
 * Prevents failover in a cluster that subscribes to another one, where promoting a node that lacks the latest rows
 * would silently lose them.
 */

import type { StatusJson } from "../../api/schemas.js";
import type { RulesOrder } from "../../core/messages/operators.js";
import { giveOrder, ORDERS } from "../../transport/order_client.js";
import type { AdminContext, Cluster } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { causeOf } from "../sidecars/requests.js";
import { askLeader, findLeader, whyNotDone } from "./change.js";

const WAIT_MS = 10_000;

/** A removed or force-removed node may still be listed in the configuration and in the migration state. */
function membersAmong(nodes: readonly string[], { ruleset }: StatusJson): readonly string[] {
  return nodes.filter((id) => ruleset?.cohort.includes(id));
}

/** The members that could replace the current leader. */
export async function successors(cluster: Cluster): Promise<readonly string[]> {
  const { leader, status } = await findLeader(cluster);
  const others = status.nodes.filter(({ id, eligible }) => id !== leader.id && eligible).map(({ id }) => id);
  return membersAmong(others, status);
}

export async function letLead(
  context: AdminContext,
  cluster: Cluster,
  named: readonly string[],
  eligible: boolean,
): Promise<void> {
  const nodes = named.length === 0 ? [] : membersAmong(named, (await findLeader(cluster)).status);
  if (nodes.length === 0) return;
  const members = nodes.map((id) => ({ id, eligible, labels: null, priority: null }));
  const cause = causeOf(context, eligible ? "online migration finished" : "online migration started");
  const request: RulesOrder = { policy: null, members, join: [], remove: [], waitMs: WAIT_MS, cause, dryRun: false };
  const what =
    `make ${nodes.join(" and ")} ` +
    `${eligible ? "eligible as leader again" : "ineligible as leader until the migration ends"}`;
  const asked = { ...cluster, what, cause, waitMs: WAIT_MS, joins: null };
  const ordered = await askLeader(
    context,
    { ...asked, order: (to, signal) => giveOrder(to, ORDERS.changeRules, request, signal) },
    process,
  );
  if (ordered === null) throw new CommandFailed(EXIT.interrupted, "interrupted", "interrupted");
  if (!ordered.outcome.ok)
    throw new CommandFailed(
      EXIT.failed,
      ordered.outcome.refusal?.code ?? "ruleset_change_failed",
      whyNotDone(ordered.outcome),
    );
}
