import type { NodeId } from "../ruleset/ruleset.js";
import type {
  AdoptRequest,
  CancelRequest,
  HandoverRequest,
  RestartRequest,
  RulesetChangeRequest,
} from "./admin_requests.js";
import type { FailsafeProof } from "./failsafe.js";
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
import type { Pooler } from "./poolers.js";
import type { PostgresReport, RunningPostgres } from "./postgres.js";
import type { ProbeReport } from "./probes.js";
import type { CommitRestoreRequest } from "./restore.js";

/**
 * The current time and a random number for jitter. The main loop supplies both, so that the core stays deterministic.
 */
export interface Stamp {
  /** From a monotonic clock that includes suspended time. */
  readonly nowMs: number;
  /** Uniform in [0, 1). */
  readonly jitter: number;
}

export interface Unreachable {
  readonly ok: "unreachable";
  readonly reason: string;
}

export type Event =
  /** A timer expired. */
  | { readonly kind: "tick"; readonly lateMs?: number }
  /** The first event of a sidecar that started while PostgreSQL was running. */
  | { readonly kind: "running_server"; readonly postgres: RunningPostgres; readonly proof?: FailsafeProof }
  /** The failsafe process has renewed the lease through replication. Precedes any other event that is waiting. */
  | { readonly kind: "failsafe_proof"; readonly proof: FailsafeProof }
  | { readonly kind: "peer_status"; readonly peer: NodeId; readonly status: NodeStatus }
  | {
      readonly kind: "peer_lost";
      readonly peer: NodeId;
      readonly reason: string;
      readonly refused: boolean;
      /** The peer runs this version of Quorate, which is too old. */
      readonly unsupportedVersion?: string;
    }
  /** The PostgreSQL port of a leader that sends no status has accepted or refused a TCP connection. */
  | { readonly kind: "leader_host_probed"; readonly leader: NodeId; readonly accepted: boolean }
  /** A proxy routes writes to another node. The report is not trusted: it can only end a suspension early. */
  | { readonly kind: "successor_reported"; readonly by: string }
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
  /**
   * An operator requests a leader change, with the current leader's cooperation (switchover) or without it (failover).
   */
  | { readonly kind: "switchover" | "failover"; readonly call: string; readonly request: HandoverRequest }
  /** An operator requests that an existing, unmanaged PostgreSQL server become the first leader. */
  | { readonly kind: "adopt"; readonly call: string; readonly request: AdoptRequest }
  /** An operator requests that a directory of this node replace the cluster's state. */
  | { readonly kind: "commit_restore"; readonly call: string; readonly request: CommitRestoreRequest }
  /** An operator requests a restart of this node's PostgreSQL server. */
  | { readonly kind: "restart"; readonly call: string; readonly request: RestartRequest }
  /** An operator pauses or resumes elections. Any node accepts this request. */
  | { readonly kind: "set_pause"; readonly call: string; readonly paused: boolean }
  /** An operator requests a ruleset change. Only an established leader performs it. */
  | { readonly kind: "change_ruleset"; readonly call: string; readonly request: RulesetChangeRequest }
  /** An operator cancels a request that is in progress on this node. */
  | { readonly kind: "cancel_request"; readonly call: string; readonly request: CancelRequest }
  /** The poolers connected to this node. Sent whenever they or their responses change. */
  | { readonly kind: "poolers"; readonly poolers: readonly Pooler[] }
  /** An operator stops this node. Precedes the switchover and the shutdown of PostgreSQL. */
  | { readonly kind: "stop_requested" }
  /** The sidecar shuts down, and fences PostgreSQL first. For an upgrade, it restarts once the outcome is known. */
  | { readonly kind: "shutdown"; readonly isUpgrade?: true }
  /** The sidecar exits for a planned restart. PostgreSQL keeps running, and the peers are notified how long to wait. */
  | { readonly kind: "detach"; readonly backWithinMs: number };
