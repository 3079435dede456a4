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
} from "./nodes.js";
import type { AdoptResult, CancelResult, ChangeResult, PauseResult, RestartResult } from "./operators.js";
import type { OpId, PostgresAction } from "./postgres.js";

/**
 * What the loop of the sidecar does for the core. Every effect waits until the state file of its step is on disk, but for what
 * takes power from this node alone: `runtime/loop.ts`.
 */
export type Effect =
  | Request
  | Reply
  | { readonly kind: "publish"; readonly status: NodeStatus }
  | { readonly kind: "postgres"; readonly op: OpId; readonly action: PostgresAction }
  | Note;

/** To a node, which may be this one. It arrives there as the event of the same name, and its result comes back as one. */
export type Request =
  | { readonly kind: "send_recruit"; readonly to: NodeId; readonly request: RecruitRequest }
  | { readonly kind: "send_promote"; readonly to: NodeId; readonly request: PromoteRequest }
  | { readonly kind: "send_catch_up"; readonly to: NodeId; readonly request: CatchUpRequest }
  | { readonly kind: "send_follow"; readonly to: NodeId; readonly request: FollowRequest };

/** Answers to the calls of other nodes and of operators. */
export type Reply =
  | { readonly kind: "answer_catch_up"; readonly call: string; readonly result: CatchUpResult }
  | { readonly kind: "answer_recruit"; readonly call: string; readonly result: RecruitResult }
  | { readonly kind: "answer_promote"; readonly call: string; readonly result: PromoteResult }
  | { readonly kind: "answer_follow"; readonly call: string; readonly result: FollowResult }
  /** To the operator who ordered other rules. */
  | { readonly kind: "answer_change"; readonly call: string; readonly result: ChangeResult }
  /** To the operator who ordered another leader, or the first one. */
  | { readonly kind: "answer_handover"; readonly call: string; readonly result: AdoptResult }
  | { readonly kind: "answer_restart"; readonly call: string; readonly result: RestartResult }
  | { readonly kind: "answer_pause"; readonly call: string; readonly result: PauseResult }
  /** To the operator who took back an order. */
  | { readonly kind: "answer_cancel"; readonly call: string; readonly result: CancelResult };

/** One note is one log line, one counter and one coverage mark of the simulator. */
export interface Note {
  readonly kind: "note";
  readonly level: "debug" | "info" | "warn" | "error";
  /** A stable name: `elected`, `promise_raised`. */
  readonly mark: string;
  readonly text: string;
  readonly data: Readonly<Record<string, string | number | boolean | null | readonly string[]>>;
}
