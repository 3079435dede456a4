/**
 * Decides whether the nodes' replies permit a restore (design/bootstrap.md#restores). As in an election, the
 * same function evaluates the statuses first and the promises afterwards.
 */

import type { AdminRefusal } from "../messages/admin_requests.js";
import type { ReplacedState } from "../messages/restore.js";
import { enforcementFor } from "../quorum/enforcement.js";
import { effectiveRecordsOf, effectiveRulesetsOf } from "../ruleset/effective_rulesets.js";
import {
  BOOTSTRAP_DISABLED,
  type InitialRuleset,
  initialRulesetText,
  memberOf,
  type NodeId,
  type Ruleset,
  type RulesetRecord,
  withoutBootstrapHold,
} from "../ruleset/ruleset.js";
import type { NodeReply } from "../state/election.js";
import { comparePositions, isEmptyPosition, POSITION_EMPTY, type Term } from "../wal/position.js";
import { buildInitialRuleset, isReplayed } from "./decide.js";

export interface RestoreFacts {
  readonly self: NodeId;
  readonly term: Term;
  readonly initial: InitialRuleset;
  readonly bootstrap: boolean;
}

export type RestoreDecision =
  | { readonly ok: true; readonly records: readonly RulesetRecord[]; readonly replaced: ReplacedState | null }
  /** With `mayChange`, further replies may remove the obstacle. */
  | { readonly ok: false; readonly refusal: AdminRefusal; readonly mayChange: boolean };

type Refused = Extract<RestoreDecision, { ok: false }>;

export function decideRestore(replies: readonly NodeReply[], facts: RestoreFacts): RestoreDecision {
  return facts.bootstrap ? decideBootstrap(replies, facts) : decideReplacement(replies, facts);
}

function decideReplacement(all: readonly NodeReply[], { self }: RestoreFacts): RestoreDecision {
  const replies = all.filter((reply) => !reply.unknownNode);
  const position = replies.reduce(
    (newest, reply) => (comparePositions(reply.position, newest) > 0 ? reply.position : newest),
    POSITION_EMPTY,
  );
  const newest = replies.filter((reply) => comparePositions(reply.position, position) === 0);
  const replayed = newest.find(isReplayed);
  const records = (replayed ?? newest[0])?.rulesets ?? [];
  const rules = effectiveRulesetsOf(records);
  if (rules === undefined)
    return pending("no_cluster", "no reachable node has the cluster's data", [], "start all nodes, then retry");
  const obstacle = checkMembers(rules.newest, replies, self);
  if (obstacle !== null) return obstacle;
  if (replayed === undefined)
    return pending("too_slow", "no node has replayed the newest WAL", idsOf(newest), "retry with a longer timeout");
  if (rules.effectiveRulesets.length > 1)
    return refused("change_under_way", "a ruleset change is undecided", [], "wait until it has finished, then retry");
  const holders = idsOf(newest).filter((id) => memberOf(rules.newest, id)?.witness !== true);
  if (holders.length === 0)
    return refused(
      "not_possible",
      `the newest WAL is only on ${idsOf(newest).join(" and ")}, and a restore cannot be undone from a witness`,
      idsOf(newest),
      "wait until quorate status shows a leader, then retry",
    );
  return { ok: true, records: effectiveRecordsOf(records), replaced: { position, holders } };
}

/**
 * Like any bootstrap, it needs all configured nodes, all empty (design/invariants.md#h9).
 *
 * Example: n1 and n2 have new disks, and n3 is unreachable. n3 may have commits that the archive lacks, so the two must
 * not start a cluster from the backup, although they are a majority.
 */
function decideBootstrap(replies: readonly NodeReply[], { self, term, initial }: RestoreFacts): RestoreDecision {
  const holders = idsOf(replies.filter((reply) => !isEmptyPosition(reply.position)));
  if (holders.length > 0)
    return refused(
      "cluster_exists",
      `cannot bootstrap the cluster from a backup: there is data on ${holders.join(" and ")}`,
      holders,
      holders.every((id) => initial.nodes.some((node) => node.id === id && node.witness === true))
        ? "a witness's WAL is not restored, and may have commits that the archive lacks. To accept their loss, " +
            `stop ${holders.join(" and ")}, move data_dir aside and keep it, start the sidecar, then repeat the command`
        : "check quorate status, then repeat the command",
    );
  const ruleset = buildInitialRuleset(initial, replies);
  const obstacle = checkMembers(ruleset, replies, self);
  if (obstacle !== null) return obstacle;
  const different = idsOf(replies.filter((reply) => !reply.unknownNode && hasOtherConfiguration(reply, initial)));
  if (different.length > 0)
    return refused(
      "configuration_refused",
      `the policy or node list on ${different.join(" and ")} differs from the configuration of ${self}`,
      different,
      "give all nodes the same configuration, then retry",
    );
  const record: RulesetRecord = { number: { term, subterm: 0 }, state: "proposed", ruleset, writtenBy: self };
  return { ok: true, records: [record], replaced: null };
}

/** A node that takes part in no automatic bootstrap does not report its configuration. */
function hasOtherConfiguration({ initial: text }: NodeReply, initial: InitialRuleset): boolean {
  return text !== BOOTSTRAP_DISABLED && withoutBootstrapHold(text) !== initialRulesetText(initial);
}

/**
 * A sufficient recruitment is not enough: every member must record that its data is to be kept.
 *
 * Example: n1 and n2 restore a backup while n3, which has the newest WAL, is down. On its return, n3 would treat that
 * WAL as an ordinary divergence and discard it, although an undo needs it.
 */
function checkMembers(ruleset: Ruleset, replies: readonly NodeReply[], self: NodeId): Refused | null {
  const members = replies.filter(({ id, incarnation }) => memberOf(ruleset, id)?.incarnation === incarnation);
  const missing = idsOf(ruleset.members).filter((id) => !idsOf(members).includes(id));
  if (missing.length > 0)
    return pending(
      "others_away",
      `a restore requires every member, but the WAL position of ${missing.join(" and ")} is unknown`,
      missing,
      "wait until quorate status shows no member as unreachable or starting, or remove the lost ones, then retry",
    );
  const nonVoters = idsOf(members.filter(({ voter }) => !voter));
  if (nonVoters.length > 0)
    return refused(
      "no_vote",
      `a restore requires every member's vote, but ${nonVoters.join(" and ")} cannot vote`,
      nonVoters,
      "check why_not in quorate status, then retry",
    );
  // No other node could catch up from this one, because their WAL has diverged.
  if (memberOf(ruleset, self)?.eligible !== true || !enforcementFor([ruleset], self).ok)
    return refused(
      "target_not_eligible",
      `${self} is not eligible to lead, so its data cannot become the cluster's state`,
      [self],
      `use another node, or make ${self} eligible`,
    );
  return null;
}

function idsOf(nodes: readonly { readonly id: NodeId }[]): NodeId[] {
  return nodes.map(({ id }) => id).sort();
}

function refused(code: AdminRefusal["code"], reason: string, missing: readonly NodeId[], nextStep: string): Refused {
  return { ok: false, refusal: { code, reason, missing, nextStep }, mayChange: false };
}

function pending(...args: Parameters<typeof refused>): Refused {
  return { ...refused(...args), mayChange: true };
}
