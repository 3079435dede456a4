/** Gauges of the verdicts of `quorate status`, computed from the same snapshot by the same functions. */

import { isOnlyWarning } from "../../../core/messages/status_codes.js";
import { isStuck } from "../../../core/messages/takeover.js";
import { toleratedFailures } from "../../../core/quorum/fault_tolerance.js";
import { DEGRADED_REASONS } from "../../../core/status/cluster_state.js";
import { rulesetFromStatus } from "../../../core/status/fault_tolerance_summary.js";
import { isForkProblem } from "../../../core/view/forks.js";
import type { Snapshot } from "../../../json_output/status_snapshot.js";
import type { LocalNodeView } from "../view.js";
import { flag, type Sample } from "./sample.js";

type Row = Snapshot["nodes"][number];

export function healthSamples({ id, leads, status }: LocalNodeView, snapshot: Snapshot): readonly Sample[] {
  const own = snapshot.nodes.find((node) => node.id === id);
  return [
    // `quorate status` also shows the leader's view.
    ...Object.entries(DEGRADED_REASONS).map(
      ([reason, check]): Sample => [
        "quorate_degraded",
        "1 if quorate status reports the cluster as degraded for this reason (leader only)",
        leads ? flag(check(snapshot) !== null) : null,
        { reason },
      ],
    ),
    [
      "quorate_failures_tolerated",
      "Number of arbitrary node failures that the cluster can currently tolerate without intervention (leader only)",
      leads ? failuresTolerated(snapshot) : null,
    ],
    // The row adds what other nodes have detected about this one.
    ...problemSamples(own?.troubles ?? status.problems ?? []),
    ...[...new Set(snapshot.poolers?.flatMap(({ problems = [] }) => problems.map(({ code }) => code)))].map(
      (code): Sample => [
        "quorate_pooler_problem",
        "1 for each code that quorate status lists for a pooler that is connected to this node",
        1,
        { code },
      ],
    ),
    ...takeoverSamples(own?.takeover ?? null),
  ];
}

function problemSamples(problems: NonNullable<LocalNodeView["status"]["problems"]>): readonly Sample[] {
  return [
    [
      "quorate_troubles",
      "Number of detected problems that would affect the next failover, restart or backup of this node; listed " +
        "by quorate status",
      problems.filter((problem) => !isOnlyWarning(problem)).length,
    ],
    ...problems.map(
      ({ code }): Sample => [
        "quorate_problem",
        "1 for each code that quorate status lists for this node, by level (problem, warning)",
        1,
        { code, level: isOnlyWarning({ code }) ? "warning" : "problem" },
      ],
    ),
    [
      "quorate_commits_discarded",
      "1 if this node keeps commits that the cluster's history lacks, or reaches a force-removed node that does",
      flag(problems.some(isForkProblem)),
    ],
  ];
}

function takeoverSamples(takeover: Row["takeover"]): readonly Sample[] {
  if (takeover === null) return [];
  return [
    ...["ready", "behind", "unchecked", "unfit"].map(
      (state): Sample => [
        "quorate_takeover_state",
        "1 for the result of this node's takeover checks (ready, behind, unchecked, unfit); absent on a witness",
        flag(state === takeover.state),
        { state },
      ],
    ),
    ...takeover.risks.map(
      ({ code, effect }): Sample => [
        "quorate_takeover_risk",
        "1 for each risk of promoting this node, by effect (corruption, errors, loss, delay, none)",
        1,
        { code, effect },
      ],
    ),
  ];
}

/**
 * The number of arbitrary node failures that the cluster tolerates. This can be smaller than the largest set in
 * `survives`: a cluster may survive the loss of a whole zone but not of two nodes in different zones, or that of any
 * standby but not of the leader.
 */
function failuresTolerated(snapshot: Snapshot): number {
  const ruleset = rulesetFromStatus(snapshot);
  if (ruleset === null || snapshot.paused) return 0;
  const available = snapshot.nodes.filter((node) => snapshot.ruleset?.cohort.includes(node.id) && isAvailable(node));
  const successors = available.filter(
    ({ role, eligible, takeover }) => role === "follower" && eligible && takeover?.state !== "unfit",
  );
  const ids = available.map(({ id }) => id);
  return Math.min(snapshot.survives[0]?.length ?? 0, successors.length, toleratedFailures(ruleset, ids));
}

function isAvailable({ reachable, voter, role, streaming, lacks_room, takeover }: Row): boolean {
  const isBehind = takeover?.risks.some(isStuck) === true;
  return reachable && voter && (role === "leader" || (streaming && !isBehind)) && lacks_room !== true;
}
