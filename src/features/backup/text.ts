/** The text output of `quorate backup`, and the backup fields of `quorate status`. */

import { stringify } from "yaml";
import { renderFields, renderTable } from "../../cli/output/render.js";
import type {
  BackupConfigurationJson,
  BackupListJson,
  BackupStatusJson,
  JobJson,
  ListingJson,
  RecoverableJson,
  RepositoryStatusJson,
} from "../../json_output/backup.js";
import { formatBytes, formatDuration } from "../../platform/format.js";

/** In a form that `quorate restore --to` accepts. */
function formatTime(iso: string): string {
  return iso.replace(/\.\d+Z$/, "Z");
}

/** Both ends are inside the range, so its start is never rounded down. */
function formatRange(newest: RecoverableJson | null): string {
  if (newest === null) return "nothing";
  const exact = (iso: string) => iso.replace(".000Z", "Z");
  return [...(newest.earlier ?? []), newest]
    .map(({ from, to }) => `${exact(from)} to ${formatTime(to) === formatTime(from) ? exact(from) : formatTime(to)}`)
    .join(", ");
}

export function backupFields(backup: BackupStatusJson | undefined): [string, string][] {
  if (backup === undefined) return [];
  if (backup.second === undefined) return repositoryFields(backup);
  return [backup, backup.second].flatMap((each, index) =>
    repositoryFields(each).map(([name, text]): [string, string] => [
      `repo${index + 1} ${name}`,
      each.repository_up === false ? `${text} (unreachable)` : text,
    ]),
  );
}

function repositoryFields(backup: RepositoryStatusJson): [string, string][] {
  const { checked_at, last, running, next, recoverable } = backup;
  if (checked_at === null && backup.repository_up === true)
    return [["last backup", "unknown without a leader; quorate backup list shows the repository"]];
  if (checked_at === null) return [["last backup", "unknown: the repository has not been read yet"]];
  const newest = last === null ? "none" : `${last.label}, ${last.type}, ${formatDuration(last.age_ms)} ago`;
  const percent = running?.percent == null ? "" : `, ${running.percent} %`;
  const scheduled = next === null ? "" : `; next: ${next.type} at ${formatTime(next.at)}`;
  return [
    ["last backup", `${newest}${running === null ? scheduled : `; ${running.phase}${percent}`}`],
    [
      "recoverable",
      backup.repository_up === false ? "unknown: the repository cannot be read" : formatRange(recoverable),
    ],
    ...verificationFields(backup),
  ];
}

function verificationFields({
  last_verified: last,
  next_verification: next,
}: RepositoryStatusJson): [string, string][] {
  if (last === undefined) return [];
  const passed =
    last === null
      ? "none recorded"
      : `${last.label}, ${formatDuration(last.age_ms)} ago, took ${formatDuration(last.took_ms)}`;
  if (next === undefined) return [["last verified", passed]];
  return [["last verified", `${passed}; next: ${Date.parse(next.at) > Date.now() ? formatTime(next.at) : "due now"}`]];
}

export function renderBackupList(list: BackupListJson): string {
  const parts = list.repositories?.map(
    ({ repo, location, contents, error }) =>
      `repo${repo}: ${location}\n${contents === null ? `could not be read: ${error?.message}` : renderListing(contents)}`,
  );
  const running = list.running == null ? "" : `\na backup is in progress: ${list.running.phase}`;
  return (parts?.join("\n\n") ?? renderListing(list)) + running;
}

function renderListing({ backups, recoverable, gaps = [] }: ListingJson): string {
  if (backups.length === 0) return "the repository contains no backups";
  const rows = backups.map((backup) => [
    backup.label,
    backup.type,
    formatTime(backup.finished_at),
    formatDuration(Date.parse(backup.finished_at) - Date.parse(backup.started_at)),
    backup.size_bytes === null ? "-" : formatBytes(backup.size_bytes),
    String(backup.timeline),
    backup.node ?? "-",
    backup.usable === false ? "not in the current history" : backup.damaged === true ? "damaged" : "",
  ]);
  const table = renderTable(["label", "type", "finished", "took", "size", "timeline", "node", ""], rows);
  const isKnown = backups.every(({ usable }) => usable !== null);
  const missing = gaps.map((gap): [string, string] => ["archive gap", `${gap.first_segment} to ${gap.last_segment}`]);
  return `${table}\n\n${renderFields([["recoverable", isKnown ? formatRange(recoverable) : "unknown without a leader"], ...missing])}`;
}

/** The checks of a verification, and the outcome of a job that has succeeded. */
export function renderJob({ kind, state, node, repo, backup, checks, expired = [], took_ms }: JobJson): string {
  const rows = checks.map(({ name, result, detail }) => [name.replaceAll("_", " "), result, detail]);
  const parts = rows.length === 0 ? [] : [renderTable(["check", "result", ""], rows)];
  if (state === "succeeded" && backup !== null) {
    const outcome = kind === "backup" ? "completed" : "verified";
    parts.push(
      `${backup.type} backup ${backup.label}${repo === undefined ? "" : ` in repo${repo}`} ${outcome} on ${node} in ${formatDuration(took_ms)}`,
    );
  }
  if (expired.length > 0) parts.push(`expired ${expired.join(", ")}`);
  else if (kind === "expire" && state === "succeeded") parts.push("the retention keeps all backups");
  return parts.join("\n\n");
}

export function renderStoredConfiguration({ label, configuration, withheld }: BackupConfigurationJson): string {
  const notes = withheld.map((key) => `# not stored, because it may contain a secret: ${JSON.stringify(key)}`);
  const text = stringify(configuration, { lineWidth: 0 });
  return [`# stored with backup ${label}`, ...notes, text.trimEnd()].join("\n");
}
