/** Detects changes of PgBouncer's certificate files and auth_file, which it reads again only at a RELOAD. */
import { stat } from "node:fs/promises";
import { isAbsolute } from "node:path";
import { deadlineAfter, pollUntil } from "../../../platform/polling.js";
import { type Console, tryCommand } from "./console.js";
import { type Finding, warningFinding } from "./finding.js";

const FILE_SETTING = /^((client|server)_tls_(ca|cert|key)|auth)_file$/;
const LOGIN_POLL_MS = 10;
const LOGINS_MS = 200;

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

/** RELOAD aborts the server logins in progress. PgBouncer takes that for a failed login, and rejects the next clients. */
function awaitNoLogins(console: Console): Promise<boolean> {
  return pollUntil(deadlineAfter(LOGINS_MS), LOGIN_POLL_MS, async () =>
    (await console.query("SHOW POOLS")).every(({ sv_login }) => Number(sv_login) === 0),
  );
}

async function fingerprint(console: Console, pid: number | null): Promise<string> {
  const settings = (await console.query("SHOW CONFIG")).filter(
    ({ key, value }) => FILE_SETTING.test(String(key)) && value,
  );
  return (await Promise.all(settings.map(({ value }) => versionOf(String(value), pid)))).join("\n");
}

/** Where to find a file of PgBouncer's process, which may be in another container. The first that exists applies. */
export const pathsSeenBy = (pid: number | null, path: string): readonly string[] =>
  pid === null ? [path] : [`/proc/${pid}/${isAbsolute(path) ? "root" : "cwd/"}${path}`, path];

async function versionOf(path: string, pid: number | null): Promise<string> {
  for (const candidate of pathsSeenBy(pid, path)) {
    const file = await stat(candidate).catch(() => null);
    if (file !== null) return `${file.ino} ${file.size} ${file.ctimeMs}`;
  }
  return "missing";
}
