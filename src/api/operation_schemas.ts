import * as z from "zod";
import { isNodeName } from "../core/ruleset/node_names.js";
import { parts, pendingSetting, policy } from "./schemas.js";

/* The JSON of commands that order something; loose as the other shapes are (schemas.ts). */

const id = z.string().refine(isNodeName);
const count = z.number().int().nonnegative();

const refusal = z.looseObject({ code: z.string(), reason: z.string(), missing: z.array(id), next_step: z.string() });

/** `quorate switchover|failover -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const handoverShape = z.looseObject({
  schema: z.enum(["quorate.switchover/1", "quorate.failover/1"]),
  ok: z.boolean(),
  /** The leader when the order was given, and the node that was asked to carry it out. */
  from: id.nullable(),
  asked: id,
  /** The leader now; null if unknown. */
  leader: id.nullable(),
  term: count.nullable(),
  took_ms: z.number().nonnegative(),
  /** Set if the order was refused: then nothing was done. */
  refusal: refusal.nullable(),
  /** Why another node leads than the one that was asked for, or none. */
  reason: z.string().nullable(),
  /** After a success: what the cluster still needs until it is as safe as before; null if nothing. */
  under_way: z.string().nullable().optional(),
});

const position = { timeline: count.nullable(), flush_lsn: parts.lsn.nullable() };

/** `quorate give-up -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const giveUpShape = z.looseObject({
  schema: z.literal("quorate.give_up/1"),
  ok: z.boolean(),
  dry_run: z.boolean(),
  /** As they were named. */
  nodes: z.array(id),
  /** The node that was asked to carry it out; null if none was. */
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
      /** Sets of the nodes that are given up: one such set was enough for a commit. Empty: nothing can be missing. */
      lost_with: z.array(z.array(id)),
      /** The newest log that remains. */
      newest: z.looseObject({ node: id, ...position }),
      /** Where the logs of the others ended when they were last heard, and how far beyond the newest one. */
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
  next_step: z.string().nullable().optional(),
});

/** `quorate adopt -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const adoptShape = z.looseObject({
  schema: z.literal("quorate.adopt/1"),
  ok: z.boolean(),
  dry_run: z.boolean(),
  leader: id.nullable(),
  term: count.nullable(),
  took_ms: z.number().nonnegative(),
  refusal: refusal.nullable(),
  reason: z.string().nullable(),
  /** What becomes of each node; null if that cannot be said. Of a refused order: once all in `to_do` is done. */
  plan: z
    .looseObject({
      leader: id,
      system_identifier: z.string(),
      term: count,
      nodes: z.array(z.looseObject({ id, does: z.enum(["leads", "follows", "clones"]) })),
      /** What a person has to do before. Missing in earlier versions. */
      to_do: z.array(z.looseObject({ reason: z.string(), next_step: z.string() })).optional(),
    })
    .nullable(),
});

/** `quorate pause|resume -o json` */
export const pauseShape = z.looseObject({
  schema: z.literal("quorate.pause/1"),
  ok: z.boolean(),
  paused: z.boolean(),
  number: count,
  /** Nodes that have taken the order, and nodes that have not. */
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
  /** True if the node was the leader, and handed over first. */
  handed_over: z.boolean(),
  /** The leader now, perhaps the node itself; null if nothing was done, or if it is unknown. */
  leader: id.nullable(),
  term: count.nullable(),
  /** The settings that needed the restart when it was ordered. */
  pending: z.array(pendingSetting).readonly(),
  took_ms: z.number().nonnegative(),
  /** Set if the order was refused: then nothing was done. */
  refusal: refusal.nullable(),
  reason: z.string().nullable(),
});

/** `quorate restart --all -o json`: exit code 0 if `ok`, 4 with a refusal, 130 if it was interrupted, else 1. */
export const restartAllShape = z.looseObject({
  schema: z.literal("quorate.restart_all/1"),
  ok: z.boolean(),
  /** Those that were asked, in this order. */
  nodes: z.array(restartShape),
  /** Those that still wait for their restart. */
  left: z.array(id),
  refusal: refusal.nullable(),
  reason: z.string().nullable(),
  interrupted: z.boolean(),
});

/** `quorate cancel -o json`: exit code 0 if all were taken back, 4 if one goes on, 1 if a node failed to answer. */
export const cancelShape = z.looseObject({
  schema: z.literal("quorate.cancel/1"),
  /** Every node that had an order answered. */
  ok: z.boolean(),
  orders: z.array(
    z.looseObject({ node: id, order: z.string(), taken_back: z.boolean(), reason: z.string().nullable() }),
  ),
  failed: z.array(z.looseObject({ node: id, reason: z.string() })),
});

/** `quorate reinit -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const reinitShape = z.looseObject({
  schema: z.literal("quorate.reinit/1"),
  ok: z.boolean(),
  /** Only said what would happen. */
  dry_run: z.boolean(),
  node: id,
  /** From which the node is copied; null if nothing was done. */
  leader: id.nullable(),
  /** Files and folders that were removed. */
  removed: z.array(z.string()),
  /** Whether the node streams again; false if that was not waited for. */
  streams: z.boolean(),
  took_ms: z.number().nonnegative(),
  /** Set if the order was refused: then the data is untouched. */
  refusal: refusal.nullable(),
  next_step: z.string().nullable(),
});

/** `quorate leave -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const leaveShape = z.looseObject({
  schema: z.literal("quorate.leave/1"),
  ok: z.boolean(),
  node: id,
  /** What the data is that of. */
  as: z.enum(["primary", "standby"]),
  dry_run: z.boolean(),
  /** Of a dry run: what the order would do, in this order. */
  plan: z.array(z.string()).nullable(),
  timeline: count.nullable(),
  /** Copies of the files that were changed. */
  kept: z.array(z.string()),
  /** What to do now, in this order. */
  next_steps: z.array(z.string()),
  took_ms: z.number().nonnegative(),
  /** Set if the order was refused: then the node is as it was. */
  refusal: refusal.nullable(),
});

/** `quorate reload -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const reloadShape = z.looseObject({
  schema: z.literal("quorate.reload/1"),
  ok: z.boolean(),
  node: id,
  /** Settings that take effect with the next start of Postgres. */
  pending: z.array(pendingSetting),
  postgres_restarted: z.boolean(),
  /** The leader afterwards; null if nothing was done, or if it is unknown. */
  leader: id.nullable(),
  took_ms: z.number().nonnegative(),
  refusal: refusal.nullable(),
  reason: z.string().nullable(),
});

/** `quorate reload --all -o json`: exit code 0 if `ok`, 4 if a node refused, else 1. */
export const reloadAllShape = z.looseObject({
  schema: z.literal("quorate.reload_all/1"),
  /** Every node of the file runs with its own file of now. */
  ok: z.boolean(),
  /** In the order in which they were asked. */
  nodes: z.array(
    z.looseObject({
      node: id,
      ok: z.boolean(),
      /** What is in force since, as JSON writes it; null: it is not there. */
      changed: z.array(z.looseObject({ path: z.string(), from: z.string().nullable(), to: z.string().nullable() })),
      /** Settings that take effect with the next start of Postgres. */
      pending: z.array(pendingSetting),
      postgres_restarted: z.boolean(),
      /** Set if the node refused: then its old configuration is in force. */
      refusal: refusal.nullable(),
      /** Why it is not known to run with its file. */
      reason: z.string().nullable(),
    }),
  ),
});

export type ReloadAllJson = z.infer<typeof reloadAllShape>;
export type ReloadJson = z.infer<typeof reloadShape>;
export type Refusal = z.infer<typeof refusal>;
export type ReinitJson = z.infer<typeof reinitShape>;
export type LeaveJson = z.infer<typeof leaveShape>;
export type AdoptJson = z.infer<typeof adoptShape>;
export type CancelJson = z.infer<typeof cancelShape>;
export type RestartJson = z.infer<typeof restartShape>;
export type RestartAllJson = z.infer<typeof restartAllShape>;
export type GiveUpJson = z.infer<typeof giveUpShape>;
export type HandoverJson = z.infer<typeof handoverShape>;
export type PauseJson = z.infer<typeof pauseShape>;
