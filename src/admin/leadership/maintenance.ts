/** Maintenance mode: makes a node ineligible as leader, and eligible again afterwards. */

import type { StatusJson } from "../../api/schemas.js";
import { membersOf, type NodeConfig } from "../../config/cluster_config.js";
import type { RulesOrder } from "../../core/messages/operators.js";
import { giveOrder, ORDERS } from "../../transport/order_client.js";
import { whatIf } from "../analysis/what_if.js";
import type { AdminContext, Cluster, Person } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { askLeader, findLeader, NOTHING, type Outcome } from "../ruleset/change.js";
import { replyUnlessInterrupted } from "../sidecars/cancellation.js";
import { causeOf, orderTo } from "../sidecars/requests.js";
import { outcomeOf } from "./handover.js";

const WAIT_MS = 10_000;
/** The leader may respond to a switchover some time after its deadline. */
const ANSWER_MARGIN_MS = 30_000;

export interface MaintenanceSettings {
  readonly end?: boolean;
  readonly force?: boolean;
  readonly reason: string;
}

/** Resolves to null if interrupted by Ctrl-C. `done` holds the lines to print on success. */
type Step = (
  context: AdminContext,
  cluster: Cluster,
  node: NodeConfig,
  options: MaintenanceSettings,
  person: Person,
) => Promise<{ readonly outcome: Outcome; readonly done: readonly string[] } | null>;

export const beginMaintenance: Step = async (context, cluster, node, options, person) => {
  const { leader, status } = await findLeader(cluster);
  const without = withoutNode(status, node.id);
  if (without.writes === "stop" && options.force !== true) {
    const next = "restore the other nodes first (see quorate status), or use --force";
    return { outcome: refused(leader.id, "writes_would_stop", without.says, next), done: [] };
  }
  if (leader.id === node.id) {
    const stuck = await handOver(context, cluster, node, options, person);
    if (stuck === "interrupted") return null;
    if (stuck !== null) return { outcome: stuck, done: [] };
  }
  const outcome = await mayLead(context, cluster, node, { ...options, eligible: false }, person);
  if (outcome === null) return null;
  const says = withoutNode((await findLeader(cluster)).status, node.id).says;
  const done = mayEverLead(cluster, node)
    ? [
        `${node.id} is in maintenance mode and cannot become leader; ${says}`,
        `Hint: when the work is done, run quorate maintenance ${node.id} --end`,
      ]
    : [
        `${node.id} is configured never to become leader; ${says}`,
        "Hint: you can start the work now; this node does not need --end afterwards.",
      ];
  return { outcome, done };
};

function mayEverLead({ config }: Cluster, { id }: NodeConfig): boolean {
  return membersOf(config.nodes).find((written) => written.id === id)?.lead === true;
}

export const endMaintenance: Step = async (context, cluster, node, options, person) => {
  if (!mayEverLead(cluster, node)) {
    const reason = `${node.id} is configured in ${cluster.config.file} never to become leader`;
    const next = "no action is needed; this node does not need --end";
    return { outcome: refused(node.id, "never_leads", reason, next), done: [] };
  }
  const outcome = await mayLead(context, cluster, node, { ...options, eligible: true }, person);
  return outcome === null ? null : { outcome, done: [`${node.id} is eligible as leader again`] };
};

function withoutNode(status: StatusJson, id: string) {
  const found = whatIf(status, [{ node: id }]);
  if (!found.ok)
    throw new CommandFailed(
      EXIT.refused,
      "maintenance_refused",
      `request refused, nothing was changed: ${found.reason}`,
    );
  return found.answer;
}

function refused(asked: string, code: string, reason: string, next_step: string): Outcome {
  return { ...NOTHING, asked, took_ms: 0, refusal: { code, reason, missing: [], next_step } };
}

/** Switches over to another node. Returns null on success, otherwise the failure. */
async function handOver(
  context: AdminContext,
  { config, tls }: Cluster,
  node: NodeConfig,
  { reason, force }: MaintenanceSettings,
  { interrupts }: Person,
): Promise<Outcome | "interrupted" | null> {
  const { id } = node;
  context.stderr.write(`${id} is the leader: switching over to the best candidate first\n`);
  const to = { ...orderTo(config, node, tls), deadlineMs: WAIT_MS + ANSWER_MARGIN_MS };
  const cause = `maintenance of ${id}: ${causeOf(context, reason)}`;
  const ends = force === true ? { force } : {};
  const reply = await replyUnlessInterrupted({
    context,
    interrupts,
    to,
    cause,
    order: (signal) => giveOrder(to, ORDERS.switchover, { to: null, deadlineMs: WAIT_MS, cause, ...ends }, signal),
  });
  if (reply === null) return "interrupted";
  const failed = (why: string): Outcome => ({ ...NOTHING, asked: id, took_ms: 0, reason: why });
  if (!reply.ok)
    return failed(`${id} did not report the outcome of the switchover: ${reply.reason}. Hint: run quorate status.`);
  const { ok, leader, refusal, reason: why } = outcomeOf(reply.result);
  if (refusal !== null)
    return refused(id, refusal.code, `could not switch over from leader ${id}: ${refusal.reason}`, refusal.next_step);
  if (ok && leader !== id) return null;
  return failed(`${id} is still the leader: ${why ?? "no other node was elected"}. Hint: run the command again.`);
}

/** Returns null if interrupted by Ctrl-C. */
async function mayLead(
  context: AdminContext,
  { config, tls }: Cluster,
  { id }: NodeConfig,
  { eligible, reason, end: ends }: MaintenanceSettings & { readonly eligible: boolean },
  { interrupts }: Person,
): Promise<Outcome | null> {
  const cause = `${ends === true ? "end of the " : ""}maintenance of ${id}: ${causeOf(context, reason)}`;
  const members = [{ id, eligible, labels: null, priority: null }];
  const request: RulesOrder = {
    policy: null,
    members,
    join: [],
    remove: [],
    waitMs: WAIT_MS,
    cause,
    dryRun: false,
  };
  const what = `make ${id} ${eligible ? "eligible as leader again" : "ineligible as leader"}`;
  const asked = { config, tls, what, cause, waitMs: WAIT_MS, joins: null };
  const ordered = await askLeader(
    context,
    { ...asked, order: (to, signal) => giveOrder(to, ORDERS.changeRules, request, signal) },
    interrupts,
  );
  return ordered?.outcome ?? null;
}
