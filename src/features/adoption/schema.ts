/** The JSON of `quorate adopt`, `uninstall` and `config import`. */

import * as z from "zod";
import { refusal } from "../../json_output/operation_schemas.js";
import { parts } from "../../json_output/parts.js";
import { silencesShape } from "../../json_output/silences.js";

const { id, count } = parts;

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
      /** What the operator must do first. */
      to_do: z.array(z.looseObject({ reason: z.string(), next_step: z.string() })).optional(),
    })
    .nullable(),
  /** Only for a dry run of a conversion in place. */
  silences: silencesShape.optional(),
});

export type AdoptJson = z.infer<typeof adoptShape>;

/** The servers of a cluster on other hosts, and a superuser's login. */
export const sourceShape = z.object({
  servers: z.array(z.object({ host: z.string(), port: count })).min(1),
  user: z.string(),
  password: z.string().nullable(),
  sslmode: z.enum(["disable", "prefer", "require", "verify-ca"]),
  /** In PEM format, for `verify-ca`. */
  ca: z.string().nullable(),
});

export type Source = z.infer<typeof sourceShape>;

/** The last WAL record of the stopped primary. */
const checkpointShape = z.object({ system: z.string(), timeline: count, lsn: z.string() });

export type FinalCheckpoint = z.infer<typeof checkpointShape>;

const blockerShape = z.object({ code: z.string(), reason: z.string(), next_step: z.string() });

const copyShape = z.object({
  id,
  /** `sealed`: stopped at the source's final checkpoint. `adopted`: the cutover can no longer be cancelled. */
  phase: z.enum(["empty", "cloning", "starting", "following", "sealed", "adopted"]),
  percent: count.nullable(),
  lag_bytes: count.nullable(),
  may_lead: z.boolean(),
  /** The failure that the node is retrying. */
  error: z.object({ code: z.string(), message: z.string() }).nullable(),
  blockers: z.array(blockerShape),
  /** The directory to which the request has moved the copy. */
  kept: z.string().nullable(),
});

export type CopyJson = z.infer<typeof copyShape>;

export const SOURCE_RPC = {
  method: "adoptSource",
  request: z.discriminatedUnion("kind", [
    z.object({ kind: z.enum(["status", "cancel"]) }),
    /** `trial` also tests a leader's first writes, which would block each other if several nodes did. */
    z.object({ kind: z.literal("check"), source: sourceShape, trial: z.boolean() }),
    z.object({ kind: z.literal("follow"), source: sourceShape }),
    z.object({ kind: z.enum(["verify", "seal", "nominate"]), checkpoint: checkpointShape, assumeStopped: z.boolean() }),
  ]),
  response: z.object({ kind: z.literal("copy"), copy: copyShape }),
  command: "quorate adopt --from",
} as const;

export type SourceRequest = z.infer<typeof SOURCE_RPC.request>;

/** `quorate adopt --from -o json`, and `--cancel`: exit code 0 if `ok`, 4 with a refusal, else 1. */
export const adoptSourceShape = z.looseObject({
  schema: z.literal("quorate.adopt_source/1"),
  ok: z.boolean(),
  dry_run: z.boolean(),
  nodes: z.array(copyShape),
  refusal: refusal.nullable(),
});

export type AdoptSourceJson = z.infer<typeof adoptSourceShape>;

/** `quorate uninstall -o json`: exit code 0 if `ok`, 4 with a refusal, else 1. */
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

export type LeaveJson = z.infer<typeof leaveShape>;

/** The request describes the last leader. `stored` is false if elections are not paused, or a later term has begun. */
export const UNINSTALL_RPC = {
  method: "uninstall",
  request: z.object({ node: id, incarnation: z.string(), term: count }),
  response: z.object({ stored: z.boolean() }),
  command: "quorate uninstall",
} as const;

export type UninstallNotice = z.infer<typeof UNINSTALL_RPC.request>;

/** `quorate config import -o json` */
export const configImportShape = z.looseObject({
  schema: z.literal("quorate.config_import/1"),
  /** The text of quorate.yaml. */
  config: z.string(),
  /** False if the file lists too few nodes. It is otherwise valid. */
  complete: z.boolean(),
  /** The file that `--write` created. */
  written: z.string().nullable(),
  dynamic: z.looseObject({
    source: z.enum(["file", "data_directory", "bootstrap", "none"]),
    file: z.string().nullable(),
  }),
  /** The Patroni keys or files that `postgres.hba` comes from. */
  hba_sources: z.array(z.string()),
  keys: z.array(
    z.looseObject({
      /** A key of the dynamic configuration has no prefix `bootstrap.dcs`. */
      key: z.string(),
      source: z.enum(["local", "dynamic", "default"]),
      status: z.enum(["carried_over", "not_needed", "unsupported", "unknown"]),
      /** The key in quorate.yaml. */
      to: z.string().nullable(),
      reason: z.string().nullable(),
      nodes: z.array(id),
    }),
  ),
  warnings: z.array(z.looseObject({ code: z.string(), text: z.string() })),
});

export type ConfigImportJson = z.infer<typeof configImportShape>;
