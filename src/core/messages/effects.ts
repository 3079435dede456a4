import type { NodeId } from "../ruleset/ruleset.js";
import type { AdoptResult, CancelResult, ChangeResult, PauseResult, RestartResult } from "./admin_requests.js";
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
} from "./nodes.js";
import type { OpId, PostgresAction } from "./postgres.js";
import type { CommitRestoreResult } from "./restore.js";

/**
 * An action that the main loop executes for the core. Effects wait until their step's state file is on disk, except
 * those that only restrict the local node (`sidecar/event_loop/loop.ts`).
 */
export type Effect =
  | Request
  | Reply
  | { readonly kind: "publish"; readonly status: NodeStatus }
  | { readonly kind: "postgres"; readonly op: OpId; readonly action: PostgresAction }
  | LogEvent;

/**
 * A request to a node, possibly this one. It arrives as the event of the same name, and its result returns as another
 * event.
 */
export type Request =
  | { readonly kind: "send_recruit"; readonly to: NodeId; readonly request: RecruitRequest }
  | { readonly kind: "send_promote"; readonly to: NodeId; readonly request: PromoteRequest }
  | { readonly kind: "send_catch_up"; readonly to: NodeId; readonly request: CatchUpRequest }
  | { readonly kind: "send_follow"; readonly to: NodeId; readonly request: FollowRequest };

/** Responses to calls from other nodes and from operators. */
export type Reply =
  | { readonly kind: "answer_catch_up"; readonly call: string; readonly result: CatchUpResult }
  | { readonly kind: "answer_recruit"; readonly call: string; readonly result: RecruitResult }
  | { readonly kind: "answer_promote"; readonly call: string; readonly result: PromoteResult }
  | { readonly kind: "answer_follow"; readonly call: string; readonly result: FollowResult }
  /** Response to a ruleset change request. */
  | { readonly kind: "answer_change"; readonly call: string; readonly result: ChangeResult }
  /** Response to a switchover, failover or adoption request. */
  | { readonly kind: "answer_handover"; readonly call: string; readonly result: AdoptResult }
  | { readonly kind: "answer_restart"; readonly call: string; readonly result: RestartResult }
  | { readonly kind: "answer_restore"; readonly call: string; readonly result: CommitRestoreResult }
  | { readonly kind: "answer_pause"; readonly call: string; readonly result: PauseResult }
  /** Response to a cancel request. */
  | { readonly kind: "answer_cancel"; readonly call: string; readonly result: CancelResult };

/** A log event: produces one log line, increments one counter, and records one coverage mark in the simulator. */
export interface LogEvent {
  readonly kind: "note";
  readonly level: "debug" | "info" | "warn" | "error";
  /** The stable event name, such as `elected` or `promised`. */
  readonly mark: string;
  readonly text: string;
  readonly data: Readonly<Record<string, string | number | boolean | null | readonly string[]>>;
}
