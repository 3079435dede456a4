/** Loads PgBouncer's certificate files, and detects changes of them and of auth_file, which require a RELOAD. */

import { existsSync } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { isAbsolute } from "node:path";
import { createSecureContext } from "node:tls";
import { errorMessage } from "../../../platform/errors.js";
import { type Console, tryCommand } from "./console.js";
import { type Finding, warningFinding } from "./finding.js";
import { awaitNoLogins } from "./server_logins.js";
import type { ServerTls } from "./server_probe.js";

const FILE_SETTING = /^((client|server)_tls_(ca|cert|key)|auth)_file$/;

export class TlsFiles {
  problem: Finding | null = null;
  private loaded = "";
  private lastSeen = "";

  /** Records the files as loaded. Call it before a RELOAD. */
  async remember(console: Console, pid: number | null): Promise<void> {
    this.loaded = await fingerprint(console, pid);
  }

  /**
   * Reloads PgBouncer if the files have changed and two calls agree, because a certificate and its key may be replaced
   * one after the other. @returns whether PgBouncer was reloaded. @throws if the console connection fails.
   */
  async reloadIfChanged(console: Console, pid: number | null): Promise<boolean> {
    const before = this.lastSeen;
    const seen = await fingerprint(console, pid);
    this.lastSeen = seen;
    if (seen === this.loaded || seen !== before || !(await awaitNoLogins(console))) return false;
    const refusal = await tryCommand(console, "RELOAD");
    this.loaded = seen;
    const what = `PgBouncer could not reload its configuration after its TLS files or auth_file changed: ${refusal}`;
    this.problem = refusal === null ? null : warningFinding("reload_failed", what, "see PgBouncer's log");
    return refusal === null;
  }
}

async function fingerprint(console: Console, pid: number | null): Promise<string> {
  const settings = (await console.query("SHOW CONFIG")).filter(
    ({ key, value }) => FILE_SETTING.test(String(key)) && value,
  );
  return (await Promise.all(settings.map(({ value }) => versionOf(String(value), pid)))).join("\n");
}

/** Where to find a file of PgBouncer's process, which may be in another container. The first that exists applies. */
const pathsSeenBy = (pid: number | null, path: string): readonly string[] =>
  pid === null ? [path] : [`/proc/${pid}/${isAbsolute(path) ? "root" : "cwd/"}${path}`, path];

export const pathSeenBy = (pid: number | null, path: string): string => pathsSeenBy(pid, path).find(existsSync) ?? path;

async function versionOf(path: string, pid: number | null): Promise<string> {
  for (const candidate of pathsSeenBy(pid, path)) {
    const file = await stat(candidate).catch(() => null);
    if (file !== null) return `${file.ino} ${file.size} ${file.ctimeMs}`;
  }
  return "missing";
}

/**
 * Reads the TLS settings with which PgBouncer connects to PostgreSQL.
 * @param config from SHOW CONFIG. @returns `tls: null` if PgBouncer uses no TLS.
 */
export async function readServerTls(
  config: ReadonlyMap<string, unknown>,
  pid: number | null,
): Promise<{ readonly tls: ServerTls | null; readonly findings: readonly Finding[] }> {
  const mode = String(config.get("server_tls_sslmode") ?? "disable");
  if (mode === "disable" || mode === "allow") return { tls: null, findings: [] };
  const unverified = mode === "prefer" ? mode : "require";
  const read = (kind: string) => {
    const path = String(config.get(`server_tls_${kind}_file`) ?? "");
    return path === "" ? undefined : readFile(pathSeenBy(pid, path));
  };
  try {
    const [ca, cert, key] = await Promise.all(["ca", "cert", "key"].map(read));
    // PgBouncer's default CAs depend on its build, and differ from those of Node.js.
    return {
      tls: { mode: ca === undefined ? unverified : mode, context: createSecureContext({ ca, cert, key }) },
      findings: [],
    };
  } catch (error) {
    const what = `could not load PgBouncer's server_tls files, so the agent does not check the primary's certificate: ${errorMessage(error)}`;
    const next = "check that the files are valid, and readable by the agent";
    return { tls: { mode: unverified }, findings: [warningFinding("tls_files_unreadable", what, next)] };
  }
}
