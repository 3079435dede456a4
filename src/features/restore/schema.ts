/** The JSON of `quorate restore` with a target, `--status` or `--discard`, and of restored copies in the status. */
import * as z from "zod";
import { copyStatusShape, targetShape } from "./schema/shapes.js";

export const restoredCopyShape = z.looseObject({ node: z.string(), ...copyStatusShape.shape });
export type RestoredCopyJson = z.infer<typeof restoredCopyShape>;

const problem = z.looseObject({ code: z.string(), message: z.string() });

/** `error` is why the node did not respond, or refused the request. */
const nodeCopy = restoredCopyShape.extend({ error: problem.nullable() });
export type NodeCopyJson = z.infer<typeof nodeCopy>;

export const restoreShape = z.looseObject({
  schema: z.literal("quorate.restore/1"),
  ok: z.boolean(),
  action: z.enum(["prepare", "status", "discard"]),
  dry_run: z.boolean(),
  /** Null unless the action is `prepare`. */
  plan: z
    .looseObject({
      id: z.string(),
      target: targetShape,
      timeline: z.int(),
      backup: z.string(),
      size_bytes: z.number(),
      recoverable_from: z.string(),
    })
    .nullable(),
  /** For `discard`, as they were before. */
  nodes: z.array(nodeCopy),
  warnings: z.array(problem),
  error: problem.nullable(),
});
export type RestoreJson = z.infer<typeof restoreShape>;
