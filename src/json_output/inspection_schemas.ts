import * as z from "zod";
import { parts } from "./parts.js";
import { restoreRecordShape } from "./restore.js";
import { statusShape } from "./schemas.js";
import { settingsDocumentShape } from "./settings.js";
import { silencesShape } from "./silences.js";

/** The JSON output of `watch`, `history`, `explain` and `uri`. The compatibility rules in schemas.ts apply. */

const { id, lsn, count, ms } = parts;

/** One line of `quorate watch -o json`: the status, plus the unresponsive nodes with the reason. */
export const watchShape = statusShape.extend({
  at: z.iso.datetime(),
  silent: z.array(z.looseObject({ id, reason: z.string() })),
});

/** `quorate history -o json`; oldest first. */
export const historyShape = z.looseObject({
  schema: z.literal("quorate.history/1"),
  cluster: z.string(),
  /** The node that the history was read from. */
  node: id,
  /** Set if that node's PostgreSQL is not running: when its sidecar last read the history. */
  cached_at: z.iso.datetime().optional(),
  terms: z.array(
    z.looseObject({
      term: count,
      leader: id,
      /** When this leader and its successor wrote their first WAL records, each by its own clock. */
      at: z.iso.datetime(),
      ended_at: z.iso.datetime().nullable(),
      /** The start of the leader's timeline. */
      lsn: lsn.nullable(),
      /** False if the WAL does not prove that the leader was established. */
      established: z.boolean(),
      cause: z.string(),
      /** Why this node was chosen, or null if unknown. */
      chosen: z.string().nullable().optional(),
      /**
       * Whether this term bootstrapped the cluster. Null, like the following fields through `phases`, if the leader
       * failed before it recorded its election.
       */
      founding: z.boolean().nullable(),
      /** True if the cluster was bootstrapped from an existing PostgreSQL server. */
      adopted: z.boolean().optional(),
      coordinator: id.nullable(),
      recruited: z.array(id).nullable(),
      started_unix_ms: ms.nullable(),
      /** Durations of the election phases. Null where the coordinator could no longer report them. */
      phases: z
        .looseObject({ detect_ms: ms.nullable(), recruit_ms: ms.nullable(), promote_ms: ms, establish_ms: ms })
        .nullable(),
      /** Ruleset changes in this term. */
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
  /** Write outages, oldest first. */
  outages: z
    .array(
      z.object({
        /** The term in which writes resumed. Null, like `to_unix_ms`, while the outage lasts. */
        term: count.nullable(),
        /** `no_leader`, `commits_blocked` or `primary_unavailable`. */
        reason: z.string(),
        /** When the leader was last known to serve clients. Null, like `duration_ms`, if that was not recorded. */
        from_unix_ms: ms.nullable(),
        to_unix_ms: ms.nullable(),
        duration_ms: ms.nullable(),
        /** The measuring sidecar missed part of the time, so the outage may have started later. */
        upper_bound: z.boolean(),
        /** For how much of that time the primary was suspended, if it then resumed. */
        suspended_ms: ms.optional(),
      }),
    )
    .optional(),
  /** The nodes whose WAL a later timeline lacked, oldest first. */
  diverged_wal: z
    .array(
      z.object({
        node: id,
        /** Where the node's WAL ended. */
        timeline: count,
        end_lsn: lsn,
        /** `truncated`, or why the node needed a rewind or a clone. */
        code: z.string(),
        detail: z.string(),
      }),
    )
    .optional(),
  /** The logical slots that leader changes have lost, oldest first. Absent if there was none. */
  lost_slots: z
    .array(
      z.object({
        slot_name: z.string(),
        database: z.string().nullable(),
        /** The first term whose leader lacked the slot. */
        term: count,
        at_unix_ms: ms,
      }),
    )
    .optional(),
  /** Each `quorate restore --commit` and `--undo`, oldest first. Absent if there was none. */
  restores: z.array(restoreRecordShape).optional(),
});

/** The result of `quorate explain --without …`. */
const whatIfShape = z.looseObject({
  /** The members assumed to have failed, and those that are already unavailable. */
  without: z.array(id),
  /** Other nodes that are already unavailable. */
  away: z.array(id),
  writes: z.enum(["go_on", "after_failover", "stop"]),
  /** The resulting leader, or null if no node would accept writes. */
  leader: id.nullable(),
  /**
   * Nodes that could be elected, best candidate first. If writes continue, these apply to an additional failure of the
   * leader.
   */
  electable: z.array(id),
  /** The forecast as a sentence. */
  says: z.string(),
});

/** `quorate explain -o json` */
export const explainShape = z.looseObject({
  schema: z.literal("quorate.explain/1"),
  cluster: z.string(),
  /** Corresponds to the exit code of `status`. */
  state: z.enum(["healthy", "degraded", "no_leader", "unreachable"]),
  leader: id.nullable(),
  term: count.nullable(),
  /** Whether a commit can be acknowledged now. */
  writable: z.boolean(),
  summary: z.string(),
  reasons: z.array(z.string()),
  missing: z.array(id),
  /** Sets of missing nodes. Writes resume when all nodes of any one set return. */
  enough: z.array(z.array(id)),
  next_step: z.string().nullable(),
  /** Display text that names the nodes with the data. Present only if the cluster has a witness. */
  copies: z.string().optional(),
  /** Display text that names the nodes that could take over, and what the others would lose. */
  successors: z.string().optional(),
  /** Sets of nodes whose failure is tolerated, either without interrupting writes or with a failover. */
  may_die: z.looseObject({ without_pause: z.array(z.array(id)), with_failover: z.array(z.array(id)) }),
  nodes: z.array(
    z.looseObject({
      id,
      answers: z.boolean(),
      /** The node's own state. For an unresponsive node, the error and the last contact. */
      says: z.string(),
    }),
  ),
  /** How the current leader was elected. Null if there is no leader or it did not report this. */
  elected: z
    .looseObject({ term: count, leader: id, at: z.iso.datetime(), cause: z.string(), chosen: z.string().nullable() })
    .nullable()
    .optional(),
  /** Absent with `--without`, or if no sidecar has sent its records. */
  silences: silencesShape.optional(),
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
  /** Always for libpq. With `--driver`, it includes the timeouts. */
  uri: z.string().startsWith("postgresql://"),
  driver: z.string().optional(),
  /** The text that `--driver` prints. */
  settings: z.string().optional(),
});

/**
 * The configuration that a sidecar has loaded. `values` holds the contents of quorate.yaml with all defaults applied.
 */
export const configurationShape = z.looseObject({
  schema: z.literal("quorate.configuration/1"),
  node: id,
  file: z.string(),
  read_at: z.iso.datetime(),
  /** Whether the file has changed since it was loaded. Null if the sidecar cannot read it. */
  changed_since: z.boolean().nullable(),
  /** The last reload that failed since then. */
  reload_failed: z.looseObject({ at: z.iso.datetime(), reason: z.string() }).nullish(),
  /** Identifies the content of the file. Null if the sidecar does not run with it. */
  file_digest: z.string().nullish(),
  /** The node's `timings.detect` in the file as it is now. Absent if the file is unreadable or invalid. */
  file_detect_ms: z.number().optional(),
  /** The file's top-level block as cluster-wide settings, and what cannot be part of them. */
  cluster_settings: z.looseObject({ document: settingsDocumentShape, left_out: z.array(z.string()) }).optional(),
  values: z.record(z.string(), z.unknown()),
});

const value = z.string().nullable();

/** `quorate config diff -o json` */
export const configDiffShape = z.looseObject({
  schema: z.literal("quorate.config_diff/1"),
  /** True if all nodes responded and their running configuration matches this file. */
  ok: z.boolean(),
  file: z.string(),
  nodes: z.array(
    z.looseObject({
      node: id,
      /** The path of the node's file. Null, like the next two fields, if the node did not respond. */
      file: value,
      read_at: z.iso.datetime().nullable(),
      changed_since: z.boolean().nullable(),
      /** `in_force` is the value in effect in the running sidecar. */
      differs: z.array(z.looseObject({ path: z.string(), file: value, in_force: value })),
      /** Why the comparison failed. */
      reason: value,
    }),
  ),
  /** Commands that copy the file to the nodes that differ and apply it. */
  next: z.array(z.string()),
});

export type ConfigDiffJson = z.infer<typeof configDiffShape>;
