/** What sidecars say to one another, and the questions of a command line. */
import type { Credentials } from "../../agent/ports.js";
import type {
  Attempt,
  CatchUpRequest,
  CatchUpResult,
  FollowRequest,
  FollowResult,
  NodeStatus,
  PromoteRequest,
  PromoteResult,
  RecruitAnswer,
  RecruitRequest,
  RecruitResult,
  Refusal,
  RefusalCode,
} from "../../core/messages/nodes.js";
import type { NodeId } from "../../core/ruleset/ruleset.js";
import { type Codec, codec } from "./codec.js";
import { EDGE_LIMITS } from "./edge_limits.js";
import {
  checked,
  count,
  enumOf,
  exact,
  flag,
  json,
  leadable,
  lsn,
  nodeId,
  position,
  systemIdentifier,
  term,
  text,
  token,
} from "./kinds.js";
import { leases, promises, seen, seenOf } from "./memory.js";
import { givenUp, history, records, ruleset, rulesetNumber } from "./rules.js";
import { STATUS, status } from "./status.js";
import { arranged, at, listOf, type Message, message, oneOf, orAbsent, orNull, unlessZero, when } from "./table.js";

/** The address of a sidecar. */
export interface Address {
  readonly host: string;
  readonly port: number;
}

export interface PeerAddress extends Address {
  readonly id: NodeId;
}

/** Credentials travel beside the request, and never enter the core. */
export interface Following {
  readonly request: FollowRequest;
  readonly credentials: Credentials | null;
}

/** A status, and the addresses where its sender reached the nodes that its rulesets name. */
export interface Told {
  readonly status: NodeStatus;
  readonly others: readonly PeerAddress[];
}

const attempt = message<Attempt>({ node: at(1, nodeId), nonce: at(2, token) });

const refusalCode = enumOf<RefusalCode>({
  stale_term: 1,
  promised_to_another: 2,
  already_follows: 3,
  not_promised: 4,
  promotion_already_started: 5,
  position_moved: 6,
  non_voter: 7,
  foreign_cluster: 8,
  incarnation_unknown: 9,
  not_ready: 10,
  stopping: 11,
  cannot_catch_up: 12,
  cannot_lead: 13,
});

const refusal = message<Refusal>({ code: at(1, refusalCode), reason: at(2, text), promise: at(3, term) });

interface Refused {
  readonly ok: false;
  readonly refusal: Refusal;
}

/** Either what was asked for, or a refusal. */
function result<T extends { readonly ok: true }, W>(
  what: string,
  kind: Message<W>,
  of: (good: T) => W,
  made: (read: W) => T,
): Codec<T | Refused> {
  return codec(
    what,
    oneOf<T | Refused>(
      "result is missing",
      when<T | Refused, W>(2, kind, (value) => (value.ok ? of(value) : undefined), made),
      when<T | Refused, Refusal>(
        3,
        refusal,
        (value) => (value.ok ? undefined : value.refusal),
        (read) => ({ ok: false, refusal: read }),
        "refusal",
      ),
    ),
  );
}

export const recruitRequest: Codec<RecruitRequest> = codec(
  "Recruit",
  message<RecruitRequest>({
    term: at(2, leadable),
    attempt: at(3, attempt),
    seen: orNull(4, seen),
    adopts: orAbsent(5, systemIdentifier),
    acceptsUnreplayed: orAbsent(6, flag),
  }),
);

const answer = message<RecruitAnswer>({
  walFrom: orAbsent(12, lsn),
  replayLsn: orAbsent(13, lsn),
  partialRecord: unlessZero(14, flag),
  position: at(1, position),
  rulesets: records(2),
  voter: at(3, flag),
  incarnation: at(4, token),
  systemIdentifier: orNull(5, systemIdentifier),
  initial: at(6, exact(EDGE_LIMITS.initialChars)),
  leases: leases(8),
  promises: promises(9),
  seen: seenOf(10, true),
  "+seen": seenOf(11, false),
});

export const recruitResult: Codec<RecruitResult> = result(
  "answer to Recruit",
  answer,
  (good: Extract<RecruitResult, { readonly ok: true }>) => good.answer,
  (read) => ({ ok: true, answer: read }),
);

export const promoteRequest: Codec<PromoteRequest> = codec(
  "Promote",
  message<PromoteRequest>({
    term: at(2, leadable),
    attempt: at(3, attempt),
    position: at(4, position),
    rulesInForce: listOf(5, ruleset, EDGE_LIMITS.obliged, "obliged"),
    ruleset: at(6, ruleset),
    founding: at(7, flag),
    recruited: listOf(8, nodeId, EDGE_LIMITS.members),
    cause: at(9, text),
    voids: orNull(10, rulesetNumber),
    leases: leases(11),
    chosen: orAbsent(12, text),
    givenUp: givenUp(13),
    partialRecord: unlessZero(14, flag),
  }),
);

const done = message<object>({});
const isDone = () => ({ ok: true }) as const;

export const promoteResult: Codec<PromoteResult> = result("answer to Promote", done, () => ({}), isDone);

export const catchUpRequest: Codec<CatchUpRequest> = codec(
  "CatchUp",
  message<CatchUpRequest>({
    term: at(2, leadable),
    attempt: at(3, attempt),
    source: at(4, nodeId),
    position: at(5, position),
  }),
);

export const catchUpResult: Codec<CatchUpResult> = result("answer to CatchUp", done, () => ({}), isDone);

const ready = message<NonNullable<FollowRequest["ready"]>>({
  history: at(1, history),
  systemIdentifier: at(2, systemIdentifier),
});

const password = checked(exact(EDGE_LIMITS.passwordChars), (value) => (value === "" ? "is missing" : undefined));

const credentials = message<Credentials>({
  superuserPassword: at(1, password),
  replicationPassword: at(2, password),
});

export const followRequest: Codec<Following> = codec(
  "Follow",
  arranged(
    message<FollowRequest & Pick<Following, "credentials">>({
      term: at(2, leadable),
      attempt: at(3, attempt),
      leader: at(4, nodeId),
      leaderIncarnation: at(5, token),
      ready: orNull(6, ready),
      credentials: orNull(7, credentials),
      memberIncarnation: at(8, token),
      beginsAt: orNull(9, position),
    }),
    ({ request, credentials: sent }: Following) => ({ ...request, credentials: sent }),
    ({ credentials: sent, ...request }) => ({ request, credentials: sent }),
  ),
);

export const followResult: Codec<FollowResult> = result(
  "answer to Follow",
  message<{ readonly contained: boolean | null }>({ contained: orNull(1, flag) }),
  ({ contained }: Extract<FollowResult, { readonly ok: true }>) => ({ contained }),
  ({ contained }) => ({ ok: true, contained }),
);

/** A name, or an address of either kind. */
const HOST = /^[A-Za-z0-9:][A-Za-z0-9.:%-]{0,252}$/;

const host = checked(exact(EDGE_LIMITS.nameChars), (value) =>
  HOST.test(value) ? undefined : "is no name or address of a host",
);
const port = checked(count, (value) => (value >= 1 && value <= 65_535 ? undefined : `is no port: ${value}`));

const address = message<Address>({ host: at(1, host), port: at(2, port) });

/** Where a node that watches can be reached, and which start of its sidecar it is. Null: an earlier version. */
export interface WatchingNode {
  readonly address: Address | null;
  readonly sidecarStart: string | null;
}

export const watchRequest: Codec<WatchingNode> = codec(
  "Watch",
  message<WatchingNode>({ address: orNull(2, address), sidecarStart: orNull(3, token, "boot") }),
);

const place = arranged(
  message<{ readonly node: NodeId; readonly address: Address }>({ node: at(1, nodeId), address: at(2, address) }),
  ({ id, ...of }: PeerAddress) => ({ node: id, address: of }),
  ({ node, address: of }) => ({ id: node, ...of }),
);

const others = listOf(3, place, EDGE_LIMITS.members);

/** What an update has beside the status. */
export const places = message<Pick<Told, "others">>({ others });

export const watchUpdate: Codec<Told> = codec("status", message<Told>({ status: at(STATUS, status, ""), others }));

/** A message that says nothing but whose it is. */
export const nothing: Message<null> = arranged(
  message<object>({}),
  (_: null) => ({}),
  () => null,
);

const shown = arranged(
  message<{ readonly json: string }>({ json: at(2, json) }),
  (of: string) => ({ json: of }),
  (read) => read.json,
);

export const statusRequest: Codec<null> = codec("Status", nothing);
export const statusResponse: Codec<string> = codec("answer to Status", shown);
export const historyRequest: Codec<null> = codec("History", nothing);
export const historyResponse: Codec<string> = codec("answer to History", shown);
export const configurationRequest: Codec<null> = codec("Configuration", nothing);
export const configurationResponse: Codec<string> = codec("answer to Configuration", shown);
export const reportRequest: Codec<null> = codec("Report", nothing);
export const reportResponse: Codec<string> = codec("answer to Report", shown);
