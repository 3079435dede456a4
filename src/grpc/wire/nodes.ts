/** Codecs for messages between sidecars and for CLI queries. */

import type {
  Attempt,
  CatchUpRequest,
  CatchUpResult,
  FollowRequest,
  FollowResult,
  NodeStatus,
  PromoteRequest,
  PromoteResult,
  RecruitReply,
  RecruitRequest,
  RecruitResult,
  Refusal,
} from "../../core/messages/nodes.js";
import type { Credentials } from "../../core/ports.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { TERM_NONE } from "../../core/wal/position.js";
import * as admin from "../gen/quorate/v1/admin.js";
import type * as cluster from "../gen/quorate/v1/cluster.js";
import * as pb from "../gen/quorate/v1/consensus.js";
import { codec } from "./codec.js";
import {
  checked,
  count,
  enumOf,
  exact,
  flag,
  json,
  leaderTerm,
  lsn,
  nodeId,
  position,
  systemIdentifier,
  term,
  text,
  token,
  trueOrAbsent,
} from "./kinds.js";
import { WIRE_LIMITS } from "./limits.js";
import { allSeen, leases, promises, seen } from "./promises.js";
import { empty, forceRemoved, history, records, removal, ruleset, rulesetNumber } from "./rulesets.js";
import { status } from "./status.js";
import {
  arranged,
  type Case,
  listOf,
  type Message,
  message,
  named,
  oneOf,
  orAbsent,
  orElse,
  orEmpty,
  orNull,
  present,
  when,
} from "./table.js";

/** The address of a sidecar. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface PeerAddress extends Address {
  readonly id: NodeId;
}

/** Credentials are carried next to the request and never enter the core. */
export interface FollowMessage {
  readonly request: FollowRequest;
  readonly credentials: Credentials | null;
}

/** A status, with the addresses at which its sender reached the members of its rulesets. */
export interface StatusUpdate {
  readonly status: NodeStatus;
  readonly others: readonly PeerAddress[];
}

const attempt = message<Attempt, cluster.Attempt>({ node: nodeId, nonce: token });

const refusal = message<Refusal, pb.Refusal>({ code: enumOf(pb.RefusalCode), reason: text, promise: term });

interface Refused {
  readonly ok: false;
  readonly refusal: Refusal;
}

/** The `refusal` case of a response. */
const refused = <T extends { readonly ok: true }>(): Case<T | Refused, pb.Refusal> =>
  when(
    refusal,
    (result) => (result.ok ? undefined : result.refusal),
    (read): T | Refused => ({ ok: false, refusal: read }),
  );

export const recruitRequest = codec(
  "Recruit",
  pb.RecruitRequest,
  message<RecruitRequest, pb.RecruitRequest>({
    term: leaderTerm,
    attempt,
    seen: orNull(seen),
    adopts: orAbsent(systemIdentifier),
    acceptsUnreplayed: present(flag),
    restores: trueOrAbsent,
    removes: orEmpty(listOf(nodeId, WIRE_LIMITS.members)),
  }),
);

const answer = message<RecruitReply, pb.RecruitAnswer>({
  walFrom: orAbsent(lsn),
  replayLsn: orAbsent(lsn),
  partialRecord: trueOrAbsent,
  restores: trueOrAbsent,
  restarted: trueOrAbsent,
  removes: orEmpty(listOf(nodeId, WIRE_LIMITS.members)),
  position,
  rulesets: records,
  history: orAbsent(history),
  rewindsFrom: orAbsent(position),
  conditionalVote: trueOrAbsent,
  committed: orAbsent(position),
  discardedTerm: orAbsent(term),
  fencedUntil: orElse(term, TERM_NONE),
  voter: flag,
  incarnation: token,
  systemIdentifier: orNull(systemIdentifier),
  initial: exact(WIRE_LIMITS.initialChars),
  leases,
  promises,
  seen: allSeen,
});

export const recruitResult = codec(
  "Recruit response",
  pb.RecruitResponse,
  oneOf<RecruitResult, pb.RecruitResponse>("result", {
    answer: when(
      answer,
      (result) => (result.ok ? result.answer : undefined),
      (read): RecruitResult => ({ ok: true, answer: read }),
    ),
    refusal: refused(),
  }),
);

export const promoteRequest = codec(
  "Promote",
  pb.PromoteRequest,
  message<PromoteRequest, pb.PromoteRequest>({
    term: leaderTerm,
    attempt,
    position,
    rulesInForce: named("obliged", listOf(ruleset, WIRE_LIMITS.obliged)),
    ruleset,
    bootstrapping: named("founding", flag),
    recruited: listOf(nodeId, WIRE_LIMITS.members),
    cause: text,
    voids: orNull(rulesetNumber),
    leases,
    chosen: orAbsent(text),
    forceRemoved: named("givenUp", forceRemoved),
    partialRecord: trueOrAbsent,
  }),
);

const done = when(
  empty,
  (result: PromoteResult) => (result.ok ? {} : undefined),
  (): PromoteResult => ({ ok: true }),
);

export const promoteResult = codec(
  "Promote response",
  pb.PromoteResponse,
  oneOf<PromoteResult, pb.PromoteResponse>("result", { promoted: done, refusal: refused() }),
);

export const catchUpRequest = codec(
  "CatchUp",
  pb.CatchUpRequest,
  message<CatchUpRequest, pb.CatchUpRequest>({ term: leaderTerm, attempt, source: nodeId, position }),
);

export const catchUpResult = codec(
  "CatchUp response",
  pb.CatchUpResponse,
  oneOf<CatchUpResult, pb.CatchUpResponse>("result", { caughtUp: done, refusal: refused() }),
);

const ready = message<NonNullable<FollowRequest["ready"]>, pb.LeaderReady>({ history, systemIdentifier });

const password = checked(
  exact(WIRE_LIMITS.passwordChars),
  (value) => (value === "" ? "is missing" : undefined),
  "missing",
);

const credentials = message<Credentials, pb.Credentials>({
  superuserPassword: password,
  replicationPassword: password,
});

export const followRequest = codec(
  "Follow",
  pb.FollowRequest,
  arranged(
    message<FollowRequest & Pick<FollowMessage, "credentials">, pb.FollowRequest>({
      term: leaderTerm,
      attempt,
      leader: nodeId,
      leaderIncarnation: token,
      restoreTerm: orAbsent(term),
      removal: orAbsent(removal),
      ready: orNull(ready),
      credentials: orNull(credentials),
      memberIncarnation: token,
      beginsAt: orNull(position),
    }),
    ({ request, credentials: sent }: FollowMessage) => ({ ...request, credentials: sent }),
    ({ credentials: sent, ...request }) => ({ request, credentials: sent }),
  ),
);

export const followResult = codec(
  "Follow response",
  pb.FollowResponse,
  oneOf<FollowResult, pb.FollowResponse>("result", {
    following: when(
      message<{ readonly contained: boolean | null }, pb.Following>({ contained: orNull(flag) }),
      (result) => (result.ok ? result : undefined),
      ({ contained }): FollowResult => ({ ok: true, contained }),
    ),
    refusal: refused(),
  }),
);

/** A host name, IPv4 address or IPv6 address. */
const HOST = /^[A-Za-z0-9:][A-Za-z0-9.:%-]{0,252}$/;

const host = checked(exact(WIRE_LIMITS.nameChars), (value) =>
  HOST.test(value) ? undefined : "is not a valid host name or address",
);
const port = checked(count, (value) => (value >= 1 && value <= 65_535 ? undefined : `is not a valid port: ${value}`));

const address = message<Address, pb.Address>({ host, port });

/** The advertised address and sidecar start id of a subscribing node. */
export interface WatchingNode {
  readonly address: Address | null;
  readonly sidecarStart: string | null;
}

export const watchRequest = codec(
  "Watch",
  pb.WatchRequest,
  message<WatchingNode, pb.WatchRequest>({ address: orNull(address), sidecarStart: named("boot", orNull(token)) }),
);

const peerAddress = arranged(
  message<{ readonly node: NodeId; readonly address: Address }, pb.Place>({ node: nodeId, address }),
  ({ id, ...of }: PeerAddress) => ({ node: id, address: of }),
  ({ node, address: of }) => ({ id: node, ...of }),
);

export const others = listOf(peerAddress, WIRE_LIMITS.members);

export const watchUpdate = codec("status", pb.WatchUpdate, message<StatusUpdate, pb.WatchUpdate>({ status, others }));

/** A message that has only an envelope. */
export const emptyBody = <W>(): Message<null, W> =>
  arranged(
    message<object, W>({}),
    (_: null) => ({}),
    () => null,
  );

const jsonBody = arranged(
  message<{ readonly json: string }, admin.StatusResponse>({ json }),
  (of: string) => ({ json: of }),
  (read) => read.json,
);

export const statusRequest = codec("Status", admin.StatusRequest, emptyBody());
export const statusResponse = codec("Status response", admin.StatusResponse, jsonBody);
export const historyRequest = codec("History", admin.HistoryRequest, emptyBody());
export const historyResponse = codec("History response", admin.HistoryResponse, jsonBody);
export const configurationRequest = codec("Configuration", admin.ConfigurationRequest, emptyBody());
export const configurationResponse = codec("Configuration response", admin.ConfigurationResponse, jsonBody);
export const jsonRequest = codec("JSON request", admin.JsonRequest, jsonBody);
export const jsonResponse = codec("JSON response", admin.JsonResponse, jsonBody);
export const reportRequest = codec("Report", admin.ReportRequest, emptyBody());
export const reportResponse = codec("Report response", admin.ReportResponse, jsonBody);
