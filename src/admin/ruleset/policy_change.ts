/** Changes the durability policy, optionally together with the members. */

import { type ClusterConfig, membersOf } from "../../config/cluster_config.js";
import type { MemberOrder, RulesOrder, RulesPlan } from "../../core/messages/operators.js";
import { giveOrder, ORDERS } from "../../transport/order_client.js";
import { type AdminContext, type Cluster, type Interrupts, writeLines } from "../context.js";
import { causeOf } from "../sidecars/requests.js";
import { askLeader, findLeader, type Outcome, type RulesAsked } from "./change.js";
import { mustBeKnown } from "./membership.js";

interface PolicyChange extends Pick<RulesOrder, "policy" | "join" | "remove" | "waitMs" | "dryRun"> {
  /** The configuration file that supplies the member settings. */
  readonly file: ClusterConfig | null;
  /** The policy or file name as the user typed it, for messages and the history. */
  readonly argument: string;
  readonly reason: string;
}

/** Returns null if interrupted by Ctrl-C. */
export async function setPolicy(
  context: AdminContext,
  { config, tls }: Cluster,
  change: PolicyChange,
  interrupts: Interrupts,
): Promise<{ outcome: Outcome; plan: RulesPlan | null } | null> {
  const { policy, file, argument, join, remove, waitMs, reason, dryRun } = change;
  const { status } = await findLeader({ config, tls });
  mustBeKnown(config, [status], remove);
  const cohort = [...(status.ruleset?.cohort ?? []).filter((id) => !remove.includes(id)), ...join];
  if (file !== null) for (const line of nodesThatDiffer(file, cohort)) writeLines(context.stderr, line);
  const cause = `policy set ${argument}: ${causeOf(context, reason)}`;
  const request: RulesOrder = {
    policy,
    members: file === null ? [] : membersIn(file, cohort),
    join,
    remove,
    waitMs,
    cause,
    dryRun,
  };
  const order = (what: string | null, sent: RulesOrder): RulesAsked => ({
    config,
    tls,
    what,
    waitMs: sent.waitMs,
    cause,
    joins: join[0] ?? null,
    order: (to, signal) => giveOrder(to, ORDERS.changeRules, sent, signal),
  });
  const planned = await askLeader(context, order(null, { ...request, dryRun: true, waitMs: 0 }), interrupts);
  const ordered =
    dryRun || planned === null ? planned : await askLeader(context, order(`apply ${argument}`, request), interrupts);
  if (planned === null || ordered === null) return null;
  return { outcome: ordered.outcome, plan: planned.plan };
}

function membersIn(file: ClusterConfig, cohort: readonly string[]): MemberOrder[] {
  return membersOf(file.nodes)
    .filter(({ id }) => cohort.includes(id))
    .map(({ id, labels, lead, priority }) => ({ id, labels, eligible: lead, priority }));
}

/** Membership changes must be explicit: omitting a node from the file must not remove it. */
function nodesThatDiffer({ file, nodes }: ClusterConfig, cohort: readonly string[]): string[] {
  const named = membersOf(nodes).map(({ id }) => id);
  const extra = named.filter((id) => !cohort.includes(id));
  const unnamed = cohort.filter((id) => !named.includes(id));
  return [
    ...extra.map(
      (id) => `${file} lists ${id}, which is not a member and will not be added. Hint: use --join ${id} to add it.`,
    ),
    ...unnamed.map(
      (id) => `${file} does not list ${id}, which will remain a member. Hint: use --remove ${id} to remove it.`,
    ),
  ];
}
