import type {
  AdoptionPlan,
  AdoptRequest,
  AdoptResult,
  CancelledOrder,
  CancelRequest,
  CancelResult,
  ChangeResult,
  CohortOrder,
  GiveUpRequest,
  HandoverRequest,
  HandoverResult,
  MemberOrder,
  OrderRefusal,
  OrderRefusalCode,
  PauseResult,
  ReloadRequest,
  ReloadResult,
  RestartRequest,
  RestartResult,
  RulesOrder,
  RulesPlan,
} from "../../core/messages/operators.js";
import * as pb from "../gen/quorate/v1/admin.js";
import { codec } from "./codec.js";
import { EDGE_LIMITS } from "./edge_limits.js";
import { enforced } from "./facts.js";
import { count, flag, leadable, nodeId, patience, systemIdentifier, text, trueOrAbsent, wordOf } from "./kinds.js";
import { Malformed } from "./malformed.js";
import { labels, policy, ruleset, rulesetNumber } from "./rules.js";
import { pause } from "./status.js";
import {
  arranged,
  type Case,
  listOf,
  type Message,
  message,
  named,
  oneOf,
  orAbsent,
  orEmpty,
  orNull,
  when,
} from "./table.js";

/** A record, so that the compiler checks that every code is listed. */
const CODES: Readonly<Record<OrderRefusalCode, true>> = {
  not_leader: true,
  handover_under_way: true,
  change_under_way: true,
  not_decided: true,
  target_unknown: true,
  target_not_eligible: true,
  target_leads: true,
  target_not_streaming: true,
  target_lags: true,
  target_without_vote: true,
  nobody_to_lead: true,
  not_possible: true,
  not_member: true,
  no_vote: true,
  no_cluster: true,
  stopping: true,
  cancelled: true,
  not_needed: true,
  not_gone: true,
  not_here: true,
  nothing_to_adopt: true,
  not_adoptable: true,
  cluster_exists: true,
  earlier_version: true,
  restart_under_way: true,
  no_postgres: true,
  not_running: true,
  no_leader: true,
  commits_would_wait: true,
  followers_first: true,
  leads_now: true,
  not_looked: true,
  setting_refused: true,
  would_not_start: true,
  too_slow: true,
  paused: true,
  invalid_ruleset: true,
  member_unknown: true,
  not_enforceable: true,
  not_connected: true,
  lease_not_held: true,
  joint_rules_not_in_force: true,
  configuration_refused: true,
  starts_anew: true,
  others_away: true,
  reload_under_way: true,
  needs_its_host: true,
};

const refusalLines = {
  code: wordOf(CODES, "is not known to this Quorate version"),
  reason: text,
  missing: listOf(nodeId, EDGE_LIMITS.members),
  nextStep: text,
};

const refusal = message<OrderRefusal, pb.ChangeRefusal>(refusalLines);
const handoverRefusal = message<OrderRefusal, pb.HandoverRefused>(refusalLines);

type Result = { readonly kind: string };
type Rest<T extends Result, K extends T["kind"]> = Omit<Extract<T, { readonly kind: K }>, "kind">;

/** The result with this `kind`. Its other fields are those of the message. */
function kind<T extends Result, K extends T["kind"], W>(word: K, fields: Message<Rest<T, K>, W>): Case<T, W> {
  return when<T, Rest<T, K>, W>(
    fields,
    (value) => (value.kind === word ? (value as unknown as Rest<T, K>) : undefined),
    (read) => ({ kind: word, ...read }) as unknown as T,
  );
}

/** Maps the whole message to one field of the result. */
const under = <K extends string, T, W>(key: K, inner: Message<T, W>): Message<Readonly<Record<K, T>>, W> =>
  arranged(
    inner,
    (value: Readonly<Record<K, T>>) => value[key],
    (read) => ({ [key]: read }) as Readonly<Record<K, T>>,
  );

const unknown = message<{ readonly reason: string; readonly nextStep: string }, pb.HandoverUnknown>({
  reason: text,
  nextStep: text,
});

export const handoverRequest = codec(
  "Handover",
  pb.HandoverRequest,
  message<Pick<HandoverRequest, "to" | "deadlineMs" | "cause" | "force">, pb.HandoverRequest>({
    to: orNull(nodeId),
    deadlineMs: patience,
    cause: text,
    force: trueOrAbsent,
  }),
);

type GiveUpOrder = HandoverRequest & { readonly giveUp: GiveUpRequest };

/**
 * A failover with force-removal has its own message, because an older version would ignore an added field and run a
 * plain failover.
 */
export const giveUpRequest = codec(
  "GiveUp",
  pb.GiveUpRequest,
  arranged(
    message<GiveUpRequest & Pick<HandoverRequest, "deadlineMs" | "cause">, pb.GiveUpRequest>(
      {
        nodes: listOf(nodeId, EDGE_LIMITS.members),
        policy: orNull(policy),
        deadlineMs: patience,
        cause: text,
      },
      ({ nodes }) => (nodes.length === 0 ? "nodes is empty" : undefined),
    ),
    ({ giveUp, deadlineMs, cause }: GiveUpOrder) => ({ ...giveUp, deadlineMs, cause }),
    ({ nodes, policy: rule, deadlineMs, cause }) => ({
      to: null,
      deadlineMs,
      cause,
      giveUp: { nodes, policy: rule },
    }),
  ),
);

export const adoptRequest = codec(
  "Adopt",
  pb.AdoptRequest,
  message<AdoptRequest, pb.AdoptRequest>({
    dryRun: flag,
    emptyUnlogged: flag,
    waitForClones: flag,
    deadlineMs: patience,
    cause: text,
  }),
);

type AdoptedNode = AdoptionPlan["nodes"][number];

const adoptionPlan = message<AdoptionPlan, pb.AdoptionPlan>({
  leader: nodeId,
  systemIdentifier,
  term: leadable,
  nodes: listOf(
    message<AdoptedNode, pb.AdoptedNode>({
      id: named("node", nodeId),
      does: wordOf({ leads: true, follows: true, clones: true }, "has an unknown value"),
    }),
    EDGE_LIMITS.members,
  ),
  toDo: orEmpty(
    listOf(
      message<NonNullable<AdoptionPlan["toDo"]>[number], pb.AdoptionStep>({ reason: text, nextStep: text }),
      EDGE_LIMITS.troubles,
    ),
  ),
});

type RefusedAdoption = Rest<AdoptResult, "refused">;

const refusedAdoption = arranged(
  message<OrderRefusal & { readonly plan: RefusedAdoption["plan"] }, pb.HandoverRefused>({
    ...refusalLines,
    plan: orAbsent(adoptionPlan),
  }),
  ({ refusal: of, plan }: RefusedAdoption) => ({ ...of, plan }),
  ({ plan, ...of }): RefusedAdoption => ({ refusal: of, ...(plan === undefined ? {} : { plan }) }),
);

const leads = { leader: nodeId, term: leadable };

const adoptResult = oneOf<AdoptResult, pb.HandoverResponse>("result", {
  done: kind("done", message<Rest<AdoptResult, "done">, pb.HandoverDone>(leads)),
  refused: kind("refused", refusedAdoption),
  failed: kind("failed", message<Rest<AdoptResult, "failed">, pb.HandoverFailed>({ ...leads, reason: text })),
  unknown: kind("unknown", unknown),
  planned: kind("planned", under("plan", adoptionPlan)),
});

export const adoptResponse = codec("Adopt response", pb.HandoverResponse, adoptResult);

export const handoverResponse = codec(
  "Handover response",
  pb.HandoverResponse,
  arranged(
    adoptResult,
    (result: HandoverResult) => result,
    (read) => {
      if (read.kind === "planned") throw new Malformed("result is a dry-run plan");
      return read;
    },
  ),
);

export const restartRequest = codec(
  "Restart",
  pb.RestartRequest,
  message<RestartRequest, pb.RestartRequest>({ force: flag, pendingOnly: flag, deadlineMs: patience, cause: text }),
);

export const restartResponse = codec(
  "Restart response",
  pb.RestartResponse,
  oneOf<RestartResult, pb.RestartResponse>("result", {
    done: kind("done", message<Rest<RestartResult, "done">, pb.RestartDone>({ ...leads, handedOver: flag })),
    notNeeded: kind("not_needed", message<Rest<RestartResult, "not_needed">, pb.RestartNotNeeded>({})),
    refused: kind("refused", under("refusal", handoverRefusal)),
    unknown: kind("unknown", unknown),
  }),
);

export const reloadRequest = codec(
  "Reload",
  pb.ReloadRequest,
  message<ReloadRequest, pb.ReloadRequest>({ force: flag, cause: text }),
);

export const reloadResponse = codec(
  "Reload response",
  pb.ReloadResponse,
  oneOf<ReloadResult, pb.ReloadResponse>("result", {
    begun: kind("begun", message<Rest<ReloadResult, "begun">, pb.ReloadBegun>({})),
    refused: kind("refused", under("refusal", handoverRefusal)),
  }),
);

/** Returns an error if a node appears twice in `join` and `remove`. */
function namedTwice({ join, remove }: CohortOrder): string | undefined {
  const named = [...join, ...remove];
  return new Set(named).size === named.length ? undefined : "a node appears twice in join and remove";
}

export const changeCohortRequest = codec(
  "ChangeCohort",
  pb.ChangeCohortRequest,
  message<CohortOrder, pb.ChangeCohortRequest>(
    {
      join: listOf(nodeId, EDGE_LIMITS.members),
      remove: listOf(nodeId, EDGE_LIMITS.members),
      waitMs: patience,
      cause: text,
    },
    (order) => (order.join.length + order.remove.length === 0 ? "join and remove are both empty" : namedTwice(order)),
  ),
);

type Labels = NonNullable<MemberOrder["labels"]>;

const labelled = arranged(
  message<{ readonly labels: Labels }, pb.Labels>({ labels }),
  (of: Labels) => ({ labels: of }),
  (read) => read.labels,
);

const memberOrder = message<MemberOrder, pb.MemberChange>({
  id: nodeId,
  labels: orNull(labelled),
  eligible: orNull(flag),
  priority: orNull(count),
});

export const changeRulesRequest = codec(
  "ChangeRules",
  pb.ChangeRulesRequest,
  message<RulesOrder, pb.ChangeRulesRequest>(
    {
      policy: orNull(policy),
      members: listOf(memberOrder, EDGE_LIMITS.members),
      join: listOf(nodeId, EDGE_LIMITS.members),
      remove: listOf(nodeId, EDGE_LIMITS.members),
      dryRun: flag,
      waitMs: patience,
      cause: text,
    },
    (order) => {
      const ids = new Set(order.members.map(({ id }) => id));
      return ids.size === order.members.length ? namedTwice(order) : "a node appears twice in members";
    },
  ),
);

type Enforcing = RulesPlan["enforced"][keyof RulesPlan["enforced"]];

const rulesPlan = arranged(
  message<
    Omit<RulesPlan, "enforced"> & {
      readonly enforcedBefore: Enforcing;
      readonly enforcedJoint: Enforcing;
      readonly enforcedAfter: Enforcing;
    },
    pb.RulesPlan
  >({
    before: ruleset,
    after: ruleset,
    enforcedBefore: orNull(enforced),
    enforcedJoint: orNull(enforced),
    enforcedAfter: orNull(enforced),
    refusal: orNull(refusal),
  }),
  ({ enforced: { before, joint, after }, ...plan }: RulesPlan) => ({
    ...plan,
    enforcedBefore: before,
    enforcedJoint: joint,
    enforcedAfter: after,
  }),
  ({ enforcedBefore: before, enforcedJoint: joint, enforcedAfter: after, ...plan }) => ({
    ...plan,
    enforced: { before, joint, after },
  }),
);

export const changeCohortResponse = codec(
  "ChangeCohort response",
  pb.ChangeCohortResponse,
  oneOf<ChangeResult, pb.ChangeCohortResponse>("result", {
    done: kind("done", under("number", rulesetNumber)),
    refused: kind("refused", under("refusal", refusal)),
    voided: kind("voided", under("refusal", refusal)),
    unknown: kind("unknown", unknown),
    planned: kind("planned", under("plan", rulesPlan)),
  }),
);

export const setPauseRequest = codec(
  "SetPause",
  pb.SetPauseRequest,
  arranged(
    message<{ readonly paused: boolean }, pb.SetPauseRequest>({ paused: flag }),
    (paused: boolean) => ({ paused }),
    (read) => read.paused,
  ),
);

export const setPauseResponse = codec(
  "SetPause response",
  pb.SetPauseResponse,
  message<PauseResult, pb.SetPauseResponse>({ pause }),
);

export const cancelOrderRequest = codec(
  "CancelOrder",
  pb.CancelOrderRequest,
  message<CancelRequest, pb.CancelOrderRequest>({ cause: orNull(text) }),
);

/** A node runs at most a ruleset change, a leader change and a restart at the same time. */
const ORDERS_MAX = 3;

const cancelled = message<CancelledOrder, pb.CancelledOrder>({ order: text, takenBack: flag, reason: text });

export const cancelOrderResponse = codec(
  "CancelOrder response",
  pb.CancelOrderResponse,
  message<CancelResult, pb.CancelOrderResponse>({ orders: listOf(cancelled, ORDERS_MAX) }),
);
