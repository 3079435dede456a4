/** What a sidecar stores and reports about missing heartbeats: design/detection.md#silence-history */

import * as z from "zod";
import { parts } from "../../json_output/parts.js";

export const DAY_MS = 86_400_000;
export const KEPT_DAYS = 30;
/** The ratio of a failure detection timeout to the longest pause that it tolerates with a margin. */
export const DETECT_FACTOR = 1.5;

const unixMs = z.number().min(0).max(Date.UTC(9999));
const silenceShape = z.object({ fromUnixMs: unixMs, ms: parts.ms });

/** What one sidecar has observed of one node, possibly its own, on one day. */
const dayShape = z.object({
  node: parts.id,
  /** Days since the Unix epoch. */
  day: parts.count,
  observedMs: parts.ms,
  /** The latest periods in which the sidecar cannot have missed a silence. */
  covered: z.array(z.tuple([unixMs, unixMs])),
  silence: silenceShape.nullable(),
  diskStall: silenceShape.nullable(),
});

export const recordsShape = z.object({ days: z.array(dayShape) });

export const SILENCES_RPC = {
  method: "silences",
  command: "quorate explain",
  request: z.object({}),
  response: recordsShape.extend({ detectMs: parts.ms }),
} as const;

export type Silence = z.infer<typeof silenceShape>;
export type DayRecord = z.infer<typeof dayShape>;
export type SidecarRecords = z.infer<typeof SILENCES_RPC.response>;
