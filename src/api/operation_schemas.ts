import * as z from "zod";
import { isNodeName } from "../core/ruleset/node_names.js";
import { parts, pendingSetting, policy } from "./schemas.js";

/** The JSON output of commands that change the cluster. The compatibility rules in schemas.ts apply. */

const id = z.string().refine(isNodeName);
const count = z.number().int().nonnegative();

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

const position = { timeline: count.nullable(), flush_lsn: parts.lsn.nullable() };

/** Every commit that was acknowledged before `time`, by the old primary's clock, is in the WAL of `node`. */
const missingAfter = z.looseObject({ time: z.iso.datetime(), node: id }).nullable().optional();

/** `quorate give-up -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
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
      /** Sets of removed nodes, each sufficient to acknowledge a commit. If empty, no data can be lost. */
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
  /**
   * The role of each node, or null if unknown. For a refused request, the plan applies once everything in `to_do` is
   * done.
   */
  plan: z
    .looseObject({
      leader: id,
      system_identifier: z.string(),
      term: count,
      nodes: z.array(z.looseObject({ id, does: z.enum(["leads", "follows", "clones"]) })),
      /** What the operator must do first. Absent in older versions. */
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
  /** Whether the node is streaming again. False if the command did not wait. */
  streams: z.boolean(),
  took_ms: z.number().nonnegative(),
  /** Set if the request was refused, in which case the data is unchanged. */
  refusal: refusal.nullable(),
  next_step: z.string().nullable(),
});

/** `quorate leave -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const leaveShape = z.looseObject({
  schema: z.literal("quorate.leave/1"),
  ok: z.boolean(),
  node: id,
  /** The role of the standalone server. */
  as: z.enum(["primary", "standby"]),
  dry_run: z.boolean(),
  /** For a dry run, the steps that would be performed, in order. */
  plan: z.array(z.string()).nullable(),
  timeline: count.nullable(),
  /** Backup copies of the modified files. */
  kept: z.array(z.string()),
  /** What the operator should do next, in order. */
  next_steps: z.array(z.string()),
  took_ms: z.number().nonnegative(),
  /** Set if the request was refused, in which case the node is unchanged. */
  refusal: refusal.nullable(),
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
      /** The changes that were applied. Values are JSON text, or null if absent. */
      changed: z.array(z.looseObject({ path: z.string(), from: z.string().nullable(), to: z.string().nullable() })),
      /** Parameters that take effect at the next PostgreSQL restart. */
      pending: z.array(pendingSetting),
      postgres_restarted: z.boolean(),
      /** Set if the node refused, in which case its previous configuration remains in effect. */
      refusal: refusal.nullable(),
      /** Why the reload could not be confirmed. */
      reason: z.string().nullable(),
      /** Whether the file that the node reloaded differs from the local one. Absent if it did not reload. */
      file_differs: z.boolean().optional(),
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
export type ForceRemovalJson = z.infer<typeof forceRemovalShape>;
export type HandoverJson = z.infer<typeof handoverShape>;
export type PauseJson = z.infer<typeof pauseShape>;
