/** The JSON of `quorate restore` with a target, `--status` or `--discard`, and of restored copies and records. */
import * as z from "zod";
import { parts } from "./parts.js";
import { copyStatusShape, targetShape } from "./restored_copy.js";

const { id, lsn, count } = parts;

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
      /** The configuration section that names the repository. */
      source: z.string().optional(),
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

export const position = z.looseObject({ timeline: count, lsn });
/** A committed restore or undo, in `quorate history`. */
export const restoreRecordShape = z.looseObject({
  /** The timeline that the data was promoted to. No leader has this term. */
  term: count,
  kind: z.enum(["restore", "undo"]),
  node: id,
  at: z.iso.datetime(),
  cause: z.string(),
  target: z.string(),
  /** Where the new timeline forks. */
  position,
  /** The end of the replaced state. Null if all nodes were empty. */
  previous: position.nullable(),
  abandoned_timelines: z.array(count),
  disabled_subscriptions: z.array(z.string()),
});

export type RestoreRecordJson = z.infer<typeof restoreRecordShape>;
