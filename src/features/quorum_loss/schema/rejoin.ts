/** `quorate readmit`, and what the command asks each sidecar. The compatibility rules in schemas.ts apply. */
import * as z from "zod";
import { refusal } from "../../../json_output/operation_schemas.js";
import { parts } from "../../../json_output/parts.js";
import { policy } from "../../../json_output/schemas.js";

const { id, count, ms } = parts;

export const rejoinRequestShape = z.discriminatedUnion("action", [
  /** `clone_bytes` is the size of the clone that should fit beside the old data. */
  z.object({ action: z.literal("inspect"), clone_bytes: count, discards: z.boolean().optional() }),
  /** The leader also reports `cluster`. */
  z.object({ action: z.literal("inspect_cluster") }),
  /** Names the old incarnation, so that a repeated request has no effect. */
  z.object({ action: z.literal("renew"), incarnation: z.string(), allow_unsaved: z.boolean().optional() }),
  /** The node deletes no data with unsaved commits, except for that in `unsaved_data`. */
  z.object({ action: z.literal("discard"), unsaved_data: z.array(z.string()).optional() }),
]);

export const rejoinStateShape = z.looseObject({
  kind: z.literal("state"),
  node: id,
  incarnation: z.string(),
  /** A member has reported that this incarnation was force-removed. */
  is_force_removed: z.boolean(),
  /** Why the node needs a new incarnation: `force_removed` or `followed_removed_node`. Null if it may not get one. */
  reason: z.string().nullable(),
  /** The data of earlier incarnations. */
  old_data: z.array(z.string()),
  /** Only for `discards`, since 0.3.0: the part of `old_data` whose lost commits are not all saved. */
  unsaved_data: z.array(z.string()).optional(),
  /** Null if the clone fits on the disk. */
  space_shortage: z.string().nullable(),
  cluster: z
    .looseObject({
      /** Without user-defined tablespaces. */
      clone_bytes: count,
      /** The force-removed nodes that have not been members since. */
      removed: z.array(id),
      /** The policy that forced removals have replaced. Null if there is none, or if an operator has set one since. */
      replaced_policy: policy.nullable(),
    })
    .nullable(),
});

/** `quorate readmit -o json`: exit code 0 if `ok`, 4 if refused, else 1. */
export const rejoinShape = z.looseObject({
  schema: z.literal("quorate.rejoin/1"),
  ok: z.boolean(),
  dry_run: z.boolean(),
  leader: id,
  nodes: z.array(
    z.looseObject({
      id,
      /** The steps that were still needed: `renew`, `discard` and `join`. */
      steps: z.array(z.string()),
      /** The directories with the node's old data, after the command. */
      old_data: z.array(z.string()),
      /** The saved report and WAL. Null if this run has not saved them. */
      lost: z.looseObject({ directory: z.string(), transactions: count }).nullable(),
    }),
  ),
  /** Force-removed nodes that remain outside the cluster. */
  remaining: z.array(id),
  /** The policy that is applied together with the new members. Null if the policy stays. */
  policy: policy.nullable(),
  took_ms: ms,
  refusal: refusal.nullable(),
  next_step: z.string().nullable(),
});

export type RejoinRequest = z.infer<typeof rejoinRequestShape>;
export type RejoinStateJson = z.infer<typeof rejoinStateShape>;
export type RejoinJson = z.infer<typeof rejoinShape>;

export const REJOIN_RPC = {
  method: "rejoin",
  request: rejoinRequestShape,
  response: rejoinStateShape,
  command: "quorate readmit",
} as const;
