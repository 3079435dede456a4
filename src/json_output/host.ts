import * as z from "zod";
import { parts } from "./parts.js";

/** How a sidecar is protected from the load on its host. */
export const hostShape = z.looseObject({
  node: parts.id,
  /**
   * - `raised`: the sidecar has a higher priority than ordinary processes.
   * - `postgres_lowered`: in an unprivileged container, PostgreSQL has a lower one.
   * - `none`: the sidecar lacks the privilege, or a CPU cgroup.
   */
  cpu_protection: z.string(),
  /** Whether walsenders, the walreceiver and the sidecar's sessions have a higher priority than other backends. */
  replication_raised: z.boolean(),
  /** Whether the code of the sidecar and of its failsafe process is locked in memory, and why not. */
  memory_locked: z.boolean(),
  memory_lock_error: z.string().nullable(),
  /** Negative if the OOM killer avoids the sidecar. Null if unknown. */
  oom_score_adj: z.number().nullable(),
  /** The failure detection timeout that recent delays call for. Null if the configured one is sufficient. */
  recommended_detect_ms: parts.count.nullable(),
});

export type HostJson = z.infer<typeof hostShape>;
