/** Collects the result of a command that changes the cluster-wide settings. */

import { CommandFailed, EXIT, type ExitCode } from "../../../admin_client/errors.js";
import { withHint } from "../../../core/failure.js";
import type { SettingsDocument, SettingsValidation } from "../../../core/messages/cluster_settings.js";
import type { SettingsChangeJson } from "../../../json_output/settings.js";
import { retainedSettings, unusedSettings } from "../decide/running_values.js";
import { pendingRestarts, untilApplied } from "./propagation.js";
import { type Session, SettingsRefused } from "./session.js";
import type { Refused } from "./submit.js";

/** A command updates this after each step, so that it is accurate wherever the command ends. */
export function emptyOutcome(dryRun: boolean): SettingsChangeJson {
  return {
    schema: "quorate.config_change/1",
    ok: false,
    dry_run: dryRun,
    changed: false,
    version: null,
    confirm_by: null,
    changes: null,
    validations: [],
    not_validated: [],
    applied: [],
    not_applied: [],
    unreachable: [],
    pending_restart: [],
    restart: null,
    warnings: [],
    refusal: null,
    reason: null,
  };
}

/** Runs a command, and records a refusal, failure or interruption in `outcome`. Usage errors are thrown. */
export async function runToOutcome(
  { signal }: Session,
  outcome: SettingsChangeJson,
  command: () => Promise<void>,
): Promise<ExitCode> {
  try {
    await command();
    outcome.ok = true;
    return EXIT.done;
  } catch (error) {
    if (signal.aborted) {
      outcome.reason = `interrupted: ${describeInterruption(outcome)}`;
      return EXIT.interrupted;
    }
    if (!(error instanceof CommandFailed)) throw error;
    // Any error but this one proves that the pending request had no effect.
    if (error.code !== "outcome_unknown") outcome.changed ??= false;
    if (error instanceof SettingsRefused) outcome.refusal = error.refusal;
    else if (error.exitCode === EXIT.failed) outcome.reason = error.message;
    else throw error;
    return error.exitCode;
  }
}

function describeInterruption({ changed, version }: SettingsChangeJson): string {
  if (changed === null) return withHint("the leader may still complete the request", "run quorate config history");
  return changed ? `version ${version} is stored, and the nodes apply it by themselves` : "nothing was changed";
}

export function validationsJson(validations: readonly SettingsValidation[]): SettingsChangeJson["validations"] {
  return validations.map(({ node, refusals, needsRestart, overridden, lockedOut }) => ({
    node,
    refusals: refusals.map((refusal) => ({ ...refusal })),
    needs_restart: [...needsRestart],
    overridden: [...overridden],
    locked_out: lockedOut.map((clients) => ({ ...clients })),
  }));
}

export function leaderRefusal({ code, reason, nextStep, nodes }: Refused) {
  return new SettingsRefused(code, reason, nextStep, nodes);
}

/** Fails unless every reachable data node loads the version in time, and uses its values or awaits a restart. */
export async function requireApplied(
  session: Session,
  outcome: SettingsChangeJson,
  version: number,
  document: SettingsDocument,
): Promise<void> {
  const { applied, behind, unreachable } = await untilApplied(session, version);
  // A node may already have a later version.
  const current = applied.filter(({ settings_version }) => version > 0 && settings_version === version);
  const differing = current.filter((node) => unusedSettings(node, document).length > 0);
  outcome.applied = applied.filter((node) => !differing.includes(node)).map(({ id }) => id);
  outcome.not_applied = [...behind, ...differing].map(({ id }) => id);
  outcome.unreachable = unreachable.map(({ id }) => id);
  for (const text of current.flatMap((node) => retainedSettings(node, document))) session.warn(text);
  if (outcome.not_applied.length > 0 || applied.length === 0) {
    const problems = behind.flatMap(({ id, troubles }) => (troubles ?? []).map(({ text }) => `; ${id}: ${text}`));
    problems.push(...differing.flatMap((node) => unusedSettings(node, document).map((text) => `; ${text}`)));
    const cause =
      outcome.not_applied.length === 0 ? "no data node responds" : `not applied on ${outcome.not_applied.join(", ")}`;
    throw new CommandFailed(
      EXIT.failed,
      "settings_not_applied",
      `version ${version} is stored, but ${cause}${problems.join("")}`,
      { hint: "run quorate status" },
    );
  }
  const expected = outcome.validations.filter(({ needs_restart }) => needs_restart.length > 0).map(({ node }) => node);
  outcome.pending_restart = await pendingRestarts(session, expected);
}
