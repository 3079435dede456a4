import type { Readings } from "../../../core/status/readings.js";
import type { View } from "../view.js";
import type { Sample } from "./sample.js";

export function failsafeSamples({ cluster }: View, { isFailsafeReady }: Readings): Sample[] {
  return [
    [
      "quorate_failsafe_ready",
      "1 if the local PostgreSQL server would keep running if this sidecar failed; absent on a witness",
      isFailsafeReady === undefined ? null : Number(isFailsafeReady),
    ],
    [
      "quorate_primary_unsupervised",
      "1 if this node receives WAL from a primary whose sidecar does not respond",
      Number(cluster().unsupervised !== undefined),
    ],
  ];
}
