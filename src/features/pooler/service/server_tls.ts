/** Reads the TLS settings with which PgBouncer connects to PostgreSQL. */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { createSecureContext } from "node:tls";
import { errorMessage } from "../../../platform/errors.js";
import { type Finding, warningFinding } from "./finding.js";
import type { ServerTls } from "./server_probe.js";
import { pathsSeenBy } from "./tls_files.js";

/** @param config from SHOW CONFIG. @returns `tls: null` if PgBouncer uses no TLS. */
export async function readServerTls(
  config: ReadonlyMap<string, unknown>,
  pid: number | null,
): Promise<{ readonly tls: ServerTls | null; readonly findings: readonly Finding[] }> {
  const mode = String(config.get("server_tls_sslmode") ?? "disable");
  if (mode === "disable" || mode === "allow") return { tls: null, findings: [] };
  const unverified = mode === "prefer" ? mode : "require";
  const read = (kind: string) => {
    const path = String(config.get(`server_tls_${kind}_file`) ?? "");
    return path === "" ? undefined : readFile(pathsSeenBy(pid, path).find(existsSync) ?? path);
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
