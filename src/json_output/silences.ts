import * as z from "zod";
import { parts } from "./parts.js";

const { id, ms } = parts;

/** The longest one of each day (UTC) that had any, oldest first. `at` is its start. */
const daily = z.array(z.object({ at: z.iso.datetime(), duration_ms: ms }));

/** The key `silences` of `quorate explain` and `quorate adopt --dry-run`. */
export const silencesShape = z.object({
  /** The lowest `timings.detect` of the running sidecars. */
  detect_ms: ms,
  /** Null if the recorded silences need no longer timeout. */
  recommended_detect_ms: ms.nullable(),
  nodes: z.array(
    z.object({
      id,
      /** The recommendation ignores other nodes. */
      may_lead: z.boolean(),
      observed_ms: ms,
      silences: daily,
      /** Measured only before an adoption. */
      disk_stalls: daily,
    }),
  ),
  /** The nodes whose records are missing, because their sidecars did not respond. */
  unavailable: z.array(id),
});

export type SilencesJson = z.infer<typeof silencesShape>;
