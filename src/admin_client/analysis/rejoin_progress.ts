import * as z from "zod";
import { LAG_CAUGHT_UP_BYTES } from "../../core/limits.js";
import type { StatusJson } from "../../json_output/schemas.js";
import { formatBytes, formatDuration } from "../../platform/format.js";

/** Progress of a rejoining node, as displayed by `status`, `watch` and `explain`. */
export interface RejoinProgress {
  readonly percent: number | null;
  /** Null if no clone or rewind is in progress. */
  readonly line: string | null;
}

const amount = z.number().nonnegative().nullable();

/** The oldest sidecars do not send `work`. */
const rejoinSchema = z.looseObject({
  method: z.enum(["stream", "rewind", "clone"]),
  percent: z.number().nullable(),
  work: z
    .looseObject({
      source: z.string(),
      origin: z.string().nullish(),
      attempt: z.number().int().positive(),
      reason: z.string(),
      phase: z.string(),
      bytes: amount,
      total_bytes: amount,
      bytes_per_s: amount,
      left_ms: amount,
    })
    .nullable()
    .optional(),
});

type Work = NonNullable<z.infer<typeof rejoinSchema>["work"]>;

export function rejoinProgress(rejoin: unknown): RejoinProgress {
  const { data } = rejoinSchema.safeParse(rejoin);
  if (data === undefined) return { percent: null, line: null };
  const { method, percent, work } = data;
  return { percent, line: work == null || percent === null ? null : formatProgress(method, work) };
}

function formatProgress(method: "stream" | "rewind" | "clone", work: Work): string {
  const { source, attempt, phase, bytes, total_bytes, bytes_per_s, left_ms } = work;
  const total = total_bytes === null ? "" : ` of ${formatBytes(total_bytes)}`;
  const parts = [
    `${method} from ${work.origin ?? source}`,
    ...(attempt > 1 ? [`attempt ${attempt}`] : []),
    phase.replaceAll("_", " "),
    ...(bytes === null || bytes === 0 ? [] : [`${formatBytes(bytes)}${total}`]),
    ...(bytes_per_s === null ? [] : [`${formatBytes(bytes_per_s)}/s`]),
    ...(left_ms === null ? [] : [`${formatDuration(left_ms)} remaining`]),
  ];
  return `${parts.join(", ")}: ${work.reason}`;
}

/** What a joining node is doing, or null once it has caught up. `step` changes with each percent of a clone. */
export function joinProgress({ nodes }: StatusJson, id: string): { line: string; step?: string } | null {
  const node = nodes.find((each) => each.id === id);
  if (node?.reachable !== true) return { line: `waiting for the sidecar of ${id} to respond` };
  const { method, percent, work } = rejoinSchema.safeParse(node.rejoin).data ?? {};
  if (work != null && percent != null) {
    const { phase, bytes, total_bytes, left_ms, attempt } = work;
    const total = total_bytes === null ? "" : ` of ${formatBytes(total_bytes)}`;
    const parts = [
      phase === "copying" && bytes !== null ? `${formatBytes(bytes)}${total}` : phase.replaceAll("_", " "),
      ...(left_ms === null ? [] : [`${formatDuration(left_ms)} remaining`]),
      ...(attempt > 1 ? [`attempt ${attempt}`] : []),
    ];
    const line = `${method === "rewind" ? "rewinding" : "cloning"} ${id}: ${parts.join(", ")}`;
    return { line, step: `${attempt} ${phase} ${total_bytes === null ? bytes : percent}` };
  }
  if (node.streaming !== true)
    return { line: `waiting for ${id} to start streaming${node.why_not === null ? "" : `: ${node.why_not}`}` };
  const lag = node.lag_bytes ?? 0;
  return lag > LAG_CAUGHT_UP_BYTES ? { line: `${id} is catching up: ${formatBytes(lag)} behind` } : null;
}
