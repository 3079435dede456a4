/** The proposal of `quorate config tune`. */

import { renderTable } from "../../../cli/output/render.js";
import type { TuningJson } from "../../../json_output/settings.js";
import { formatMegabytes } from "../../../platform/format.js";
import { changedValues } from "../decide/tune.js";

export function formatTuning({ nodes, settings, managed_by }: TuningJson): string {
  const shares = nodes.map(({ node, memory_bytes, cpus }) => [node, formatMegabytes(memory_bytes), `${cpus}`]);
  const rows = settings.map(({ name, from, proposed, action, reason }) =>
    action === "keep" ? [name, from, from, `already set; otherwise ${proposed}`] : [name, from, proposed, reason],
  );
  const tables = [
    renderTable(["node", "memory", "CPUs"], shares),
    renderTable(["parameter", "old", "new", "reason"], rows),
  ];
  const values = [...changedValues(settings)].filter(([, value]) => value !== null);
  if (managed_by === null || values.length === 0) return tables.join("\n\n");
  const [file, ...keys] =
    managed_by === "Helm"
      ? ["chart's values", "postgres", "settings"]
      : ["inventory", "quorate_config", "postgres", "settings"];
  const yaml = [
    ...keys.map((key, depth) => `${"  ".repeat(depth)}${key}:`),
    ...values.map(([name, value]) => `${"  ".repeat(keys.length)}${name}: ${value}`),
  ];
  return [...tables, `${managed_by} manages the settings. Merge these lines into the ${file}:`, yaml.join("\n")].join(
    "\n\n",
  );
}
