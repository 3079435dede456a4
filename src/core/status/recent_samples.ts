/** Samples of the cluster state over the last hour, for display only. */
import { lookUp } from "../lookup.js";
import type { State } from "../state/state.js";
import { knownLeader } from "../view/leaders.js";

/** A subset of the output of `quorate status -o json`. */
interface SampleInput {
  readonly leader: string | null;
  readonly established: boolean;
  readonly blocked: object | null;
  readonly nodes: readonly {
    readonly id: string;
    readonly reachable: boolean;
    readonly lag_bytes: number | null;
  }[];
}

export interface StatusSample {
  /** Unix time in ms. */
  readonly at_ms: number;
  /** The established leader, or null. */
  readonly leader: string | null;
  /** There was a leader, but commits were blocked waiting for followers. */
  readonly waits: boolean;
  /** Each node's replication lag in bytes; null if it was unreachable or no leader was known. */
  readonly behind: Readonly<Record<string, number | null>>;
}

export const SAMPLE_RETENTION_MS = 3_600_000;
/** Limits the extra samples that frequent leader changes add. */
const SAMPLES_MAX = 720;

export function takeStatusSample({ leader, established, blocked, nodes }: SampleInput, atMs: number): StatusSample {
  const behind = nodes.map(({ id, reachable, lag_bytes }) => [id, reachable ? lag_bytes : null] as const);
  const leads = established ? leader : null;
  const waits = leads !== null && blocked !== null;
  return { at_ms: Math.round(atMs), leader: leads, waits, behind: Object.fromEntries(behind) };
}

/** A key that changes when an extra sample is due. Cheaper to compute than a sample. */
export function sampleTriggerKey(state: State): string {
  const { blocked, leading, peers, suspicion } = state.volatile;
  const known = knownLeader(state);
  const status = lookUp(peers, known?.leader ?? "")?.status;
  const stage = known?.leader === state.config.self ? leading?.stage : status?.established;
  const waits = [blocked?.code, status?.blocked?.code, suspicion !== null];
  return [known?.leader, known?.term, stage, ...waits].join(" ");
}

/** @param samples oldest first. */
export function appendSample(samples: readonly StatusSample[], sample: StatusSample): readonly StatusSample[] {
  // Also drop samples from the future, in case the clock was set back.
  const kept = samples.filter(({ at_ms: atMs }) => atMs > sample.at_ms - SAMPLE_RETENTION_MS && atMs < sample.at_ms);
  return [...kept, sample].slice(-SAMPLES_MAX);
}
