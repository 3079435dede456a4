/** How far the standbys have prewarmed their caches. */
import type { StandbyCacheJson } from "../../json_output/standby_cache.js";
import { formatBytes } from "../../platform/format.js";
import type { StatusResponse } from "../sidecars/status_query.js";

/** Each sidecar reports only its own. */
export function standbyCaches(responses: readonly StatusResponse[]): StandbyCacheJson[] {
  return responses.flatMap(({ status }) => status?.standby_caches ?? []);
}

export function describeCache({ node, state, hot_bytes, cached_bytes, reason }: StandbyCacheJson): string {
  const share = hot_bytes
    ? `, ${Math.floor((100 * (cached_bytes ?? 0)) / hot_bytes)} % of ${formatBytes(hot_bytes)}`
    : "";
  return `${node} ${state === "limited" ? "limited by memory" : state}${share}${reason === null ? "" : ` (${reason})`}`;
}

export function standbyCacheFields(caches: readonly StandbyCacheJson[] = []): [string, string][] {
  const shown = caches.filter(({ state }) => state !== "pending" && state !== "not_needed");
  return shown.length === 0 ? [] : [["standby caches", shown.map(describeCache).join("; ")]];
}
