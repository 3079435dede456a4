/**
 * Distinguishes an operator's edits from the lines that initdb wrote or an adopted server had. The baseline is in the data
 * directory, so that clones, rewinds and backups copy it together with the files that it describes.
 */
import { createHash } from "node:crypto";
import { join } from "node:path";
import * as z from "zod";
import { lookUp } from "../../core/lookup.js";
import { readIfExists } from "../../platform/exists.js";
import { readJsonFile, writeJsonFile } from "../../platform/json_file.js";
import { MANAGED_AUTO_CONF_PARAMETERS, readAutoConf } from "../data_directory/auto_conf.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { readConfigParts, settingValue } from "./parts.js";

export interface ParameterEdit {
  readonly name: string;
  /** Null if the line was removed. */
  readonly value: string | null;
  /** The file, and the line if there is one. */
  readonly at: string;
}

/** It has digests, because an included file outside the data directory may contain secrets. */
const baselineSchema = z.object({
  hba: z.string(),
  settings: z.record(z.string(), z.string()),
  /** postgresql.auto.conf. 0.5.0 did not record it, so all of its lines count as edits. */
  altered: z.record(z.string(), z.string()).default({}),
});

const digest = (text: string) => createHash("sha256").update(text).digest("hex").slice(0, 16);

export const configBaselinePath = (dataDir: string): string => join(dataDir, "quorate_baseline.json");

/** If the baseline is missing or damaged, the current files become the baseline. */
export async function compareWithConfigBaseline({
  dataDir,
  user,
}: Pick<SafeStartOptions, "dataDir" | "user">): Promise<{
  readonly changed: readonly ParameterEdit[];
  /** By ALTER SYSTEM. Omits removals, because the sidecar removes lines too. */
  readonly altered: readonly ParameterEdit[];
  readonly isHbaChanged: boolean;
}> {
  const lines = (await readConfigParts(dataDir))
    .filter(({ from, name }) => from === "own" && !name.startsWith("include"))
    .map((part) => ({ name: part.name, value: settingValue(part), at: part.at }));
  const rules = (await readIfExists(join(dataDir, "pg_hba.conf"))) ?? "";
  const hba = digest(rules.replaceAll(/#.*/g, "").replaceAll(/\s+/g, " ").trim());
  const settings = Object.fromEntries(lines.map(({ name, value }) => [name, digest(value)]));
  const auto = Object.entries(await readAutoConf(dataDir)).filter(([name]) => !MANAGED_AUTO_CONF_PARAMETERS.has(name));
  const path = configBaselinePath(dataDir);
  const { value: baseline } = await readJsonFile(path, baselineSchema);
  if (baseline === null) {
    const altered = Object.fromEntries(auto.map(([name, value]) => [name, digest(value)]));
    await writeJsonFile(path, { hba, settings, altered }, { user, sync: "none" });
    return { changed: [], altered: [], isHbaChanged: false };
  }
  const edited = lines.filter(({ name, value }) => lookUp(baseline.settings, name) !== digest(value));
  const removed = Object.keys(baseline.settings)
    .filter((name) => !Object.hasOwn(settings, name))
    .map((name) => ({ name, value: null, at: join(dataDir, "postgresql.conf") }));
  const altered = auto
    .filter(([name, value]) => lookUp(baseline.altered, name) !== digest(value))
    .map(([name, value]) => ({ name, value, at: join(dataDir, "postgresql.auto.conf") }));
  return { changed: [...edited, ...removed], altered, isHbaChanged: baseline.hba !== hba };
}
