import type { Term } from "../wal/position.js";
import type { Problem } from "./postgres_facts.js";
import type { PoolerCode, ReceivedCode } from "./status_codes.js";

/** A pooler whose agent is connected to this node, and its latest report. */
export interface Pooler {
  /** Display name: the host on which the pooler runs. */
  readonly name: string;
  /** Null until the pooler has been asked to pause its clients. */
  readonly answer: PoolerResponse | null;
  /** Problems that the agent has detected. Absent if there are none, or if the agent does not report problems. */
  readonly problems?: readonly PoolerProblem[];
  /** The term of another leader to which the pooler routes its clients. Reported only to a suspended leader. */
  readonly successorTerm?: Term | undefined;
}

/**
 * Matches no request, so the pooler counts as unresponsive. An agent sends it to withdraw a response, or to report only
 * problems.
 */
export const NO_POOLER_RESPONSE: PoolerResponse = { askedMs: 0, held: false, running: "" };

export interface PoolerResponse {
  /** The time of the leader's request, which identifies that request. */
  readonly askedMs: number;
  /** No transaction is running through the pooler, and none can start. */
  readonly held: boolean;
  /** Description of what is still running; empty if unknown. */
  readonly running: string;
}

export type PoolerProblem = Problem<PoolerCode | ReceivedCode>;
