/** The JSON of `quorate force-remove` and `open-snapshot`. That of `lost` and `rejoin` is in schema/. */

import * as z from "zod";
import { refusal } from "../../json_output/operation_schemas.js";
import { parts } from "../../json_output/parts.js";
import { policy } from "../../json_output/schemas.js";
import { lastCopyPlanShape } from "./schema/last_copy.js";

const { id, count } = parts;

const position = { timeline: count.nullable(), flush_lsn: parts.lsn.nullable() };

/** Every commit that was acknowledged before `time`, by the old primary's clock, is in the WAL of `node`. */
const missingAfter = z.looseObject({ time: z.iso.datetime(), node: id }).nullable().optional();

/** `quorate force-remove -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const forceRemovalShape = z.looseObject({
  schema: z.literal("quorate.give_up/1"),
  ok: z.boolean(),
  dry_run: z.boolean(),
  /** The nodes as specified on the command line. */
  nodes: z.array(id),
  /** The node that received the request, or null if none was sent. */
  asked: id.nullable(),
  leader: id.nullable(),
  term: count.nullable(),
  took_ms: z.number().nonnegative(),
  refusal: refusal.nullable(),
  reason: z.string().nullable(),
  plan: z
    .looseObject({
      remaining: z.array(id),
      policy,
      /** Sets of removed or non-voting nodes, each sufficient to acknowledge a commit. If empty, no data can be lost. */
      lost_with: z.array(z.array(id)),
      /** The remaining witnesses whose newer WAL is left out, because no data node can fetch it. Absent if none. */
      stranded: z.array(id).optional(),
      /** The remaining nodes are known to lack committed WAL. */
      commits_missing: z.boolean().optional(),
      /** Null if unknown, or if `lost_with` is empty. */
      missing_after: missingAfter,
      /** The most recent WAL on a remaining node. */
      newest: z.looseObject({ node: id, ...position }),
      /** The last known WAL position of each removed node, and how far it is ahead of `newest`. */
      last_heard: z.array(
        z.looseObject({
          node: id,
          ...position,
          seen_age_ms: z.number().nullable(),
          ahead_bytes: z.number().nullable(),
        }),
      ),
    })
    .nullable(),
  /** After a forced removal: like that of the plan, but includes WAL that the leader fetched from an observer. */
  missing_after: missingAfter,
  /** Replaces `plan` if one node is kept without an election. */
  last_copy: lastCopyPlanShape.optional(),
  next_step: z.string().nullable().optional(),
});

export type ForceRemovalJson = z.infer<typeof forceRemovalShape>;

/** `quorate open-snapshot -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const openSnapshotShape = forceRemovalShape
  .omit({ nodes: true, plan: true, missing_after: true, last_copy: true })
  .extend({ schema: z.literal("quorate.open_snapshot/1"), plan: lastCopyPlanShape.nullable() });

export type OpenSnapshotJson = z.infer<typeof openSnapshotShape>;
