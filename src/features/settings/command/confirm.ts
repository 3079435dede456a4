/** Confirms a version, which cancels its automatic rollback. */

import type { SettingsVersion } from "../../../core/messages/cluster_settings.js";
import type { SettingsChangeJson } from "../../../json_output/settings.js";
import { leaderRefusal, requireApplied } from "./outcome.js";
import { readVersion, requireStatuses, type Session, SettingsRefused } from "./session.js";
import { submit } from "./submit.js";

/** @param requested null selects the version that awaits confirmation. */
export async function confirmSettings(
  session: Session,
  requested: number | null,
  author: string,
  outcome: SettingsChangeJson,
): Promise<void> {
  await requireStatuses(session);
  const { version: current } = await readVersion(session, null);
  outcome.version = current?.version ?? 0;
  outcome.confirm_by = current?.confirmBy ?? null;
  // After an automatic rollback, success would suggest that the change is still in effect.
  if (current === null || (requested === null ? current.confirmBy === null : requested !== current.version))
    throw nothingToConfirm(requested, current);
  if (current.confirmBy !== null) {
    outcome.changed = null;
    const result = await submit(session, { kind: "confirm", version: current.version, author });
    if (result.kind === "refused") throw leaderRefusal(result);
    outcome.changed = true;
    outcome.confirm_by = null;
  }
  await requireApplied(session, outcome, current.version, current.document);
}

function nothingToConfirm(requested: number | null, current: SettingsVersion | null): SettingsRefused {
  const what = requested === null ? "no version awaits confirmation" : `version ${requested} is not the current one`;
  const state =
    current === null
      ? "the cluster has no cluster-wide settings"
      : `version ${current.version} by ${current.author} is in effect${current.reason === "" ? "" : ` (${current.reason})`}`;
  return new SettingsRefused("nothing_to_confirm", `${what}: ${state}`, "run quorate config history");
}
