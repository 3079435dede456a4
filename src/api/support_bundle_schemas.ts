/** The JSON of `quorate report`, and what a sidecar tells for it, under the rules of schemas.ts. */
import * as z from "zod";
import { parts } from "./schemas.js";

const { id, count, ms } = parts;
const text = z.string().nullable();

const machine = z.looseObject({
  system: z.string(),
  processors: z.looseObject({ count, model: text }),
  load: z.array(z.number()).readonly(),
  memory: z.looseObject({ total_bytes: count, available_bytes: count }),
  up_s: count,
  disks: z
    .array(z.looseObject({ folder: z.string(), total_bytes: count.nullable(), free_bytes: count.nullable() }))
    .readonly(),
  clock: z.iso.datetime(),
});

const line = z.looseObject({ at: text, level: text, mark: text, text: z.string() });

/** What one sidecar tells of itself. */
export const nodeReportShape = z.looseObject({
  schema: z.literal("quorate.node_report/1"),
  node: id,
  /** A witness has no Postgres. */
  versions: z.looseObject({ quorate: z.string(), node: z.string(), postgres: text }),
  started_at: z.iso.datetime(),
  machine,
  /** What it saw of the cluster within the last hour, oldest first. */
  sights: z.array(
    z.looseObject({
      at_ms: ms,
      leader: id.nullable(),
      waits: z.boolean(),
      behind: z.record(z.string(), count.nullable()),
    }),
  ),
  /** `whole`: all lines since `started_at`, or of the last hour, are there. */
  log: z.looseObject({ whole: z.boolean(), lines: z.array(line) }),
});

/** `quorate report --json` */
export const reportShape = z.looseObject({
  schema: z.literal("quorate.report/1"),
  cluster: text,
  /** The archive. */
  file: z.string(),
  bytes: count,
  /** What is in it. */
  files: z.array(z.string()),
  /** What could not be had, why, and the command that gets it. */
  missing: z.array(z.looseObject({ what: z.string(), reason: z.string(), next: text })),
});

export type NodeReportJson = z.infer<typeof nodeReportShape>;
export type ReportJson = z.infer<typeof reportShape>;
export type Missing = ReportJson["missing"][number];
