/** The JSON output of the commands for cluster-wide settings. The compatibility rules in schemas.ts apply. */

import * as z from "zod";
import { restartAllShape } from "./operation_schemas.js";
import { parts } from "./parts.js";

const { id, count } = parts;

/** Null means that each node uses the lines of its configuration file. */
const lines = z.array(z.string()).nullable();

export const settingsDocumentShape = z.object({ settings: z.record(z.string(), z.string()), hba: lines, ident: lines });

const linesChange = z.looseObject({ from: lines, to: lines }).nullable();

/** A parameter's value is null if it is not set. `hba` and `ident` are null if they are unchanged. */
const changes = z.looseObject({
  settings: z.array(z.looseObject({ name: z.string(), from: z.string().nullable(), to: z.string().nullable() })),
  hba: linesChange,
  ident: linesChange,
});

const version = z.looseObject({
  version: count,
  author: z.string(),
  reason: z.string(),
  created_at: z.string(),
  /** The time of the automatic rollback. Null if the version needs no confirmation, or was confirmed. */
  confirm_by: z.string().nullable(),
  document: settingsDocumentShape,
});

/** `quorate config show -o json` */
export const settingsShowShape = z.looseObject({
  schema: z.literal("quorate.config_show/1"),
  /** 0 if the cluster has no cluster-wide settings. `document` is then what the nodes have loaded from their files. */
  version: count,
  confirm_by: z.string().nullable(),
  document: settingsDocumentShape,
  warnings: z.array(z.string()),
});

/** `quorate config history -o json` */
export const settingsHistoryShape = z.looseObject({
  schema: z.literal("quorate.config_history/1"),
  /** Newest first. `changes` is null if the previous version is not available. */
  versions: z.array(version.extend({ changes: changes.nullable() })),
  warnings: z.array(z.string()),
});

const validation = z.looseObject({
  node: id,
  refusals: z.array(z.looseObject({ setting: z.string(), code: z.string(), message: z.string() })),
  needs_restart: z.array(z.string()),
  /** Changed settings over which the node's own configuration takes precedence. */
  overridden: z.array(z.string()),
  /** Connected clients that could not connect again. */
  locked_out: z.array(z.looseObject({ user: z.string(), database: z.string(), address: z.string(), sessions: count })),
});

const tuning = z.looseObject({
  /** The share of each node that may lead. */
  nodes: z.array(z.looseObject({ node: id, memory_bytes: count, cpus: count })),
  /** `action` is `change`, `none` if the value is as proposed, or `keep` if the user has set it. */
  settings: z.array(
    z.looseObject({ name: z.string(), from: z.string(), proposed: z.string(), action: z.string(), reason: z.string() }),
  ),
  /** `Ansible` or `Helm` if that tool stores the settings. The command then changes nothing. */
  managed_by: z.string().nullable(),
});

/**
 * `quorate config set|edit|apply|tune|rollback|confirm -o json`: exit code 0 if `ok`, 78 for the refusals
 * `settings_invalid`, `settings_differ`, `no_memory_limit` and `too_little_memory`, 4 for other refusals, else 1.
 */
export const settingsChangeShape = z.looseObject({
  schema: z.literal("quorate.config_change/1"),
  ok: z.boolean(),
  dry_run: z.boolean(),
  /** Whether a version was stored or confirmed, or would be without `--dry-run`. Null if the outcome is unknown. */
  changed: z.boolean().nullable(),
  /** The stored version, or else the current one. 0 if there is none, and null if it is unknown. */
  version: count.nullable(),
  /** When that version is rolled back unless it is confirmed. */
  confirm_by: z.string().nullable(),
  changes: changes.nullable(),
  /** The proposal of `config tune`. */
  tuning: tuning.optional(),
  validations: z.array(validation),
  /** Data nodes that could not validate the change. */
  not_validated: z.array(id),
  /** Data nodes that have applied the version, that are reachable but have not, and that are unreachable. */
  applied: z.array(id),
  not_applied: z.array(id),
  unreachable: z.array(id),
  /** Nodes with a pending restart, before `--restart`. */
  pending_restart: z.array(id),
  /** The result of `--restart`. */
  restart: restartAllShape.nullable(),
  warnings: z.array(z.string()),
  refusal: restartAllShape.shape.refusal,
  /** Why the command failed, if it was not refused. */
  reason: z.string().nullable(),
});

export type SettingsChangesJson = z.infer<typeof changes>;
export type TuningJson = z.infer<typeof tuning>;
export type SettingsShowJson = z.infer<typeof settingsShowShape>;
export type SettingsHistoryJson = z.infer<typeof settingsHistoryShape>;
export type SettingsChangeJson = z.infer<typeof settingsChangeShape>;
