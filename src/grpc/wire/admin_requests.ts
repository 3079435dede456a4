import type {
  AdminRefusal,
  AdoptionPlan,
  AdoptRequest,
  AdoptResult,
  CancelOutcome,
  CancelRequest,
  CancelResult,
  ChangeResult,
  ForceRemoveRequest,
  HandoverRequest,
  HandoverResult,
  MembershipRequest,
  MemberUpdate,
  PauseResult,
  ReloadRequest,
  ReloadResult,
  RestartRequest,
  RestartResult,
  RulesetChangePlan,
  RulesetChangeRequest,
} from "../../core/messages/admin_requests.js";
import * as pb from "../gen/quorate/v1/admin.js";
import { handoverRefusal, handoverRefusalFields, kind, type Rest, refusal, under, unknown } from "./admin_results.js";
import { codec } from "./codec.js";
import { enforced } from "./facts.js";
import { homeSwitch, regionSettings } from "./home.js";
import {
  count,
  flag,
  leaderTerm,
  nodeId,
  requestTimeout,
  systemIdentifier,
  term,
  text,
  trueOrAbsent,
  wordOf,
} from "./kinds.js";
import { WIRE_LIMITS } from "./limits.js";
import { Malformed } from "./malformed.js";
import { labels, policy, ruleset, rulesetNumber } from "./rulesets.js";
import { pause } from "./status.js";
import { arranged, listOf, message, named, oneOf, orAbsent, orEmpty, orNull } from "./table.js";

export const handoverRequest = codec(
  "Handover",
  pb.HandoverRequest,
  message<
    Pick<HandoverRequest, "to" | "deadlineMs" | "cause" | "force" | "acceptsUnfit" | "confirmRegion">,
    pb.HandoverRequest
  >({
    to: orNull(nodeId),
    deadlineMs: requestTimeout,
    cause: text,
    force: trueOrAbsent,
    acceptsUnfit: trueOrAbsent,
    confirmRegion: orAbsent(text),
  }),
);

type ForceRemoveFailover = HandoverRequest & { readonly giveUp: ForceRemoveRequest };

/**
 * A failover with force-removal has its own message, because an older version would ignore an added field and run a
 * plain failover.
 */
export const forceRemoveRequest = codec(
  "GiveUp",
  pb.GiveUpRequest,
  arranged(
    message<ForceRemoveRequest & Pick<HandoverRequest, "deadlineMs" | "cause" | "acceptsUnfit">, pb.GiveUpRequest>(
      {
        nodes: listOf(nodeId, WIRE_LIMITS.members),
        policy: orNull(policy),
        archivedTimeline: orAbsent(term),
        stranded: orEmpty(listOf(nodeId, WIRE_LIMITS.members)),
        deadlineMs: requestTimeout,
        cause: text,
        acceptsUnfit: trueOrAbsent,
      },
      ({ nodes }) => (nodes.length === 0 ? "nodes is empty" : undefined),
    ),
    ({ giveUp, deadlineMs, cause, acceptsUnfit }: ForceRemoveFailover) => ({
      ...giveUp,
      deadlineMs,
      cause,
      acceptsUnfit,
    }),
    ({ deadlineMs, cause, acceptsUnfit, ...giveUp }) => ({
      to: null,
      deadlineMs,
      cause,
      ...(acceptsUnfit === true ? { acceptsUnfit } : {}),
      giveUp,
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
    deadlineMs: requestTimeout,
    cause: text,
  }),
);

type AdoptedNode = AdoptionPlan["nodes"][number];

const adoptionPlan = message<AdoptionPlan, pb.AdoptionPlan>({
  leader: nodeId,
  systemIdentifier,
  term: leaderTerm,
  nodes: listOf(
    message<AdoptedNode, pb.AdoptedNode>({
      id: named("node", nodeId),
      does: wordOf({ leads: true, follows: true, clones: true }, "has an unknown value"),
    }),
    WIRE_LIMITS.members,
  ),
  toDo: orEmpty(
    listOf(
      message<NonNullable<AdoptionPlan["toDo"]>[number], pb.AdoptionStep>({ reason: text, nextStep: text }),
      WIRE_LIMITS.problems,
    ),
  ),
});

type RefusedAdoption = Rest<AdoptResult, "refused">;

const refusedAdoption = arranged(
  message<AdminRefusal & { readonly plan: RefusedAdoption["plan"] }, pb.HandoverRefused>({
    ...handoverRefusalFields,
    plan: orAbsent(adoptionPlan),
  }),
  ({ refusal: of, plan }: RefusedAdoption) => ({ ...of, plan }),
  ({ plan, ...of }): RefusedAdoption => ({ refusal: of, ...(plan === undefined ? {} : { plan }) }),
);

const leaderFields = { leader: nodeId, term: leaderTerm };

const adoptResult = oneOf<AdoptResult, pb.HandoverResponse>("result", {
  done: kind("done", message<Rest<AdoptResult, "done">, pb.HandoverDone>(leaderFields)),
  refused: kind("refused", refusedAdoption),
  failed: kind("failed", message<Rest<AdoptResult, "failed">, pb.HandoverFailed>({ ...leaderFields, reason: text })),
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
  message<Omit<RestartRequest, "inPlace">, pb.RestartRequest>({
    force: flag,
    acceptsUnfit: trueOrAbsent,
    pendingOnly: flag,
    deadlineMs: requestTimeout,
    cause: text,
  }),
);

export const restartResponse = codec(
  "Restart response",
  pb.RestartResponse,
  oneOf<RestartResult, pb.RestartResponse>("result", {
    done: kind("done", message<Rest<RestartResult, "done">, pb.RestartDone>({ ...leaderFields, handedOver: flag })),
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
function checkDuplicateNodes({ join, remove }: MembershipRequest): string | undefined {
  const named = [...join, ...remove];
  return new Set(named).size === named.length ? undefined : "a node appears twice in join and remove";
}

export const changeMembershipRequest = codec(
  "ChangeCohort",
  pb.ChangeCohortRequest,
  message<MembershipRequest, pb.ChangeCohortRequest>(
    {
      join: listOf(nodeId, WIRE_LIMITS.members),
      remove: listOf(nodeId, WIRE_LIMITS.members),
      singleNode: trueOrAbsent,
      waitMs: requestTimeout,
      cause: text,
    },
    (request) =>
      request.join.length + request.remove.length === 0
        ? "join and remove are both empty"
        : checkDuplicateNodes(request),
  ),
);

type Labels = NonNullable<MemberUpdate["labels"]>;

const labelled = arranged(
  message<{ readonly labels: Labels }, pb.Labels>({ labels }),
  (of: Labels) => ({ labels: of }),
  (read) => read.labels,
);

const memberChange = message<MemberUpdate, pb.MemberChange>({
  id: nodeId,
  labels: orNull(labelled),
  eligible: orNull(flag),
  priority: orNull(count),
});

export const changeRulesetRequest = codec(
  "ChangeRules",
  pb.ChangeRulesRequest,
  message<RulesetChangeRequest, pb.ChangeRulesRequest>(
    {
      policy: orNull(policy),
      members: listOf(memberChange, WIRE_LIMITS.members),
      regions: orAbsent(regionSettings),
      homeSwitch: orAbsent(homeSwitch),
      join: listOf(nodeId, WIRE_LIMITS.members),
      remove: listOf(nodeId, WIRE_LIMITS.members),
      singleNode: trueOrAbsent,
      dryRun: flag,
      waitMs: requestTimeout,
      cause: text,
    },
    (request) => {
      const ids = new Set(request.members.map(({ id }) => id));
      return ids.size === request.members.length ? checkDuplicateNodes(request) : "a node appears twice in members";
    },
  ),
);

type Enforcing = RulesetChangePlan["enforced"][keyof RulesetChangePlan["enforced"]];

const rulesetPlan = arranged(
  message<
    Omit<RulesetChangePlan, "enforced"> & {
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
  ({ enforced: { before, joint, after }, ...plan }: RulesetChangePlan) => ({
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

export const changeResponse = codec(
  "ChangeCohort response",
  pb.ChangeCohortResponse,
  oneOf<ChangeResult, pb.ChangeCohortResponse>("result", {
    done: kind("done", under("number", rulesetNumber)),
    refused: kind("refused", under("refusal", refusal)),
    voided: kind("voided", under("refusal", refusal)),
    unknown: kind("unknown", unknown),
    planned: kind("planned", under("plan", rulesetPlan)),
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

export const cancelRequest = codec(
  "CancelOrder",
  pb.CancelOrderRequest,
  message<CancelRequest, pb.CancelOrderRequest>({ cause: orNull(text) }),
);

/** A node runs at most a ruleset change, a leader change and a restart at the same time. */
const REQUESTS_MAX = 3;

const cancelled = message<CancelOutcome, pb.CancelledOrder>({ order: text, takenBack: flag, reason: text });

export const cancelResponse = codec(
  "CancelOrder response",
  pb.CancelOrderResponse,
  message<CancelResult, pb.CancelOrderResponse>({ orders: listOf(cancelled, REQUESTS_MAX) }),
);
