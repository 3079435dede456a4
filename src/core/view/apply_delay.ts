/**
 * Whether this node is a delayed observer, and the related problems: design/promotion.md#delayed-observers
 */

import { lookUp } from "../lookup.js";
import type { Problem } from "../messages/postgres_facts.js";
import type { NodeId } from "../ruleset/ruleset.js";
import type { State } from "../state/state.js";
import { mayCoordinate } from "./membership.js";
import { repairHint } from "./repair_hint.js";

/** The delay with which PostgreSQL must run, in ms. It is 0 on a member, because a failover may wait for its replay. */
export function applyDelayMsOf(state: State): number {
  const { self, applyDelayMs = 0 } = state.config;
  return applyDelayMs === 0 || mayCoordinate(state, self, state.durable.incarnation) ? 0 : applyDelayMs;
}

const CAUSES = {
  diverged: "its WAL has diverged from the leader's in a restore, or replay has passed that point or is paused",
  unserved: "streaming does not start, so the leader has probably removed the required WAL",
} as const;

export function describeStoppedDelay(cause: keyof typeof CAUSES): string {
  return `this delayed observer receives no WAL and keeps its data: ${CAUSES[cause]}`;
}

export function applyDelayProblems(state: State): readonly Problem[] {
  const { self, applyDelayMs = 0 } = state.config;
  if (applyDelayMs === 0) return [];
  if (applyDelayMsOf(state) === 0) {
    const text = "recovery_min_apply_delay is not applied, because this node is still a member";
    return [{ code: "apply_delay_ignored", text, next: `run quorate remove ${self}` }];
  }
  const { delay } = state.volatile.postgres;
  if (delay !== "diverged" && delay !== "unserved") return [];
  const rebuild = repairHint(state, "--discard-old-data");
  return [
    { code: "delayed_data_kept", text: describeStoppedDelay(delay), next: `dump any rows you need, then ${rebuild}` },
  ];
}

export function isDelayedPeer(state: Pick<State, "volatile">, id: NodeId): boolean {
  return lookUp(state.volatile.peers, id)?.status?.facts.applyDelayMs !== undefined;
}
