/** Adds or removes a member. */

import type { CohortJson } from "../../api/ruleset_schemas.js";
import type { StatusJson } from "../../api/schemas.js";
import { hasPostgres } from "../../core/status/cluster_state.js";
import { giveOrder, ORDERS } from "../../transport/order_client.js";
import { FOUNDED_ADVICE } from "../analysis/warnings.js";
import type { AdminContext, Interrupts, Person } from "../context.js";
import { CommandFailed, EXIT } from "../errors.js";
import { ask, best } from "../sidecars/status_query.js";
import { askLeader, type Cluster, findLeader, NOTHING, type Outcome } from "./change.js";
import { consequencesOfRemoval, isMember, unknownNode } from "./membership.js";

export type Verb = "join" | "remove";

export interface Asked extends Cluster {
  readonly verb: Verb;
  readonly node: string;
  readonly waitMs: number;
  readonly cause: string;
}

/** Null after a Ctrl-C. */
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
  if (!agreed) throw new CommandFailed(EXIT.refused, "not_confirmed", "nothing was changed");
  const outcome = await orderCohortOf(context, asked, person.interrupts);
  if (outcome === null) return null;
  if (verb === "remove" && outcome.ok && !isMember(status, node))
    context.stderr.write(`${node} was no member: nothing was changed\n`);
  return outcome;
}

/** A script, which has no terminal, is not asked: it knows what it does. */
async function mayRemove({ answerer }: Person, status: StatusJson, node: string): Promise<boolean> {
  if (!answerer.isTty || !isMember(status, node)) return true;
  return answerer.yes([...consequencesOfRemoval(status, node), `remove ${node} from the cluster?`].join("\n"));
}

export type Reported = Outcome & Pick<CohortJson, "next_step">;

/** Null if the person at the terminal has interrupted it. */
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

/** No sidecar edits a configuration file, and wiped nodes with stale files could found a second cluster. */
async function whatToWrite({ config, tls }: Asked): Promise<string> {
  const status = best(await ask(config, tls));
  const cohort = status?.ruleset?.cohort ?? [];
  const places = cohort.map((id) => {
    const node = status?.nodes.find((one) => one.id === id);
    return node === undefined ? id : `${id} (${node.host}${hasPostgres(node) ? "" : ", witness: true"})`;
  });
  return `${FOUNDED_ADVICE}${places.length === 0 ? "" : `: ${places.join(", ")}`}`;
}
