import * as z from "zod";
import { parts } from "./parts.js";

/** How much of the primary's hot data a standby has read into the kernel's cache. */
export const standbyCacheShape = z.looseObject({
  node: parts.id,
  /**
   * - `pending`: the standby has not been checked since it began to stream.
   * - `not_needed`: the databases or `shared_buffers` are so small that a cold cache fills within seconds.
   * - `warming`, `warm`.
   * - `limited`: as warm as the standby's memory allows.
   * - `unavailable`: see `reason`.
   */
  state: z.string(),
  /** Null until the standby has the list of hot pages. */
  hot_bytes: parts.count.nullable(),
  cached_bytes: parts.count.nullable(),
  /** Why prewarming is not advancing. */
  reason: z.string().nullable(),
});

export type StandbyCacheJson = z.infer<typeof standbyCacheShape>;
