import { renderTable } from "../../cli/output/render.js";
import type { SecretsJson } from "./schema.js";

export function formatSecrets({ secrets }: SecretsJson): string {
  const rows = secrets.map(({ name, action, until }) => [name, action, until ?? ""]);
  return rows.length === 0 ? "" : renderTable(["secret", "action", "valid until"], rows);
}
