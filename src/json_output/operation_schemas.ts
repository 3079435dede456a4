import * as z from "zod";
import { parts } from "./parts.js";
import { pendingSetting } from "./schemas.js";

/** The JSON output of commands that change the cluster. The compatibility rules in schemas.ts apply. */

const { id, count } = parts;

export const refusal = z.looseObject({
  code: z.string(),
  reason: z.string(),
  missing: z.array(id),
  next_step: z.string(),
});

/** `quorate switchover|failover -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const handoverShape = z.looseObject({
  schema: z.enum(["quorate.switchover/1", "quorate.failover/1"]),
  ok: z.boolean(),
  /** The leader at the time of the request, and the node that received the request. */
  from: id.nullable(),
  asked: id,
  /** The current leader, or null if unknown. */
  leader: id.nullable(),
  term: count.nullable(),
  took_ms: z.number().nonnegative(),
  /** Set if the request was refused, in which case nothing was changed. */
  refusal: refusal.nullable(),
  /** Why the requested node did not become leader. */
  reason: z.string().nullable(),
  /** On success, what must still complete before the cluster regains its previous fault tolerance. Null if nothing. */
  under_way: z.string().nullable().optional(),
  /** Only with `--region`: that region, the node chosen in it, and the home region afterwards, if known. */
  region: z.string().optional(),
  candidate: id.nullable().optional(),
  home: z.string().nullable().optional(),
  /** If true, nothing was changed, and `ok` indicates whether the switch could start now. */
  dry_run: z.boolean().optional(),
});

/** `quorate pause|resume -o json` */
export const pauseShape = z.looseObject({
  schema: z.literal("quorate.pause/1"),
  ok: z.boolean(),
  paused: z.boolean(),
  number: count,
  /** The nodes that have applied the request, and those that have not. */
  kept_by: z.array(id),
  missing: z.array(id),
});

/** `quorate restart -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const restartShape = z.looseObject({
  schema: z.literal("quorate.restart/1"),
  ok: z.boolean(),
  node: id,
  /** Null if unknown. */
  restarted: z.boolean().nullable(),
  /** True if the node was the leader and switched over first. */
  handed_over: z.boolean(),
  /** The current leader, possibly this node. Null if nothing was changed or the leader is unknown. */
  leader: id.nullable(),
  term: count.nullable(),
  /** The parameters with a pending restart at the time of the request. */
  pending: z.array(pendingSetting).readonly(),
  took_ms: z.number().nonnegative(),
  /** Set if the request was refused, in which case nothing was changed. */
  refusal: refusal.nullable(),
  reason: z.string().nullable(),
});

/** `quorate restart --all -o json`: exit code 0 if `ok`, 4 with a refusal, 130 if it was interrupted, else 1. */
export const restartAllShape = z.looseObject({
  schema: z.literal("quorate.restart_all/1"),
  ok: z.boolean(),
  /** The nodes that received a restart request, in order. */
  nodes: z.array(restartShape),
  /** The nodes that still need a restart. */
  left: z.array(id),
  refusal: refusal.nullable(),
  reason: z.string().nullable(),
  interrupted: z.boolean(),
});

/**
 * `quorate cancel -o json`: exit code 0 if all requests were canceled, 4 if one continues, 1 if a node did not respond.
 */
export const cancelShape = z.looseObject({
  schema: z.literal("quorate.cancel/1"),
  /** True if every node with a request in progress responded. */
  ok: z.boolean(),
  /** The administrative requests that were in progress. `taken_back` is true for those that were cancelled. */
  orders: z.array(
    z.looseObject({ node: id, order: z.string(), taken_back: z.boolean(), reason: z.string().nullable() }),
  ),
  /** The jobs that continue because `--job` did not name them. Absent if there are none. */
  other_jobs: z.array(z.looseObject({ node: id, job: z.string(), order: z.string() })).optional(),
  failed: z.array(z.looseObject({ node: id, reason: z.string() })),
});

/** `quorate reinit -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const reinitShape = z.looseObject({
  schema: z.literal("quorate.reinit/1"),
  ok: z.boolean(),
  dry_run: z.boolean(),
  node: id,
  /** The source of the clone, or null if nothing was changed. */
  leader: id.nullable(),
  /** The files and directories that were removed. */
  removed: z.array(z.string()),
  /** Whether the data is set aside instead of deleted, because the node has no usable state. */
  keeps_data: z.boolean().optional(),
  /** The directory to which the data was moved. */
  kept: z.string().optional(),
  /** Whether the node is streaming again. False if the command did not wait. */
  streams: z.boolean(),
  took_ms: z.number().nonnegative(),
  /** Set if the request was refused, in which case the data is unchanged. */
  refusal: refusal.nullable(),
  next_step: z.string().nullable(),
});

/** `quorate reload -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const reloadShape = z.looseObject({
  schema: z.literal("quorate.reload/1"),
  ok: z.boolean(),
  node: id,
  /** Parameters that take effect at the next PostgreSQL restart. */
  pending: z.array(pendingSetting),
  postgres_restarted: z.boolean(),
  /** The leader after the reload. Null if nothing was changed or the leader is unknown. */
  leader: id.nullable(),
  took_ms: z.number().nonnegative(),
  refusal: refusal.nullable(),
  reason: z.string().nullable(),
});

/** `quorate reload --all -o json`: exit code 0 if `ok`, 4 if a node refused, else 1. */
export const reloadAllShape = z.looseObject({
  schema: z.literal("quorate.reload_all/1"),
  /**
   * True if every configured node is running with the current contents of its own file. False if the reload changed
   * nothing on a node whose file differs from the local one.
   */
  ok: z.boolean(),
  /** In the order of the requests. */
  nodes: z.array(
    z.looseObject({
      node: id,
      ok: z.boolean(),
      /** The changes that were applied. Values are JSON text, or null if absent. One that may be secret is `(not shown)`. */
      changed: z.array(z.looseObject({ path: z.string(), from: z.string().nullable(), to: z.string().nullable() })),
      /** Since 0.7.0, if `ok`: the same changes in the notation of quorate.yaml, without values that may be secret. */
      changed_keys: z
        .array(z.looseObject({ key: z.string(), from: z.string().nullable(), to: z.string().nullable() }))
        .optional(),
      /** Parameters that take effect at the next PostgreSQL restart. */
      pending: z.array(pendingSetting),
      postgres_restarted: z.boolean(),
      /** Set if the node refused, in which case its previous configuration remains in effect. */
      refusal: refusal.nullable(),
      /** Why the reload could not be confirmed. */
      reason: z.string().nullable(),
      /** Whether the file that the node reloaded differs from the local one. Absent if it did not reload. */
      file_differs: z.boolean().optional(),
      /** Codes of problems that outlast the reload, such as a rejected certificate. Absent if it did not reload. */
      warnings: z.array(z.string()).optional(),
    }),
  ),
  /** Present if `--switchover` requested a switchover, and received its outcome. */
  switchover: handoverShape.optional(),
  /** True if Ctrl-C interrupted that request. The exit code is then 130. */
  interrupted: z.boolean().optional(),
});

export type ReloadAllJson = z.infer<typeof reloadAllShape>;
export type ReloadJson = z.infer<typeof reloadShape>;
export type Refusal = z.infer<typeof refusal>;
export type ReinitJson = z.infer<typeof reinitShape>;
export type CancelJson = z.infer<typeof cancelShape>;
export type RestartJson = z.infer<typeof restartShape>;
export type RestartAllJson = z.infer<typeof restartAllShape>;
export type HandoverJson = z.infer<typeof handoverShape>;
export type PauseJson = z.infer<typeof pauseShape>;
