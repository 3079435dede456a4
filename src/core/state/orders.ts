import type { Term } from "../log/position.js";
import type { CatchUpRequest } from "../messages/nodes.js";
import type { OpId } from "../messages/postgres.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { GivingUp } from "./election.js";

/**
 * A switchover or failover, on the node that took the order: waiting (until it is safe to begin; nothing is done yet) →
 * draining (the leader's door is shut, and the target takes the rest of the log) → electing (until a leader of a higher
 * term is established). A failover begins with the last stage.
 */
export interface LeaderTransfer {
  readonly kind: "switchover" | "failover";
  readonly stage: "waiting" | "draining" | "electing";
  /** The operator's call to answer; null if the leader hands over by itself. */
  readonly call: string | null;
  /** The node that is to lead; null until one is chosen, or if any node but `from` may. */
  readonly to: NodeId | null;
  /** The leader to be replaced, and its term; null and 0 if none is known. */
  readonly from: NodeId | null;
  readonly term: Term;
  readonly cause: string;
  readonly sinceMs: number;
  readonly untilMs: number;
  /** Why it waits, for people; empty if it does not. */
  readonly waitsFor: string;
  /** How many times the leader's Postgres was looked at since its door is shut. */
  readonly looks: number;
  readonly givingUp?: GivingUp;
  /** Since when the poolers are asked to hold their clients; absent: they are not. */
  readonly askedMs?: number;
  /** When they were first asked: the leader lets them go while it waits for something else, and then asks again. */
  readonly firstAskedMs?: number;
  /** Transactions behind poolers hold it up, and do not stop it. */
  readonly force?: boolean;
}

/**
 * A restart of this node's Postgres: flushing (a checkpoint, so that it stops quickly; nothing is done yet) → due (it
 * is stopped as soon as no other operation runs on it, and no client of a pooler reads there) → returning (it starts, and
 * dials its leader). A leader hands over instead of the first two stages: that restarts its Postgres too, since a
 * former leader always does.
 */
export interface RestartOrder {
  readonly stage: "handing_over" | "flushing" | "due" | "returning";
  readonly call: string;
  readonly force: boolean;
  /** The term that this node led when the order came; null if it did not lead. */
  readonly led: Term | null;
  readonly flush: OpId | null;
  /** The postmaster that is to end; null if none was seen. */
  readonly postmasterPid: number | null;
  readonly untilMs: number;
  readonly cause: string;
  /** Since when the poolers are asked to lead their readers elsewhere, and who still reads; absent: they are not. */
  readonly asked?: { readonly atMs: number; readonly waitsFor: string };
}

/** A candidate takes the newest log from another node before its promotion. */
export interface CatchUp {
  readonly request: CatchUpRequest;
  readonly calls: readonly string[];
  /** The operation on Postgres; null until it is started. */
  readonly op: OpId | null;
}
