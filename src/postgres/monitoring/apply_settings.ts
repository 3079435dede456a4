import { writeAutoConf } from "../data_directory/auto_conf.js";
import { updateArchiveCommand } from "../server/archiving.js";
import type { Instance } from "../server/instance.js";
import { fileSettings } from "../server/settings.js";
import { updateSettingsFile } from "../server/settings_file.js";
import type { SafeStartOptions } from "../server/start_options.js";

/** Applies changed settings, as far as a reload can. Returns whether it reloaded the server. */
export async function applySettings(instance: Instance, start: SafeStartOptions): Promise<boolean> {
  const isCommandChanged = start.fromFile !== undefined && (await updateArchiveCommand(start));
  const changed = await updateSettingsFile(start);
  if (!changed && !isCommandChanged) return false;
  const overridden = Object.keys(fileSettings(start.userSettings)).map((name) => [name, null] as const);
  await writeAutoConf(start.dataDir, Object.fromEntries(overridden), start.user);
  await instance.session.query("SELECT pg_reload_conf()");
  return true;
}
