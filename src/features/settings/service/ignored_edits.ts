/**
 * Finds edits of the file's top-level block that have no effect under cluster-wide settings. A mere difference is
 * normal, since `quorate config set` does not change the file. So each key is also compared with its baseline: its
 * value in the file when the node received its first version, or when the file last agreed with the version.
 */

import { createHash } from "node:crypto";
import { join } from "node:path";
import * as z from "zod";
import type { NodeConfig } from "../../../config/cluster_config.js";
import { effectivePostgres } from "../../../config/cluster_settings.js";
import type { SettingsDocument } from "../../../core/messages/cluster_settings.js";
import { readJsonFile, writeJsonFile } from "../../../platform/json_file.js";
import type { SafeStartOptions } from "../../../postgres/server/start_options.js";
import { compareWithBaseline, type Values } from "../decide/baseline.js";

const fileShape = z.array(z.tuple([z.string(), z.string()]));

/** Returns the parameters and lists that were edited without effect, and updates the baseline of the others. */
export async function findIgnoredEdits(
  { stateDir, user }: Pick<SafeStartOptions, "stateDir" | "user">,
  shared: SettingsDocument,
  node: NodeConfig,
  document: SettingsDocument,
): Promise<readonly string[]> {
  const path = join(stateDir, "settings_baseline.json");
  // A missing or damaged file starts a new baseline.
  const { value: stored } = await readJsonFile(path, fileShape);
  const file = valuesOf(shared);
  const baseline = new Map(stored ?? file);
  const [fromFile, inEffect] = [valuesOf(node.postgres), valuesOf(effectivePostgres(node, document))];
  const { ignored, next } = compareWithBaseline({ file, baseline, fromFile, inEffect });
  if (JSON.stringify(next) !== JSON.stringify(stored)) await writeJsonFile(path, next, { user, sync: "file" });
  return ignored;
}

function valuesOf({ settings, hba, ident }: SettingsDocument): Values {
  const entries = [...Object.entries(settings), ["hba", hba ?? []], ["ident", ident ?? []]] as const;
  return new Map(
    entries.map(([key, value]) => [key, createHash("sha256").update(JSON.stringify(value)).digest("hex")]),
  );
}
