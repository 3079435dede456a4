/** Keeps a stopping pod that the ConfigMap no longer lists running, until the leader has removed it. */

import { setTimeout as delay } from "node:timers/promises";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { withHint } from "../../../core/failure.js";
import { effectiveRulesetsOf } from "../../../core/ruleset/effective_rulesets.js";
import { memberAmong } from "../../../core/ruleset/ruleset.js";
import type { State } from "../../../core/state/state.js";
import { errorMessage } from "../../../platform/errors.js";
import type { Log } from "../../../platform/telemetry/log.js";
import type { ProblemRegistry } from "../../../sidecar/event_loop/problem_registry.js";
import { reachablePeers } from "./observation.js";

/** Leaves time for an ordinary shutdown within a grace period of 120 s. */
const TIMEOUT_MS = 100_000;
const POLL_MS = 100;
const REREAD_MS = 5_000;
/** Lets poolers finish the reads that they sent here, and a join that was already decided become visible. */
const LINGER_MS = 2_000;

export interface ScaleDownOptions {
  readonly self: string;
  readonly readPublished: () => Promise<ClusterConfig>;
  readonly isRemoved: () => boolean;
  /** Aborted if the sidecar fails. */
  readonly signal: AbortSignal;
  readonly reportProblems: ProblemRegistry["report"];
  readonly logger: Log["logger"];
  readonly timeoutMs?: number;
}

export type ScaleDownResult = "listed" | "unknown" | "removed" | "not_removed";

export async function leaveIfUnlisted(options: ScaleDownOptions): Promise<ScaleDownResult> {
  const { self, logger, signal, timeoutMs = TIMEOUT_MS } = options;
  const endMs = performance.now() + timeoutMs;
  const first = await checkListed(options);
  if (first !== "unlisted") return first;
  const text = `${self} is no longer listed in the ConfigMap, and stops once the leader has removed it`;
  logger.info({ mark: "leaving_cluster" }, text);
  options.reportProblems("scale_down", [{ code: "leaving_cluster", text, next: "wait; no action is needed" }]);
  let readAtMs = performance.now();
  let memberAtMs = readAtMs;
  while (performance.now() < endMs && !signal.aborted) {
    if (!options.isRemoved()) memberAtMs = performance.now();
    else if (performance.now() - memberAtMs >= LINGER_MS) {
      logger.info({ mark: "left_cluster" }, `${self} is no longer a member; stopping`);
      return "removed";
    }
    if (performance.now() - readAtMs >= REREAD_MS) {
      // The scale-down may have been undone. The pod's replacement cannot start until this one has stopped.
      if ((await checkListed(options)) === "listed") return "listed";
      readAtMs = performance.now();
    }
    await delay(POLL_MS);
  }
  logger.warn(
    { mark: "not_removed" },
    withHint(
      `could not leave the cluster in time: ${self} stops although it is still a member`,
      "quorate status shows what the leader is waiting for; it removes this node as soon as it can",
    ),
  );
  return "not_removed";
}

async function checkListed({ self, readPublished, logger }: ScaleDownOptions) {
  try {
    const { nodes, automatic } = await readPublished();
    return automatic?.membership === true && !nodes.some(({ id }) => id === self) ? "unlisted" : "listed";
  } catch (error) {
    logger.warn(`could not check whether ${self} is still listed in the ConfigMap: ${errorMessage(error)}`);
    return "unknown";
  }
}

/** Whether an established leader needs this node for no ruleset, including the one of a change in progress. */
export function isRemoved(state: State): boolean {
  const { self } = state.config;
  const leader = reachablePeers(state).find(({ established }) => established);
  const rules = leader === undefined ? undefined : effectiveRulesetsOf(leader.rulesets);
  if (leader === undefined || rules === undefined || state.volatile.leading !== null) return false;
  const { change } = leader;
  if (change !== null && (change.stage !== "waiting" || change.members.includes(self))) return false;
  return memberAmong(rules.effectiveRulesets, self) === undefined;
}
