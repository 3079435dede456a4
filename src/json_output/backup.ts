/** The JSON output of `quorate backup`, its part of `quorate status`, and the messages of the call `Backup`. */
import * as z from "zod";

const count = z.number().int().nonnegative();
const time = z.iso.datetime();
const repo = z.literal([1, 2]);
const backupType = z.enum(["full", "differential", "incremental"]);

export const backupFailureShape = z.looseObject({
  code: z.string(),
  message: z.string(),
  /** The leader at that time, and the end of its WAL. */
  node: z.string(),
  timeline: count,
  lsn: z.string().regex(/^[0-9A-F]{1,8}\/[0-9A-F]{1,8}$/),
});
export type BackupFailureJson = z.infer<typeof backupFailureShape>;

const backup = z.looseObject({
  label: z.string(),
  type: backupType,
  started_at: time,
  finished_at: time,
  timeline: count,
  stop_lsn: z.string(),
  /** The size of the restored data directory. */
  size_bytes: count.nullable(),
  /** Whether the cluster's current history contains the backup. Null if the node has no leader. */
  usable: z.boolean().nullable(),
  /** Whether the tool found corrupt pages, or a verification failed. Absent if unknown. */
  damaged: z.boolean().optional(),
  /** The leader that took the backup, and its term. Null for a backup that Quorate did not take. */
  node: z.string().nullable(),
  term: count.nullable(),
  /** The time in the schedule for which the backup was taken, if any. */
  scheduled_at: time.nullable(),
});

/** A restore can reach any time from `from` to `to`. `to` is a lower bound, and does not advance without writes. */
const range = z.looseObject({ from: time, to: time, to_lsn: z.string() });
/** The newest range. Gaps in the WAL archive separate it from the `earlier` ones, of which the oldest is first. */
const recoverable = range.extend({ earlier: z.array(range).optional() });

const check = z.looseObject({
  name: z.enum(["backup_checksums", "system_identifier", "consistency", "wal_archive", "page_checksums"]),
  result: z.enum(["passed", "failed", "skipped"]),
  detail: z.string(),
});

/** A backup, verification or expiration that a sidecar runs. */
const job = z.looseObject({
  id: z.string(),
  kind: z.enum(["backup", "verify", "expire"]),
  node: z.string(),
  /** Absent if the cluster has one repository. */
  repo: repo.optional(),
  state: z.enum(["queued", "running", "succeeded", "failed"]),
  /** The current step, for display. */
  phase: z.string(),
  percent: count.nullable(),
  took_ms: count,
  /** The backup that was taken, or that is verified. */
  backup: backup.nullable(),
  checks: z.array(check),
  /** The labels of the backups that the retention has removed. */
  expired: z.array(z.string()).optional(),
  error: z.looseObject({ code: z.string(), message: z.string() }).nullable(),
});

/** As of the responding node's last poll of the repository. */
const repositoryStatus = z.looseObject({
  /** When the repository was last read. Null if never, in which case the backups are unknown. */
  checked_at: time.nullable(),
  /** Whether the last attempt to read the repository succeeded. Null before the first, and on a witness. */
  repository_up: z.boolean().nullable(),
  /** A digest of the repository's location, once the responding node has found it initialized. */
  repository_id: z.string().optional(),
  /** The newest intact backup, and the newest intact full backup, that the current history contains. */
  last: backup.extend({ age_ms: count }).nullable(),
  last_full: backup.extend({ age_ms: count }).nullable(),
  recoverable: recoverable.nullable(),
  next: z.looseObject({ type: backupType, at: time }).nullable(),
  overdue: z.boolean(),
  /** Whether the responding node reports that the last backup or expiration failed, is damaged, or precedes a gap. */
  failing: z.boolean(),
  /** The failed backup that no later one has made up for. Absent if there is none. */
  last_failure: backupFailureShape.optional(),
  /** Whether the last verification on the responding node failed, and no full backup has been taken since. */
  verification_failed: z.boolean(),
  /** The last test restore that passed, on any node. Its backup may have expired. */
  last_verified: z.looseObject({ label: z.string(), at: time, took_ms: count, age_ms: count }).nullable().optional(),
  /** Since 0.5.0, and only with `schedule.verify` and a backup. The time is in the past while a test restore is due. */
  next_verification: z.looseObject({ at: time, overdue: z.boolean() }).optional(),
  /** The backup that the responding node is taking. */
  running: job.nullable(),
});

/** `backup` in `quorate status -o json` describes the first repository. Since 0.4.0, `second` describes the other. */
export const backupStatusShape = repositoryStatus.extend({ second: repositoryStatus.optional() });

const listing = z.looseObject({
  /** Oldest first. */
  backups: z.array(backup),
  /** The segments of the current history that the archive lacks. */
  gaps: z.array(z.looseObject({ first_segment: z.string(), last_segment: z.string() })).optional(),
  recoverable: recoverable.nullable(),
});

/** `quorate backup list -o json`. Of two repositories, the top level describes the first readable one. */
export const backupListShape = z.looseObject({
  schema: z.literal("quorate.backup_list/1"),
  /** The node that read the repository. */
  node: z.string(),
  ...listing.shape,
  /** Since 0.9.0: the backup that this node is taking, if any. */
  running: job.nullish(),
  /** Only with two repositories. `contents` is null for one that could not be read. */
  repositories: z
    .array(z.looseObject({ repo, location: z.string(), contents: listing.nullable(), error: job.shape.error }))
    .optional(),
});

/** `quorate backup now`, `verify` and `expire` with `-o json` */
export const backupJobShape = job.extend({ schema: z.literal("quorate.backup_job/1"), ok: z.boolean() });

/** `quorate backup config -o json` */
export const backupConfigurationShape = z.looseObject({
  schema: z.literal("quorate.backup_configuration/1"),
  /** The backup that has this configuration. */
  label: z.string(),
  /** The keys of quorate.yaml, with the cluster-wide settings in `postgres`. */
  configuration: z.record(z.string(), z.unknown()),
  /** Keys that were set, but are not stored because they may contain a secret. */
  withheld: z.array(z.string()),
});

/** The client chooses the id. Repeating a request starts no second job. */
const jobId = z.string().min(1).max(64);
const jobKeys = { id: jobId, repo: repo.optional(), cause: z.string().max(1024) };

export const backupRequestShape = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("list") }),
  z.object({ kind: z.literal("timelines") }),
  z.object({ kind: z.literal("configuration"), label: z.string().max(255).nullable() }),
  z.object({ kind: z.literal("backup"), ...jobKeys, type: backupType, new_repository: z.boolean().optional() }),
  z.object({ kind: z.literal("expire"), ...jobKeys }),
  z.object({
    kind: z.literal("verify"),
    ...jobKeys,
    label: z.string().max(255).nullable(),
    scheduled: z.boolean().optional(),
  }),
  z.object({ kind: z.literal("tested"), ...jobKeys, label: z.string().max(255), passed: z.boolean(), took_ms: count }),
  z.object({ kind: z.literal("verdict"), ...jobKeys, label: z.string().max(255), passed: z.boolean() }),
  z.object({ kind: z.literal("poll"), id: jobId }),
]);

export const backupResponseShape = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("list"), list: backupListShape }),
  z.object({ kind: z.literal("configuration"), stored: backupConfigurationShape }),
  z.object({ kind: z.literal("timelines"), highest: count, unreadable: z.string().optional() }),
  z.object({ kind: z.literal("job"), job }),
  z.object({ kind: z.literal("refused"), code: z.string(), message: z.string() }),
]);

export type BackupJson = z.infer<typeof backup>;
export type RecoverableJson = z.infer<typeof recoverable>;
export type CheckJson = z.infer<typeof check>;
export type JobJson = z.infer<typeof job>;
export type BackupStatusJson = z.infer<typeof backupStatusShape>;
export type ListingJson = z.infer<typeof listing>;
export type RepositoryStatusJson = z.infer<typeof repositoryStatus>;
export type BackupListJson = z.infer<typeof backupListShape>;
export type BackupConfigurationJson = z.infer<typeof backupConfigurationShape>;
export type BackupJobJson = z.infer<typeof backupJobShape>;
export type BackupRequest = z.infer<typeof backupRequestShape>;
export type BackupResponse = z.infer<typeof backupResponseShape>;

export const BACKUP_RPC = {
  method: "backup",
  request: backupRequestShape,
  response: backupResponseShape,
  command: "quorate backup",
} as const;
