import { renderFields } from "../../cli/output/render.js";
import type { SilencesJson } from "../../json_output/silences.js";
import { formatDuration, formatSeconds } from "../../platform/format.js";
import { DAY_MS, KEPT_DAYS } from "./schema.js";

type NodeJson = SilencesJson["nodes"][number];

export function renderSilences({ detect_ms, recommended_detect_ms, nodes, unavailable }: SilencesJson): string {
  const current = formatSeconds(detect_ms);
  const lines = [
    renderFields(nodes.map((node) => [node.id, describeNode(node)])),
    ...(unavailable.length === 0 ? [] : [`no records from ${unavailable.join(", ")}: unreachable`]),
    recommended_detect_ms === null
      ? `nothing recorded so far needs a timings.detect above ${current}`
      : `to tolerate this on a primary, raise timings.detect from ${current} to ${recommended_detect_ms / 1000}s; ` +
        "a failover after a host crash then waits that long",
  ];
  return `longest silence in the last ${KEPT_DAYS} days:\n${lines.join("\n").replace(/^/gm, "  ")}`;
}

function describeNode({ may_lead, observed_ms, silences, disk_stalls }: NodeJson): string {
  if (observed_ms === 0) return "not observed";
  const observed = observed_ms < 2 * DAY_MS ? formatDuration(observed_ms) : `${Math.floor(observed_ms / DAY_MS)} days`;
  const disk = disk_stalls.length > 0 && `disk stall of ${describeLongest(disk_stalls)}`;
  return [describeLongest(silences), disk, `observed for ${observed}`, !may_lead && "never leads"]
    .filter(Boolean)
    .join("; ");
}

function describeLongest(days: NodeJson["silences"]): string {
  const [longest] = days.toSorted((a, b) => b.duration_ms - a.duration_ms);
  if (longest === undefined) return "none";
  const others = days.length > 1 ? ` (${days.length} days had one)` : "";
  return `${formatSeconds(longest.duration_ms)} at ${longest.at.slice(0, 19).replace("T", " ")} UTC${others}`;
}
