/** Adds or removes a member, after checking its name and the consequences. */

import * as z from "zod";
import { bootstrappedHint } from "../../../admin_client/analysis/warnings.js";
import { fetchRunningConfig } from "../../../admin_client/configuration/running_config.js";
import { requireConfirmation } from "../../../admin_client/confirmation.js";
import type { AdminContext, Cluster } from "../../../admin_client/context.js";
import { confirmLosses, refuseUnfitSuccessors } from "../../../admin_client/leadership/consent.js";
import {
  EMPTY_CHANGE_OUTCOME,
  findLeader,
  type Outcome,
  requestRulesetChange,
} from "../../../admin_client/leadership/ruleset_change.js";
import { fetchAllStatuses, mostCurrentStatus } from "../../../admin_client/sidecars/status_query.js";
import { hasPostgres } from "../../../core/status/cluster_state.js";
import { ADMIN_CALLS, sendAdminRequest } from "../../../grpc/admin_request_client.js";
import type { MembershipJson } from "../../../json_output/membership.js";
import type { StatusJson } from "../../../json_output/schemas.js";
import { inKubernetes } from "../../../platform/deployment.js";
import { isMember, refuseUnknownNode } from "../decide.js";
import { consequencesOfRemoval } from "../text/changes.js";
import { checkAutomaticMembership } from "./automatic_guard.js";

export type MembershipAction = "join" | "remove";

export interface MembershipChange extends Cluster {
  readonly verb: MembershipAction;
  readonly node: string;
  readonly singleNode?: boolean | undefined;
  readonly waitMs: number;
  readonly cause: string;
}

/** Returns null if interrupted by Ctrl-C. */
export async function changeMembership(
  context: AdminContext,
  change: MembershipChange,
  options: { readonly yes?: boolean },
): Promise<MembershipOutcome | null> {
  const { config, verb, node } = change;
  const { leader, status } = await findLeader(change);
  const unknown = refuseUnknownNode(config, status, node);
  const nothing = { ...EMPTY_CHANGE_OUTCOME, asked: leader.id, took_ms: 0, next_step: null };
  if (unknown !== null) return { ...nothing, refusal: unknown };
  const manual = { join: [], remove: [], [verb]: [node], policy: null, members: [] };
  const reverted = await checkAutomaticMembership(change, leader, manual);
  if (reverted !== null) return { ...nothing, refusal: reverted };
  const removesLeader = verb === "remove" && node === status.leader;
  const eligible = status.nodes.filter((each) => each.eligible && each.id !== node && isMember(status, each.id));
  const unfit = removesLeader
    ? refuseUnfitSuccessors(
        status,
        eligible.map(({ id }) => id),
      )
    : null;
  if (unfit !== null) return { ...nothing, refusal: unfit };
  // On a terminal, the question below covers the losses.
  if (removesLeader) await confirmLosses(context, status, { yes: context.prompter.isTty || options.yes });
  // Without a terminal, as in a script, the removal itself needs no confirmation.
  if (verb === "remove" && isMember(status, node) && context.prompter.isTty) {
    const question = [...consequencesOfRemoval(status, node), `remove ${node} from the cluster?`].join("\n");
    await requireConfirmation(context, options, { question });
  }
  const outcome = await requestMembershipChange(context, change);
  if (outcome === null) return null;
  if (verb === "remove" && outcome.ok && !isMember(status, node))
    context.stderr.write(`${node} was not a member; nothing was changed\n`);
  return outcome;
}

export type MembershipOutcome = Outcome & Pick<MembershipJson, "next_step">;

/** Returns null if interrupted by Ctrl-C. */
async function requestMembershipChange(
  context: AdminContext,
  change: MembershipChange,
): Promise<MembershipOutcome | null> {
  const { verb, node, singleNode, waitMs, cause } = change;
  const request = { join: [], remove: [], [verb]: [node], singleNode, waitMs, cause };
  const changeResponse = await requestRulesetChange(context, {
    ...change,
    description: `${verb === "join" ? "add" : "remove"} ${node}`,
    joiningNode: verb === "join" ? node : null,
    send: (to, signal) => sendAdminRequest(to, ADMIN_CALLS.changeCohort, request, signal),
  });
  if (changeResponse === null) return null;
  const { outcome } = changeResponse;
  return { ...outcome, next_step: outcome.ok ? await configUpdateHint(change) : null };
}

/** Sidecars never edit configuration files, and wiped nodes with stale files could bootstrap a second cluster. */
async function configUpdateHint(change: MembershipChange): Promise<string | null> {
  const status = mostCurrentStatus(await fetchAllStatuses(change.config, change.tls));
  const memberIds = status?.ruleset?.cohort ?? [];
  const entries = memberIds.map((id) => {
    const node = status?.nodes.find((entry) => entry.id === id);
    return node === undefined ? id : `${id} (${node.host}${hasPostgres(node) ? "" : ", witness: true"})`;
  });
  if (change.verb === "join" && status !== null) {
    const files = await Promise.all(memberIds.map((id) => loadedFile(change, status, id)));
    const steps = memberIds.flatMap((member, index) => {
      const lacking = files.filter(({ lists }) => !lists(member)).map(({ id }) => id);
      return lacking.length === 0 ? [] : [`add ${entries[index]} to the configuration file of ${lacking.join(", ")}`];
    });
    if (inKubernetes()) return steps.length === 0 ? null : `${bootstrappedHint()}: ${entries.join(", ")}`;
    return steps.length === 0 ? null : `${steps.join("; ")}; then reload the nodes`;
  }
  if (entries.length === 1) entries.push("with `single_node: true`");
  return `${bootstrappedHint()}${entries.length === 0 ? "" : `: ${entries.join(", ")}`}`;
}

const fileShape = z.object({ nodes: z.array(z.object({ id: z.string() })) });

/** What a member has loaded. If that is unknown, its file is assumed to lack only the joining node. */
async function loadedFile({ config, tls, node: joining }: MembershipChange, status: StatusJson, id: string) {
  const node = config.nodes.find((each) => each.id === id);
  const reply = node && (await fetchRunningConfig(config, node, tls));
  const { data } = fileShape.safeParse(reply?.ok ? reply.running.values : null);
  const bootstrapNodes = status.nodes.find((each) => each.id === id)?.founds;
  const listed = data?.nodes.map((each) => each.id) ?? bootstrapNodes;
  const lists = (member: string) => member === id || (listed?.includes(member) ?? member !== joining);
  return { id, lists };
}
