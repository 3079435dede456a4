/** While a cluster follows another one, a failover to a node that lacks the last rows would lose them without a word. */

import type { StatusJson } from "../../api/schemas.js";
import type { RulesOrder } from "../../core/messages/operators.js";
import { giveOrder, ORDERS } from "../../transport/order_client.js";
import type { AdminContext, Cluster } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { causeOf } from "../sidecars/requests.js";
import { askLeader, findLeader, whyNotDone } from "./change.js";

const WAIT_MS = 10_000;

/** A node that was removed or given up may still stand in the configuration, and in the notes of a move. */
function membersAmong(nodes: readonly string[], { ruleset }: StatusJson): readonly string[] {
  return nodes.filter((id) => ruleset?.cohort.includes(id));
}

/** The nodes that could take over from today's leader. */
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
  const cause = causeOf(context, eligible ? "a move of databases is over" : "a move of databases begins");
  const request: RulesOrder = { policy: null, members, join: [], remove: [], waitMs: WAIT_MS, cause, dryRun: false };
  const what = `let ${nodes.join(" and ")} ${eligible ? "lead again" : "not lead, until the move is over"}`;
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
