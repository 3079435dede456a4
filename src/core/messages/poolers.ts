import type { Trouble } from "./postgres_facts.js";

/** A pooler whose agent listens to this node, and what it has said last. */
export interface Pooler {
  /** As people know it: the host that it runs on. */
  readonly name: string;
  /** Null: it was not asked to hold its clients yet. */
  readonly answer: PoolerAnswer | null;
  /** What its agent has found wrong with it. Absent: nothing, or the agent does not report problems. */
  readonly problems?: readonly Trouble[];
}

/** Answers no question, so the pooler counts as silent. An agent sends it to withdraw an answer, or to report problems alone. */
export const NO_ANSWER: PoolerAnswer = { askedMs: 0, held: false, running: "" };

export interface PoolerAnswer {
  /** When the leader asked, which tells its questions apart. */
  readonly askedMs: number;
  /** No transaction runs behind it any more, and none begins. */
  readonly held: boolean;
  /** What still runs, for people; empty if that is not known. */
  readonly running: string;
}
