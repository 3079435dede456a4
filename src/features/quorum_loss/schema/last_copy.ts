/** What `quorate force-remove --keep` asks the sidecars, and its part of the command's JSON. */
import * as z from "zod";
import { parts } from "../../../json_output/parts.js";

const { id, lsn, count } = parts;
const time = z.iso.datetime();
const position = z.object({ timeline: count, lsn });
const obstacle = z.object({ code: z.string(), reason: z.string(), next_step: z.string() });

const nodeReport = z.object({
  kind: z.literal("report"),
  node: id,
  is_witness: z.boolean(),
  /** The node votes as a member, so an election can use its WAL. */
  is_voter: z.boolean(),
  /** Another side has continued the cluster, so only an explicit `--keep` opens this copy. */
  is_removed: z.boolean(),
  /** Null without data. */
  system_identifier: z.string().nullable(),
  /** The data directory has the WAL that PostgreSQL needs to reach consistency. */
  is_intact: z.boolean(),
  highest_term: count,
  /** The members of all rulesets that the node has received. */
  members: z.array(z.object({ id, incarnation: z.string() })),
  /** A leader, or an election, that this node can reach. */
  obstacle: obstacle.nullable(),
  wal: z
    .object({
      ancestors: z.array(z.object({ timeline: count, end: lsn })),
      end: position,
      last_commit: time.nullable(),
    })
    .nullable(),
});

const source = z.looseObject({
  /** A node, or `archive`, `archive repo1` or `archive repo2`. */
  name: z.string(),
  kind: z.enum(["data", "witness", "archive"]),
  /**
   * - `kept`: the data directory that becomes the leader.
   * - `used`: continues that WAL, and is replayed.
   * - `covered`: has nothing that the others lack.
   * - `diverged`: has WAL of another history.
   * - `gap`: has later WAL, but not the WAL in between.
   * - `unavailable`: could not be read.
   */
  use: z.enum(["kept", "used", "covered", "diverged", "gap", "unavailable"]),
  end: position.nullable(),
  /** By the clock of the primary. Null if the recent WAL has no commit. */
  last_commit: time.nullable(),
  detail: z.string().nullable(),
});

export const lastCopyPlanShape = z.looseObject({
  node: id,
  sources: z.array(source),
  /** Every commit that the kept history acknowledged before this time is recovered. */
  missing_after: time.nullable(),
  /** Why the data may be inconsistent after the recovery, or null. */
  inconsistent: z.string().nullable(),
  /** Why the plan cannot be executed, or null. */
  obstacle: obstacle.nullable(),
  /** Only for `quorate open-snapshot`. `masking` describes the files, and is null without any. `linked` has the targets of its links. */
  copy: z.looseObject({ masking: z.string().nullable(), linked: z.array(z.string()) }).optional(),
});

const request = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("inspect") }),
  z.object({ kind: z.literal("find_primaries") }),
  z.object({ kind: z.literal("read"), segment: count, offset: count }),
  /** Starts the work, and is repeated until the response is not `working`. */
  z.object({
    kind: z.literal("plan"),
    plan: z.string(),
    /** Whether to verify all WAL that recovery reads. Only such a plan can be executed. */
    verifies: z.boolean(),
    /** How long a repository may take for its first response. 0 leaves the archive out. */
    archive_ms: count,
    /** For `quorate open-snapshot`. */
    as_copy: z.boolean().optional(),
    /** Omits the checks for a running original. */
    assumes_lost: z.boolean().optional(),
  }),
  z.object({ kind: z.literal("open"), plan: z.string(), cause: z.string() }),
  z.object({ kind: z.literal("progress") }),
]);

const response = z.discriminatedUnion("kind", [
  nodeReport,
  /** The nodes without a reachable sidecar whose server is a primary of this database. */
  z.object({ kind: z.literal("primaries"), nodes: z.array(id) }),
  /** Empty at the end of the segment, or if it is missing. */
  z.object({ kind: z.literal("bytes"), base64: z.string() }),
  z.object({ kind: z.literal("working"), progress: z.string() }),
  z.object({ kind: z.literal("planned"), plan: lastCopyPlanShape }),
  /** No recovery is pending. */
  z.object({ kind: z.literal("idle") }),
  z.object({ kind: z.literal("failed"), message: z.string() }),
  z.object({ kind: z.literal("refused"), code: z.string(), message: z.string() }),
]);

export type NodeReport = z.infer<typeof nodeReport>;
export type Obstacle = z.infer<typeof obstacle>;
export type SourceJson = z.infer<typeof source>;
export type LastCopyPlanJson = z.infer<typeof lastCopyPlanShape>;
export type LastCopyRequest = z.infer<typeof request>;
export type LastCopyResponse = z.infer<typeof response>;

export const LAST_COPY_RPC = { method: "lastCopy", request, response, command: "quorate force-remove --keep" } as const;
