import type { Readings } from "../../../core/status/readings.js";
import type { Sample } from "./sample.js";

export function prewarmSamples({ hotBytes = null, cachedHotBytes = null }: Readings): Sample[] {
  return [
    ["quorate_prewarm_hot_bytes", "Size of the primary's hot pages in bytes (prewarming standbys only)", hotBytes],
    ["quorate_prewarm_cached_bytes", "Bytes of the hot pages that this standby has cached", cachedHotBytes],
  ];
}
