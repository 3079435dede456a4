/** What `quorate status` reports about backups. */

import type { Hinted } from "../../../core/failure.js";
import { decodeMessage } from "../../../core/hints.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { ProblemCode } from "../../../core/messages/status_codes.js";
import { formatDuration } from "../../../platform/format.js";
import type { Gap } from "../../../postgres/backup_repository/continuity.js";
import type { BaseBackup } from "../../../postgres/backup_repository/repository.js";
import type { RepoNumber } from "../../../postgres/backup_repository/settings.js";
import type { DueBackup } from "../decide.js";
import { isoTime } from "./summary.js";

/** The failure's own hint takes precedence. */
function problem(code: ProblemCode, { reason, hint }: Hinted, next: string): Problem {
  return { code, text: reason, next: hint ?? next };
}

export function unreachableProblem({ code, reason, hint }: Hinted & { readonly code: string }): Problem {
  if (["repository_not_owned", "backup_repository_missing", "backup_setup_unsupported"].includes(code))
    return describeFailure(code, { reason, hint });
  return {
    code: "backup_repository_unreachable",
    text: `could not read the backup repository: ${reason}`,
    next: hint ?? "check that this node can reach the repository, as it must after a failover and for a restore",
  };
}

/** Takes a failure in the format in which it is stored, and sent to the followers. */
export function failureProblem({ code, message }: { readonly code: string; readonly message: string }): Problem {
  return describeFailure(code, decodeMessage(message));
}

function describeFailure(code: string, failure: Hinted): Problem {
  switch (code) {
    case "backup_repository_mismatch":
    case "repository_not_owned":
    case "backup_repository_missing":
    case "backup_setup_unsupported":
    case "archive_forked":
      return problem(code, failure, "set backup.stanza to an unused name; the existing backups are left unchanged");
    case "backup_expire_failed":
      return problem(code, failure, "check that the repository permits deletion; the next backup tries again");
    default:
      return problem(
        "backup_failed",
        { reason: `the last backup failed: ${failure.reason}`, hint: failure.hint },
        "fix the cause, then run quorate backup now; a scheduled backup is retried automatically",
      );
  }
}

export const NEEDS_RESTART: Problem = {
  code: "backup_needs_restart",
  text: "no backup can be taken, because archive_mode is off until PostgreSQL restarts",
  next: "run quorate restart --all --pending",
};

export function overdueProblem(due: DueBackup, graceMs: number, isRunning: boolean): Problem {
  const text =
    due.sinceMs === null
      ? `the current history has needed a backup for more than ${formatDuration(graceMs)}`
      : `the backup scheduled for ${isoTime(due.sinceMs)} has not completed`;
  const next = isRunning
    ? "a backup is running; if its progress has stopped, check the repository"
    : "run quorate backup now to see why it fails";
  return { code: "backup_overdue", text, next };
}

export function verificationProblem(message: string): Problem {
  return problem(
    "backup_verification_failed",
    decodeMessage(message),
    "run quorate backup now --type full, and verify that backup",
  );
}

export function testOverdueProblem(passedMs: number | undefined, delay: string | null): Problem {
  const since = passedMs === undefined ? "yet" : `since ${isoTime(passedMs)}`;
  return problem(
    "backup_verification_overdue",
    decodeMessage(`no test restore has passed ${since}${delay === null ? "" : `: ${delay}`}`),
    "fix the cause, then run quorate backup verify",
  );
}

export function notSharedProblem(label: string): Problem {
  return {
    code: "backup_repository_not_shared",
    text: `this node's repository lacks the leader's backup ${label}, so a failover would split the WAL archive`,
    next: "give all data nodes the same repository, on shared storage or S3",
  };
}

export function damageProblem({ label, failedVerification }: BaseBackup): Problem {
  if (failedVerification)
    return {
      code: "backup_damaged",
      text: `backup ${label} counts as damaged after a failed verification. No backup expires meanwhile`,
      next: "run quorate backup now --type full, and verify that backup",
    };
  return {
    code: "backup_damaged",
    text: `backup ${label} is damaged: the node that took it has pages with invalid checksums. No backup expires meanwhile`,
    next: "switch over to an intact node, which takes a full backup, then run quorate reinit on the former leader",
  };
}

export function gapProblem({ firstSegment, lastSegment }: Gap): Problem {
  return {
    code: "archive_gap",
    text: `the WAL archive has a gap from ${firstSegment} to ${lastSegment}, so later commits cannot be recovered`,
    next: "wait for the backup that the leader takes automatically; quorate backup list shows the recoverable ranges",
  };
}

/** Makes the commands and keys in a hint refer to the second repository. */
export function withRepoOption(hint: string, repo: RepoNumber | undefined): string {
  if (repo !== 2) return hint;
  return hint
    .replace(/quorate backup (now|expire|verify)/g, "$& --repo 2")
    .replaceAll("backup.retention", "backup.second.retention");
}

export function suspendedProblem(failure: string | null): Problem {
  return {
    code: "archive_suspended",
    text: `WAL is archived only to the other repository${failure === null ? "" : `: ${failure}`}`,
    next: "make the repository reachable and writable; the leader then copies the missing WAL",
  };
}

export function catchUpProblem(failure: string): Problem {
  return {
    code: "archive_catch_up_failed",
    text: `could not copy missing WAL from the other repository: ${failure}`,
    next: "check both repositories with quorate backup verify; the copy is retried automatically",
  };
}

export const LEADER_LACKS_SECOND: Problem = {
  code: "backup_repository_not_shared",
  text: "the leader has no second repository, so it receives neither WAL nor backups",
  next: "add backup.second to the leader's file, and run quorate reload --all",
};
