/** The configuration that a sidecar runs with: what `quorate config diff` compares. */

import { stat } from "node:fs/promises";
import { resolve } from "node:path";
import type { ClusterConfig } from "../config/cluster_config.js";
import { redactText } from "../telemetry/redact.js";
import type { Reading } from "./reload/reloadable.js";

/** Passwords are not part of a configuration that is written as JSON. A command or a setting may hold one: it is blotted out. */
export async function configurationText(
  config: ClusterConfig,
  node: string,
  { atMs, failed }: Reading = { atMs: Date.now() - process.uptime() * 1000, failed: null },
): Promise<string> {
  const { file, ...values } = config;
  const changedMs = await stat(file).then(
    ({ mtimeMs }) => mtimeMs,
    () => null,
  );
  return JSON.stringify({
    schema: "quorate.configuration/1",
    node,
    file: resolve(file),
    read_at: new Date(atMs).toISOString(),
    /** Null: this user may not look at the file. */
    changed_since: changedMs === null ? null : changedMs > atMs,
    /** The last file that was read since and did not come into force, with the reason; null: there is none. */
    reload_failed: failed === null ? null : { at: failed.at, reason: redactText(failed.reason) },
    values: JSON.parse(JSON.stringify(values), (_, value) => (typeof value === "string" ? redactText(value) : value)),
  });
}
