/** The text output of the commands for cluster-wide settings. */

import { diffArrays } from "diff";
import { formatRefusal } from "../../admin_client/refusal.js";
import { withHint } from "../../core/failure.js";
import type {
  SettingsChangeJson,
  SettingsChangesJson,
  SettingsHistoryJson,
  SettingsShowJson,
} from "../../json_output/settings.js";
import type { Base } from "./command/change.js";
import { LINE_KEYS } from "./decide.js";
import { formatDocument, formatValue } from "./text/document.js";

type Validation = SettingsChangeJson["validations"][number];

/** Prefixes each line with `-`, `+` or a space. */
export function diffLines(from: readonly string[], to: readonly string[]): string[] {
  return diffArrays([...from], [...to]).flatMap(({ added, removed, value }) =>
    value.map((line) => `${added ? "+" : removed ? "-" : " "} ${line}`),
  );
}

/** @param withContext also shows the unchanged lines of hba and ident, whose order matters. */
function changeLines(changes: SettingsChangesJson, withContext: boolean): string[] {
  const settings = changes.settings.flatMap(({ name, from, to }) => [
    ...(from === null ? [] : [`- ${name}: ${formatValue(from)}`]),
    ...(to === null ? [] : [`+ ${name}: ${formatValue(to)}`]),
  ]);
  const lists = LINE_KEYS.flatMap((key) => {
    const change = changes[key];
    if (change === null) return [];
    const shown = (lines: readonly string[] | null) => {
      if (lines === null) return [`(postgres.${key} of each node's configuration file)`];
      if (lines.length > 0) return lines;
      return [
        key === "hba" ? "(no lines, so the default rule applies: any client may log in by password)" : "(no lines)",
      ];
    };
    const lines = diffLines(shown(change.from), shown(change.to)).filter((line) => withContext || line[0] !== " ");
    return [`  ${key}:`, ...lines.map((line) => `${line[0]}  ${line.slice(1)}`)];
  });
  return [...settings, ...lists];
}

/** Groups the nodes that have the same text. */
function byText(validations: readonly Validation[], texts: (validation: Validation) => readonly string[]) {
  const nodes = new Map<string, string[]>();
  for (const validation of validations)
    for (const text of texts(validation)) nodes.set(text, [...(nodes.get(text) ?? []), validation.node]);
  return [...nodes].map(([text, ids]) => ({ text, nodes: ids.join(", ") }));
}

const joined = (names: readonly string[]) => (names.length === 0 ? [] : [names.join(", ")]);

/** What a validated change would do. */
export function formatPlan({ changes, validations }: SettingsChangeJson, { files }: Base): string {
  const lines = changes === null ? [] : changeLines(changes, true);
  const restarts = byText(validations, ({ needs_restart }) => joined(needs_restart));
  return [
    ...(lines.length === 0 ? ["no setting changes"] : lines),
    "",
    `validated on ${validations.map(({ node }) => node).join(", ")}`,
    ...restarts.map(({ text, nodes }) => `requires a restart of ${nodes}: ${text}`),
    ...(files === null ? [] : firstChangeLines(files.leftOut)),
  ].join("\n");
}

function firstChangeLines(leftOut: readonly string[]): string[] {
  return [
    "With this change, the cluster uses cluster-wide settings: editing postgres.settings, postgres.hba or",
    "postgres.ident at the top level of the configuration file no longer changes them. The file still provides",
    "nodes.NAME.postgres, secrets, and parameters that run programs, load libraries or choose files" +
      `${leftOut.length === 0 ? "" : ` (${leftOut.join(", ")})`}.`,
  ];
}

export function planWarnings(outcome: SettingsChangeJson, { files }: Base, hasRollback: boolean): string[] {
  const { validations, not_validated } = outcome;
  const lockedOut = byText(validations, ({ locked_out }) =>
    locked_out.map(({ user, database, address }) => `user ${user}, database ${database}, from ${address}`),
  );
  const hint = hasRollback ? undefined : "--confirm-within 2m rolls the change back unless it is confirmed";
  return [
    ...(files?.differences ?? []).map(
      ({ text }) =>
        `the change replaces values that differ between the nodes' files, and no rollback restores them: ${text}`,
    ),
    ...joined(not_validated).map((nodes) => `not validated on unreachable nodes: ${nodes}`),
    ...byText(validations, ({ overridden }) => joined(overridden)).map(
      ({ text, nodes }) =>
        `no effect on ${nodes}, where the node's own configuration or Quorate's minimum takes precedence: ${text}`,
    ),
    ...lockedOut.map(({ text, nodes }, index) =>
      withHint(
        `connected clients could not connect to ${nodes} again: ${text}`,
        index === lockedOut.length - 1 ? hint : undefined,
        "open",
      ),
    ),
  ];
}

export function formatFailure(outcome: SettingsChangeJson): string {
  const { refusal, reason, validations, changed } = outcome;
  if (refusal === null) return [reason, ...(changed === true ? confirmationLines(outcome) : [])].join("\n");
  const refused = byText(validations, ({ refusals }) =>
    refusals.map(({ setting, message }) => (setting === "" ? message : `${setting}: ${message}`)),
  );
  const lines = refused.map(({ text, nodes }) => `  ${nodes}: ${text}`);
  const summary = lines.length === 0 ? [formatRefusal(refusal)] : ["invalid settings, nothing was changed:", ...lines];
  return [...summary, `error code: ${refusal.code}`].join("\n");
}

function confirmationLines({ confirm_by, version }: SettingsChangeJson): string[] {
  if (confirm_by === null) return [];
  return [
    `version ${version} is rolled back at ${confirm_by} unless it is confirmed`,
    `next: check that clients can connect, then run quorate config confirm ${version}`,
  ];
}

/**
 * @param verb what happened to the version if the command changed anything.
 * @param restarts whether this command or `automatic.reload` performs the pending restarts.
 */
export function formatSuccess(outcome: SettingsChangeJson, verb: "stored" | "confirmed", restarts: boolean): string {
  const { changed, dry_run, version, applied, unreachable, pending_restart, confirm_by } = outcome;
  if (dry_run) return changed ? "dry run: nothing was changed" : "no changes";
  const state = changed ? `version ${version} ${verb}, and applied` : `no changes; version ${version} is applied`;
  const next = confirm_by === null && !restarts ? ["next: quorate restart --all --pending"] : [];
  return [
    version === 0 ? "no changes" : `${state} on ${applied.join(", ")}`,
    ...(version === 0 ? [] : joined(unreachable)).map(
      (nodes) => `unreachable, will apply it on reconnection: ${nodes}`,
    ),
    ...joined(pending_restart).flatMap((nodes) => [`pending restart: ${nodes}`, ...next]),
    ...confirmationLines(outcome),
  ].join("\n");
}

/** Valid input for `config apply`. */
export function formatShown({ version, confirm_by, document }: SettingsShowJson): string {
  const title =
    version === 0
      ? "no cluster-wide settings yet: these are from the nodes' configuration files"
      : `version ${version}${confirm_by === null ? "" : `, rolled back at ${confirm_by} unless it is confirmed`}`;
  return `# ${title}\n${formatDocument(document)}`;
}

export function formatHistory({ versions }: SettingsHistoryJson): string {
  if (versions.length === 0) return "the cluster has no cluster-wide settings";
  const entries = versions.map(({ version, created_at, author, reason, confirm_by, changes }, index) => {
    const unconfirmed = index === 0 ? `rolled back at ${confirm_by} unless it is confirmed` : "never confirmed";
    const title = [`version ${version}`, created_at, author, reason, confirm_by === null ? "" : `(${unconfirmed})`];
    const lines =
      changes === null ? [`quorate config show ${version} prints its settings`] : changeLines(changes, false);
    return [title.filter((part) => part !== "").join("  "), ...lines.map((line) => `  ${line}`)].join("\n");
  });
  return entries.join("\n\n");
}
