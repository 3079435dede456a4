import type { NodeId } from "../ruleset/ruleset.js";
import type {
  CatchUpRequest,
  CatchUpResult,
  FollowRequest,
  FollowResult,
  NodeStatus,
  PromoteRequest,
  PromoteResult,
  RecruitRequest,
  RecruitResult,
  Sender,
} from "./nodes.js";
import type { AdoptRequest, CancelRequest, HandoverRequest, RestartRequest, RulesOrder } from "./operators.js";
import type { Pooler } from "./poolers.js";
import type { FoundPostgres, PostgresReport } from "./postgres.js";
import type { ProbeReport } from "./probes.js";

/** The time, and a random number for jitter. The loop hands in both, since the core reads no clock. */
export interface Stamp {
  /** Of a monotonic clock that counts suspended time. */
  readonly nowMs: number;
  /** Uniform in [0, 1). */
  readonly jitter: number;
}

export interface Unreachable {
  readonly ok: "unreachable";
  readonly reason: string;
}

export type Event =
  /** Time has passed; nothing else happened. */
  | { readonly kind: "tick"; readonly lateMs?: number }
  /** The first event of a sidecar that found its Postgres running. */
  | { readonly kind: "found"; readonly postgres: FoundPostgres }
  | { readonly kind: "peer_status"; readonly peer: NodeId; readonly status: NodeStatus }
  | { readonly kind: "peer_lost"; readonly peer: NodeId; readonly reason: string; readonly refused: boolean }
  | { readonly kind: "recruit"; readonly call: string; readonly from: Sender; readonly request: RecruitRequest }
  | { readonly kind: "promote"; readonly call: string; readonly from: Sender; readonly request: PromoteRequest }
  | { readonly kind: "follow"; readonly call: string; readonly from: Sender; readonly request: FollowRequest }
  | { readonly kind: "catch_up"; readonly call: string; readonly from: Sender; readonly request: CatchUpRequest }
  | {
      readonly kind: "catch_up_result";
      readonly peer: NodeId;
      readonly request: CatchUpRequest;
      readonly result: CatchUpResult | Unreachable;
    }
  | {
      readonly kind: "recruit_result";
      readonly peer: NodeId;
      readonly request: RecruitRequest;
      readonly result: RecruitResult | Unreachable;
    }
  | {
      readonly kind: "promote_result";
      readonly peer: NodeId;
      readonly request: PromoteRequest;
      readonly result: PromoteResult | Unreachable;
    }
  | {
      readonly kind: "follow_result";
      readonly peer: NodeId;
      readonly request: FollowRequest;
      readonly result: FollowResult | Unreachable;
    }
  | { readonly kind: "postgres"; readonly report: PostgresReport | ProbeReport }
  /** An operator wants another leader, with the help of the present one (switchover) or without it (failover). */
  | { readonly kind: "switchover" | "failover"; readonly call: string; readonly request: HandoverRequest }
  /** An operator wants a Postgres that ran before Quorate to become the first leader. */
  | { readonly kind: "adopt"; readonly call: string; readonly request: AdoptRequest }
  /** An operator wants the Postgres of this node restarted. */
  | { readonly kind: "restart"; readonly call: string; readonly request: RestartRequest }
  /** An operator pauses or resumes elections; any node takes the order. */
  | { readonly kind: "set_pause"; readonly call: string; readonly paused: boolean }
  /** An operator wants other rules; only an established leader changes them. */
  | { readonly kind: "change_rules"; readonly call: string; readonly request: RulesOrder }
  /** An operator takes back an order that this node has under way. */
  | { readonly kind: "cancel_order"; readonly call: string; readonly request: CancelRequest }
  /** The poolers that listen to this node, whenever they or their answers change. */
  | { readonly kind: "poolers"; readonly poolers: readonly Pooler[] }
  /** The sidecar ends for good: it fences Postgres first. */
  | { readonly kind: "shutdown" }
  /** The sidecar ends to be restarted: Postgres goes on, and the sidecar tells the others how long to wait for it. */
  | { readonly kind: "leave"; readonly backWithinMs: number };
