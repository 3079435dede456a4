/**
 * Keeps copies of the TLS files from the last successful start. Otherwise a renewal that leaves a mismatched or
 * world-readable key would disable TLS at the next start.
 */
import { mkdir, readdir, readFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { giveTo } from "../../platform/os_user.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { familyOf } from "./find_refused.js";
import { type Part, settingValue } from "./parts.js";

/** PostgreSQL's defaults, relative to the data directory. */
const FILES: Readonly<Record<string, string | null>> = {
  ssl_cert_file: "server.crt",
  ssl_key_file: "server.key",
  ssl_ca_file: null,
  ssl_crl_file: null,
};

function folderOf(stateDir: string): string {
  return join(resolve(stateDir), "postgres", "tls");
}

/** Called after a successful start with these settings. */
export async function keepTls({ stateDir, dataDir, user }: SafeStartOptions, parts: readonly Part[]): Promise<void> {
  const values = new Map(parts.map((part) => [part.name, settingValue(part)]));
  if (!/^(on|true|yes|1)$/i.test(values.get("ssl") ?? "")) return;
  const folder = folderOf(stateDir);
  await mkdir(folder, { recursive: true, mode: 0o700 });
  await giveTo(user, folder);
  for (const [name, usual] of Object.entries(FILES)) {
    const file = values.get(name) ?? usual;
    if (file === null || file === "" || dirname(file) === folder) continue;
    const content = await readFile(resolve(dataDir, file), "utf8");
    const path = join(folder, name);
    if (content !== (await textOf(path))) await writeFileDurably({ path, content, user, sync: "file" });
  }
}

/** Returns the last working TLS settings, pointing to the copies. Empty if there are no copies. */
export async function keptTls({ stateDir }: SafeStartOptions, worked: readonly Part[]): Promise<readonly Part[]> {
  const folder = folderOf(stateDir);
  const names = await readdir(folder).catch(() => []);
  const copies = names.filter((name) => Object.hasOwn(FILES, name));
  if (copies.length === 0) return [];
  const others = worked.filter(({ name }) => familyOf(name) === "ssl" && !Object.hasOwn(FILES, name));
  return [...others, ...copies.map((name) => ({ from: "settings" as const, name, text: join(folder, name), at: "" }))];
}

async function textOf(path: string): Promise<string | null> {
  return readFile(path, "utf8").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  });
}
