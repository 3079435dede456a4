/** The sidecar's part of `quorate backup config`. */

import type { NodeConfig } from "../../../config/cluster_config.js";
import { asFileKeys } from "../../../config/stored_configuration.js";
import { errorCodeOf } from "../../../core/failure.js";
import type { BackupResponse } from "../../../json_output/backup.js";
import { errorMessage } from "../../../platform/errors.js";
import { describeRepository } from "../../../postgres/backup_repository/settings.js";
import { chooseSource, listAllBackups } from "../../../postgres/backup_repository/source.js";
import type { NodeEnvironment } from "../../../sidecar/node/environment.js";
import { repositoriesOf } from "../../../sidecar/node/repositories.js";
import { storedConfigurationIn } from "../annotations.js";

/** @param label null for the newest configuration. */
export async function readStoredConfiguration(
  { node, environment }: { readonly node: NodeConfig; readonly environment: Pick<NodeEnvironment, "user"> },
  label: string | null,
  signal: AbortSignal,
): Promise<BackupResponse> {
  const refused = (code: string, message: string) =>
    ({ kind: "refused", code, message: `${node.id}: ${message}` }) as const;
  try {
    const { repositories } = await chooseSource(repositoriesOf(node, environment.user), signal);
    const listed = await listAllBackups(repositories, signal);
    const name = repositories.map(({ config }) => describeRepository(config)).join(" or ");
    const backups = listed.backups.filter((backup) => label === null || backup.label === label);
    if (backups.length === 0 && listed.failed[0] !== undefined) throw listed.failed[0].error;
    if (backups.length === 0)
      return refused("backup_not_found", `${name} has no backup${label === null ? "" : ` ${label}`}.`);
    const stored = storedConfigurationIn(backups);
    if (stored === null)
      return refused("configuration_not_stored", `no readable configuration is stored with ${label ?? name}.`);
    const schema = "quorate.backup_configuration/1";
    return { kind: "configuration", stored: { schema, label: stored.label, ...asFileKeys(stored.configuration) } };
  } catch (error) {
    return refused(errorCodeOf(error, "backup_request_failed"), errorMessage(error));
  }
}
