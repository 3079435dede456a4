/** Reads what the running server has loaded, and what awaits a restart. */

import type { ObservedSettings } from "../../core/messages/postgres_facts.js";
import { hasCode } from "../../platform/errors.js";
import { readAutoConf } from "../data_directory/auto_conf.js";
import type { Instance } from "../server/instance.js";
import { parametersToQuery, pendingAndHeld } from "../server/pending_settings.js";
import { fileSettings } from "../server/settings.js";
import { nextStartParameters, readStartParameters } from "../server/settings_file.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { retentionSettings } from "../server/wal_budget.js";
import { oneRow } from "../session/runner.js";
import { IDENT_ERRORS, type IdentErrorRow, PENDING_SETTINGS, type PendingSettingRow } from "../sql/configuration.js";
import { RUNNING_VERSION } from "../sql/takeover.js";

const UNDEFINED_FILE = "58P01";

/** Covers a file that PostgreSQL reads directly. The generated one contains only validated lines. */
export async function identFileErrors({ running, background }: Instance): Promise<readonly IdentErrorRow[]> {
  if (running.identFile !== null) return [];
  return background.query<IdentErrorRow>(IDENT_ERRORS).catch((error: unknown) => {
    // An adopted Debian cluster has no pg_ident.conf in its data directory, and needs none.
    if (hasCode(error, UNDEFINED_FILE)) return [];
    throw error;
  });
}

export async function observeSettings(
  node: string,
  instance: Instance,
  start: SafeStartOptions,
  configured: SafeStartOptions["userSettings"] = {},
): Promise<ObservedSettings> {
  // A restart might skip these directories again, so they are reported as a problem, and never as pending.
  const { skipped } = instance.running.publicSockets;
  const socketDirs = [...new Set(start.socketDirs)].filter((dir) => !skipped.some((each) => each.dir === dir));
  const settings = {
    running: await readStartParameters(start.dataDir),
    wanted: await nextStartParameters({ ...start, socketDirs }),
    filed: { ...fileSettings(start.userSettings), ...retentionSettings(start.slotWalKeepKb) },
    userSettings: start.userSettings ?? {},
    configured,
    altered: await readAutoConf(start.dataDir),
    isPrimary: start.asPrimary === true,
    server: { major: start.binaries.major, node },
  };
  const rows = await instance.background.query<PendingSettingRow>(PENDING_SETTINGS, [parametersToQuery(settings)]);
  // The package may have been upgraded since the server started.
  const { version } = await oneRow<{ version: string }>(instance.background, `select ${RUNNING_VERSION} as version`);
  return { postmasterPid: instance.running.pid, version, ...pendingAndHeld(settings, rows) };
}
