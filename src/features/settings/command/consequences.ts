/** Effects of a change that follow from the cluster's configuration, and that no node's validation reports. */

import type { ClusterConfig } from "../../../config/cluster_config.js";
import { implausibleSettings } from "../../../config/implausible_settings.js";
import { remoteApplyWarning } from "../../../config/witness_checks.js";
import type { SettingsDocument } from "../../../core/messages/cluster_settings.js";
import type { SettingsChangeJson } from "../../../json_output/settings.js";
import type { Session } from "./session.js";

export function announceConsequences(
  session: Pick<Session, "warn" | "report"> & { readonly config: Pick<ClusterConfig, "nodes" | "automatic"> },
  document: SettingsDocument,
  validations: readonly Pick<SettingsChangeJson["validations"][number], "needs_restart">[],
): void {
  const { nodes, automatic } = session.config;
  const blocksCommits = remoteApplyWarning(nodes, () => document.settings);
  if (blocksCommits !== null) session.warn(blocksCommits);
  for (const { name, message } of implausibleSettings(document.settings)) session.warn(`${name}: ${message}`);
  if (automatic?.reload === true && validations.some(({ needs_restart }) => needs_restart.length > 0))
    session.report("automatic.reload is enabled, so this change starts a rolling restart even without --restart");
}
