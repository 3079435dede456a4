/**
 * Keeps copies of the TLS files from the last successful start. Otherwise a renewal that leaves a mismatched or
 * world-readable key would disable TLS at the next start.
 */
import { mkdir, readdir, readFile } from "node:fs/promises";
import { dirname, join, resolve } from "node:path";
import { writeFileDurably } from "../../platform/durable_files.js";
import { hasCode } from "../../platform/errors.js";
import { chownToUser } from "../../platform/os_user.js";
import type { SafeStartOptions } from "../server/start_options.js";
import { familyOf } from "./find_rejected.js";
import { type Part, settingValue } from "./parts.js";

/** PostgreSQL's defaults, relative to the data directory. */
const FILES: Readonly<Record<string, string | null>> = {
  ssl_cert_file: "server.crt",
  ssl_key_file: "server.key",
  ssl_ca_file: null,
  ssl_crl_file: null,
};

function tlsCopyDir(stateDir: string): string {
  return join(resolve(stateDir), "postgres", "tls");
}

/** Called after a successful start with these settings. */
export async function saveTlsFiles(
  { stateDir, dataDir, user }: SafeStartOptions,
  parts: readonly Part[],
): Promise<void> {
  const values = new Map(parts.map((part) => [part.name, settingValue(part)]));
  if (!/^(on|true|yes|1)$/i.test(values.get("ssl") ?? "")) return;
  const dir = tlsCopyDir(stateDir);
  await mkdir(dir, { recursive: true, mode: 0o700 });
  await chownToUser(user, dir);
  for (const [name, defaultFile] of Object.entries(FILES)) {
    const file = values.get(name) ?? defaultFile;
    if (file === null || file === "" || dirname(file) === dir) continue;
    const content = await readFile(resolve(dataDir, file), "utf8");
    const path = join(dir, name);
    if (content !== (await readIfExists(path))) await writeFileDurably({ path, content, user, sync: "file" });
  }
}

/** Returns the last working TLS settings, pointing to the copies. Empty if there are no copies. */
export async function savedTlsSettings(
  { stateDir }: SafeStartOptions,
  worked: readonly Part[],
): Promise<readonly Part[]> {
  const dir = tlsCopyDir(stateDir);
  const names = await readdir(dir).catch(() => []);
  const copies = names.filter((name) => Object.hasOwn(FILES, name));
  if (copies.length === 0) return [];
  const others = worked.filter(({ name }) => familyOf(name) === "ssl" && !Object.hasOwn(FILES, name));
  return [...others, ...copies.map((name) => ({ from: "settings" as const, name, text: join(dir, name), at: "" }))];
}

async function readIfExists(path: string): Promise<string | null> {
  return readFile(path, "utf8").catch((error: unknown) => {
    if (hasCode(error, "ENOENT")) return null;
    throw error;
  });
}
