/**
 * Tables of all RPCs: the method, its request and response codecs, and the core event it produces. The server, the peer
 * clients and the CLI all read these tables, so a new RPC needs one entry here, unless it is a `JsonRpc`.
 */

import type { MethodDefinition } from "@grpc/grpc-js";
import type { ZodType } from "zod";
import type { Reply } from "../core/messages/effects.js";
import type { Sender } from "../core/messages/nodes.js";
import type { CallId, Deliver } from "../core/ports.js";
import type { Identity } from "../platform/tls/identity.js";
import { AdminService as Admin, type JsonRequest } from "./gen/quorate/v1/admin.js";
import { ConsensusService as Consensus } from "./gen/quorate/v1/consensus.js";
import * as admin from "./wire/admin_requests.js";
import * as settings from "./wire/cluster_settings.js";
import type { Codec, CodecOf, Enveloped } from "./wire/codec.js";
import { commitRestoreRequest, commitRestoreResponse } from "./wire/commit_restore.js";
import type { Decoded } from "./wire/malformed.js";
import * as nodes from "./wire/nodes.js";
import * as poolers from "./wire/poolers.js";

/** A method that passes raw bytes, because gRPC would report a malformed message as a generic INTERNAL error. */
export type RawMethod = MethodDefinition<Buffer, Buffer>;

export interface Call<Q, A> {
  readonly method: RawMethod;
  readonly request: Codec<Q>;
  readonly response: Codec<A>;
}

/** Delivers a request to the core. An administrative request has no sending node. */
type Dispatch<Q, From> = (deliver: Deliver, call: CallId, request: Q, from: From) => void;

/**
 * An RPC that the core handles. `read` decodes the request into a function that delivers it once the call has an id.
 */
interface CoreCall<From> {
  readonly method: RawMethod;
  readonly read: (bytes: Buffer) => Decoded<Enveloped<(deliver: Deliver, call: CallId, from: From) => void>>;
}

export type NodeCall = CoreCall<Sender>;
export type AdminCall = CoreCall<void>;

function raw<WQ, WA>(generated: MethodDefinition<WQ, WA>): RawMethod {
  const as = (bytes: Buffer): Buffer => bytes;
  return { ...generated, requestSerialize: as, requestDeserialize: as, responseSerialize: as, responseDeserialize: as };
}

/** The codecs must match the message types that proto/ declares for the method. */
function rpc<Q, A, WQ, WA>(
  method: MethodDefinition<WQ, WA>,
  request: CodecOf<Q, WQ>,
  response: CodecOf<A, WA>,
): Call<Q, A> {
  return { method: raw(method), request, response };
}

function coreCall<Q, A, From>(call: Call<Q, A>, dispatch: Dispatch<Q, From>): Call<Q, A> & CoreCall<From> {
  return {
    ...call,
    read: (bytes) => {
      const read = call.request.decode(bytes);
      if (!read.ok) return read;
      const { envelope, body } = read.value;
      return { ok: true, value: { envelope, body: (deliver, id, from) => dispatch(deliver, id, body, from) } };
    },
  };
}

const nodeCall = <Q, A>(call: Call<Q, A>, dispatch: Dispatch<Q, Sender>) => coreCall(call, dispatch);
const adminCall = <Q, A>(call: Call<Q, A>, dispatch: Dispatch<Q, void>) => coreCall(call, dispatch);

export const NODE_CALLS = {
  recruit: nodeCall(rpc(Consensus.recruit, nodes.recruitRequest, nodes.recruitResult), (deliver, call, request, from) =>
    deliver({ kind: "recruit", call, from, request }),
  ),
  promote: nodeCall(rpc(Consensus.promote, nodes.promoteRequest, nodes.promoteResult), (deliver, call, request, from) =>
    deliver({ kind: "promote", call, from, request }),
  ),
  catchUp: nodeCall(rpc(Consensus.catchUp, nodes.catchUpRequest, nodes.catchUpResult), (deliver, call, request, from) =>
    deliver({ kind: "catch_up", call, from, request }),
  ),
  follow: nodeCall(
    rpc(Consensus.follow, nodes.followRequest, nodes.followResult),
    (deliver, call, { request, credentials }, from) => deliver({ kind: "follow", call, from, request }, credentials),
  ),
};

export const ADMIN_CALLS = {
  switchover: adminCall(
    rpc(Admin.switchover, admin.handoverRequest, admin.handoverResponse),
    (deliver, call, request) => deliver({ kind: "switchover", call, request }),
  ),
  failover: adminCall(rpc(Admin.failover, admin.handoverRequest, admin.handoverResponse), (deliver, call, request) =>
    deliver({ kind: "failover", call, request }),
  ),
  giveUp: adminCall(rpc(Admin.giveUp, admin.forceRemoveRequest, admin.handoverResponse), (deliver, call, request) =>
    deliver({ kind: "failover", call, request }),
  ),
  adopt: adminCall(rpc(Admin.adopt, admin.adoptRequest, admin.adoptResponse), (deliver, call, request) =>
    deliver({ kind: "adopt", call, request }),
  ),
  commitRestore: adminCall(
    rpc(Admin.commitRestore, commitRestoreRequest, commitRestoreResponse),
    (deliver, call, request) => deliver({ kind: "commit_restore", call, request }),
  ),
  restart: adminCall(rpc(Admin.restart, admin.restartRequest, admin.restartResponse), (deliver, call, request) =>
    deliver({ kind: "restart", call, request }),
  ),
  setPause: adminCall(rpc(Admin.setPause, admin.setPauseRequest, admin.setPauseResponse), (deliver, call, paused) =>
    deliver({ kind: "set_pause", call, paused }),
  ),
  changeCohort: adminCall(
    rpc(Admin.changeCohort, admin.changeMembershipRequest, admin.changeResponse),
    (deliver, call, request) =>
      deliver({ kind: "change_ruleset", call, request: { ...request, policy: null, members: [], dryRun: false } }),
  ),
  changeRules: adminCall(
    rpc(Admin.changeRules, admin.changeRulesetRequest, admin.changeResponse),
    (deliver, call, request) => deliver({ kind: "change_ruleset", call, request }),
  ),
  cancelOrder: adminCall(rpc(Admin.cancelOrder, admin.cancelRequest, admin.cancelResponse), (deliver, call, request) =>
    deliver({ kind: "cancel_request", call, request }),
  ),
};

/** The codec for each kind of reply from the core. */
export const REPLY_CODECS: { readonly [R in Reply as R["kind"]]: Codec<R["result"]> } = {
  answer_recruit: nodes.recruitResult,
  answer_promote: nodes.promoteResult,
  answer_catch_up: nodes.catchUpResult,
  answer_follow: nodes.followResult,
  answer_change: admin.changeResponse,
  answer_handover: admin.adoptResponse,
  answer_restart: admin.restartResponse,
  answer_restore: commitRestoreResponse,
  answer_pause: admin.setPauseResponse,
  answer_cancel: admin.cancelResponse,
};

/** Read-only queries from the CLI, which do not go through the core. */
export const ADMIN_QUERIES = {
  status: rpc(Admin.status, nodes.statusRequest, nodes.statusResponse),
  history: rpc(Admin.history, nodes.historyRequest, nodes.historyResponse),
  configuration: rpc(Admin.configuration, nodes.configurationRequest, nodes.configurationResponse),
  report: rpc(Admin.report, nodes.reportRequest, nodes.reportResponse),
};

/** RPCs between a sidecar and pooler agents. */
export const ROUTE = rpc(Admin.route, poolers.routeRequest, poolers.routeUpdate);
export const HELD = rpc(Admin.held, poolers.heldRequest, poolers.heldResponse);
/** Administrative requests that the sidecar executes outside the core. */
export const SIDECAR_CALLS = {
  reload: rpc(Admin.reload, admin.reloadRequest, admin.reloadResponse),
  readSettings: rpc(Admin.readSettings, settings.readRequest, settings.readResponse),
  validateSettings: rpc(Admin.validateSettings, settings.validateRequest, settings.validateResponse),
  changeSettings: rpc(Admin.changeSettings, settings.changeRequest, settings.changeResponse),
};

export const WATCH = raw(Consensus.watch);

/** The methods that admin.proto declares with a `JsonRequest`. By default they require administrative privileges. */
export type JsonMethod = {
  [Name in keyof Admin]: ReturnType<Admin[Name]["requestDeserialize"]> extends JsonRequest ? Name : never;
}[keyof Admin];

/** An RPC of a feature. Its schema defines it once, for `handleRpc` in the sidecar and `sendJsonRequest` in a command. */
export interface JsonRpc<Request, Response> {
  readonly method: JsonMethod;
  readonly request: ZodType<Request>;
  readonly response: ZodType<Response>;
  /** The command that a sidecar without this method does not support, such as `quorate backup`. */
  readonly command: string;
}

export interface JsonHandler {
  readonly method: JsonMethod;
  /**
   * `reader` for a method that changes nothing, which witnesses and observers may call too. `holder` for one that every
   * client may call, and that authorizes the caller itself.
   */
  readonly scope?: "reader" | "holder";
  /** Whether a configured data node that is not a member may send this request. Must not throw. */
  readonly admits?: (node: string, json: string) => boolean;
  /** A rejection fails the call with the error's message. `caller` is null without a client certificate. */
  readonly handle: (json: string, caller?: Identity | null) => Promise<string>;
}

export function jsonCall(method: JsonMethod): Call<string, string> {
  return rpc(Admin[method], nodes.jsonRequest, nodes.jsonResponse);
}
