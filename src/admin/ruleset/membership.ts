/** Adds or removes a member, after checking its name and the consequences. */

import type { CohortJson } from "../../api/ruleset_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { faultOfRules } from "../../core/quorum/fault_of_rules.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import { outlookText, rulesShown } from "../../core/status/outlook.js";
import { giveOrder, ORDERS } from "../../transport/order_client.js";
import { FOUNDED_ADVICE } from "../analysis/warnings.js";
import type { AdminContext, Cluster, Interrupts, Person } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { ask, best } from "../sidecars/status_query.js";
import { askLeader, findLeader, NOTHING, type Outcome } from "./change.js";

/**
 * Refuses a name that is neither configured nor known to any node. It is probably a typo, and waiting for it would
 * block other requests.
 */
function unknownNode(config: ClusterConfig, status: StatusJson, id: string): CohortJson["refusal"] {
  const known = [...new Set([...status.nodes, ...config.nodes].map((node) => node.id))].sort();
  if (known.includes(id)) return null;
  return {
    code: "member_unknown",
    reason:
      `unknown node ${id}: not listed in ${config.file} and not known to any sidecar; the known nodes are ` +
      `${known.join(", ")}`,
    missing: [id],
    next_step:
      "check the name. For a new node, start its sidecar first with a configuration file that lists it, or add " +
      `${id} to ${config.file}`,
  };
}

/** @throws with exit code 64 for the first name that is neither configured nor known to any node. */
export function mustBeKnown(config: ClusterConfig, statuses: readonly StatusJson[], ids: readonly string[]): void {
  const nodes = [...config.nodes, ...statuses.flatMap((status) => status.nodes)];
  const known = [...new Set(nodes.map(({ id }) => id))].sort();
  const unknown = ids.find((id) => !known.includes(id));
  if (unknown === undefined) return;
  throw new CommandFailed(
    EXIT.usage,
    "unknown_node",
    `unknown node ${unknown}: not listed in ${config.file} and not known to any sidecar; nothing was changed. ` +
      `Hint: use one of ${known.join(", ")}.`,
  );
}

/** The consequences to show before the confirmation prompt. Empty if the node is not a member. */
function consequencesOfRemoval(status: StatusJson, id: string): string[] {
  const { ruleset, leader } = status;
  if (ruleset === null || !ruleset.cohort.includes(id)) return [];
  const left = ruleset.cohort.filter((member) => member !== id);
  const rules = rulesShown(status, id);
  const outlook = rules === null ? null : (faultOfRules(rules)?.reason ?? outlookText(rules));
  const leaves =
    id === leader ? [`${id} is the leader: its clients will be disconnected and another member will be elected`] : [];
  return [
    ...leaves,
    `${left.join(" and ")} ${left.length === 1 ? "remains" : "remain"}${outlook === null ? "" : `: ${outlook}`}`,
  ];
}

export function isMember({ ruleset }: StatusJson, id: string): boolean {
  return ruleset?.cohort.includes(id) ?? false;
}

export type Verb = "join" | "remove";

export interface Asked extends Cluster {
  readonly verb: Verb;
  readonly node: string;
  readonly waitMs: number;
  readonly cause: string;
}

/** Returns null if interrupted by Ctrl-C. */
export async function changeMembership(
  context: AdminContext,
  asked: Asked,
  confirmed: boolean,
  person: Person,
): Promise<Reported | null> {
  const { config, verb, node } = asked;
  const { leader, status } = await findLeader(asked);
  const unknown = unknownNode(config, status, node);
  const nothing = { ...NOTHING, asked: leader.id, took_ms: 0, next_step: null };
  if (unknown !== null) return { ...nothing, refusal: unknown };
  const agreed = verb === "join" || confirmed || (await mayRemove(person, status, node));
  if (!agreed) throw new CommandFailed(EXIT.refused, "not_confirmed", "not confirmed; nothing was changed");
  const outcome = await orderCohortOf(context, asked, person.interrupts);
  if (outcome === null) return null;
  if (verb === "remove" && outcome.ok && !isMember(status, node))
    context.stderr.write(`${node} was not a member; nothing was changed\n`);
  return outcome;
}

/** Without a terminal, as in a script, no confirmation is required. */
async function mayRemove({ answerer }: Person, status: StatusJson, node: string): Promise<boolean> {
  if (!answerer.isTty || !isMember(status, node)) return true;
  return answerer.yes([...consequencesOfRemoval(status, node), `remove ${node} from the cluster?`].join("\n"));
}

export type Reported = Outcome & Pick<CohortJson, "next_step">;

/** Returns null if interrupted by Ctrl-C. */
async function orderCohortOf(context: AdminContext, asked: Asked, interrupts: Interrupts): Promise<Reported | null> {
  const { verb, node, waitMs, cause } = asked;
  const request = { join: [], remove: [], [verb]: [node], waitMs, cause };
  const ordered = await askLeader(
    context,
    {
      ...asked,
      what: `${verb === "join" ? "add" : "remove"} ${node}`,
      joins: node,
      order: (to, signal) => giveOrder(to, ORDERS.changeCohort, request, signal),
    },
    interrupts,
  );
  if (ordered === null) return null;
  const { outcome } = ordered;
  return { ...outcome, next_step: outcome.ok ? await whatToWrite(asked) : null };
}

/** Sidecars never edit configuration files, and wiped nodes with stale files could bootstrap a second cluster. */
async function whatToWrite({ config, tls }: Asked): Promise<string> {
  const status = best(await ask(config, tls));
  const cohort = status?.ruleset?.cohort ?? [];
  const places = cohort.map((id) => {
    const node = status?.nodes.find((one) => one.id === id);
    return node === undefined ? id : `${id} (${node.host}${hasPostgres(node) ? "" : ", witness: true"})`;
  });
  return `${FOUNDED_ADVICE}${places.length === 0 ? "" : `: ${places.join(", ")}`}`;
}
