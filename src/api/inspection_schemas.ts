import * as z from "zod";
import { parts, statusShape } from "./schemas.js";

/* What `watch`, `history`, `explain` and `uri` print as JSON, under the rules of schemas.ts. */

const { id, lsn, count, ms } = parts;

/** One line of `quorate watch -o json`: the status, and the nodes that did not answer, with the reason. */
export const watchShape = statusShape.extend({
  at: z.iso.datetime(),
  silent: z.array(z.looseObject({ id, reason: z.string() })),
});

/** `quorate history -o json`; oldest first. */
export const historyShape = z.looseObject({
  schema: z.literal("quorate.history/1"),
  cluster: z.string(),
  /** The node from which this log was read. */
  node: id,
  terms: z.array(
    z.looseObject({
      term: count,
      leader: id,
      /** When the leader wrote its first record, by its clock; and when the next one did. */
      at: z.iso.datetime(),
      ended_at: z.iso.datetime().nullable(),
      /** Where the leader's timeline begins. */
      lsn: lsn.nullable(),
      /** False: the log does not prove it. */
      established: z.boolean(),
      cause: z.string(),
      /** Why this node was chosen, and no other; null if that is not known. Missing in answers of earlier versions. */
      chosen: z.string().nullable().optional(),
      /** Null, like the fields up to `phases`, if the leader died before it wrote down how it was elected. */
      founding: z.boolean().nullable(),
      /** True: it was founded with the data of a Postgres that ran before. */
      adopted: z.boolean().optional(),
      coordinator: id.nullable(),
      recruited: z.array(id).nullable(),
      started_unix_ms: ms.nullable(),
      /** Consecutive parts of the election; null where the coordinator could no longer report them. */
      phases: z
        .looseObject({ detect_ms: ms.nullable(), recruit_ms: ms.nullable(), promote_ms: ms, establish_ms: ms })
        .nullable(),
      /** Changes of the rules under this leader. */
      changes: z.array(
        z.looseObject({
          number: z.tuple([count, count]),
          state: z.enum(["proposed", "decided", "void"]),
          cause: z.string(),
          at: z.iso.datetime(),
        }),
      ),
    }),
  ),
});

/** The answer to `quorate explain --without …`. */
const whatIfShape = z.looseObject({
  /** The members that are taken to be lost, and those that are away now. */
  without: z.array(id),
  away: z.array(id),
  writes: z.enum(["go_on", "after_failover", "stop"]),
  /** The leader then; null if there is none that takes writes. */
  leader: id.nullable(),
  /** Nodes that could be elected, the best placed first: while writes go on, if the leader fails as well. */
  electable: z.array(id),
  says: z.string(),
});

/** `quorate explain -o json` */
export const explainShape = z.looseObject({
  schema: z.literal("quorate.explain/1"),
  cluster: z.string(),
  /** The same judgement as the exit code of `status`. */
  state: z.enum(["healthy", "degraded", "no_leader", "unreachable"]),
  leader: id.nullable(),
  term: count.nullable(),
  /** Whether a commit can be acknowledged now. */
  writable: z.boolean(),
  summary: z.string(),
  reasons: z.array(z.string()),
  missing: z.array(id),
  /** Sets of missing nodes. If all nodes of any one set come back, writes go on. */
  enough: z.array(z.array(id)),
  next_step: z.string().nullable(),
  /** Only with a witness: which nodes have the data, for people. */
  copies: z.string().optional(),
  /** Sets of nodes that may fail next: writes go on without a pause, or after a failover. */
  may_die: z.looseObject({ without_pause: z.array(z.array(id)), with_failover: z.array(z.array(id)) }),
  nodes: z.array(
    z.looseObject({
      id,
      answers: z.boolean(),
      /** What the node says of itself; for a silent node the reason, and which node heard it last. */
      says: z.string(),
    }),
  ),
  /** How the present leader came to lead; null if there is none, or if it does not tell. */
  elected: z
    .looseObject({ term: count, leader: id, at: z.iso.datetime(), cause: z.string(), chosen: z.string().nullable() })
    .nullable()
    .optional(),
  /** Only with `--without`. */
  what_if: whatIfShape.optional(),
});

export type WhatIfJson = z.infer<typeof whatIfShape>;
export type WatchJson = z.infer<typeof watchShape>;
export type HistoryJson = z.infer<typeof historyShape>;
export type ExplainJson = z.infer<typeof explainShape>;

/** `quorate uri -o json`. */
export const uriShape = z.looseObject({
  schema: z.literal("quorate.uri/1"),
  cluster: z.string(),
  uri: z.string().startsWith("postgresql://"),
});

/** What a sidecar tells of the configuration that it has read; `values` as quorate.yaml has them, with all defaults. */
export const configurationShape = z.looseObject({
  schema: z.literal("quorate.configuration/1"),
  node: id,
  file: z.string(),
  read_at: z.iso.datetime(),
  /** Whether the file was changed since; null: it may not look. */
  changed_since: z.boolean().nullable(),
  /** The last file that was read since and did not come into force. Missing in earlier versions. */
  reload_failed: z.looseObject({ at: z.iso.datetime(), reason: z.string() }).nullish(),
  values: z.record(z.string(), z.unknown()),
});

const value = z.string().nullable();

/** `quorate config diff -o json` */
export const configDiffShape = z.looseObject({
  schema: z.literal("quorate.config_diff/1"),
  /** All nodes answered, and run with this file. */
  ok: z.boolean(),
  file: z.string(),
  nodes: z.array(
    z.looseObject({
      node: id,
      /** The path of its own file; null, like the next two, if it did not answer. */
      file: value,
      read_at: z.iso.datetime().nullable(),
      changed_since: z.boolean().nullable(),
      differs: z.array(z.looseObject({ path: z.string(), file: value, in_force: value })),
      /** Why it could not be compared. */
      reason: value,
    }),
  ),
  /** Commands that copy the file to where it differs, and put it in force. */
  next: z.array(z.string()),
});

export type ConfigDiffJson = z.infer<typeof configDiffShape>;
