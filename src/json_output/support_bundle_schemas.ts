/**
 * The JSON output of `quorate support-bundle`, and each sidecar's contribution. The compatibility rules in schemas.ts apply.
 */
import * as z from "zod";
import { parts } from "./parts.js";

const { id, count, ms } = parts;
const text = z.string().nullable();

const machine = z.looseObject({
  system: z.string(),
  /** The CPUs. */
  processors: z.looseObject({ count, model: text }),
  load: z.array(z.number()).readonly(),
  memory: z.looseObject({ total_bytes: count, available_bytes: count }),
  up_s: count,
  /** `folder` is the directory whose file system was inspected. */
  disks: z
    .array(z.looseObject({ folder: z.string(), total_bytes: count.nullable(), free_bytes: count.nullable() }))
    .readonly(),
  clock: z.iso.datetime(),
});

const line = z.looseObject({ at: text, level: text, mark: text, text: z.string() });

/** A sidecar's report about its own node. */
export const nodeReportShape = z.looseObject({
  schema: z.literal("quorate.node_report/1"),
  node: id,
  /** `postgres` is null for a witness. */
  versions: z.looseObject({ quorate: z.string(), node: z.string(), postgres: text }),
  started_at: z.iso.datetime(),
  machine,
  /** Samples of the cluster state from the last hour, oldest first. */
  sights: z.array(
    z.looseObject({
      at_ms: ms,
      leader: id.nullable(),
      waits: z.boolean(),
      behind: z.record(z.string(), count.nullable()),
    }),
  ),
  /** `whole` is true if all lines since `started_at`, or from the last hour, are included. */
  log: z.looseObject({ whole: z.boolean(), lines: z.array(line) }),
});

/** `quorate support-bundle --json` */
export const reportShape = z.looseObject({
  schema: z.literal("quorate.report/1"),
  cluster: text,
  /** The path of the archive. */
  file: z.string(),
  bytes: count,
  /** The files in the archive. */
  files: z.array(z.string()),
  /** The parts that could not be collected, each with the reason and a command to collect it. */
  missing: z.array(z.looseObject({ what: z.string(), reason: z.string(), next: text })),
});

export type NodeReportJson = z.infer<typeof nodeReportShape>;
export type ReportJson = z.infer<typeof reportShape>;
export type MissingPart = ReportJson["missing"][number];
