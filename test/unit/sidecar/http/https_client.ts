import { writeFile } from "node:fs/promises";
import { get as getPlain, type IncomingMessage } from "node:http";
import { get as getSecure } from "node:https";
import { text } from "node:stream/consumers";
import { issue, newAuthority } from "../../../../src/platform/tls/authority.js";
import type { ServerCertificate, ServerPaths } from "../../../../src/platform/tls/server_certificate.js";

/** A certificate for 127.0.0.1 that is valid for 90 days, from a CA of its own. */
export async function webCertificate(ageDays = 0, kind: "nodes" | "admin" = "nodes") {
  const nowMs = Date.now() - ageDays * 86_400_000;
  const authority = await newAuthority("web", nowMs);
  const request = { cluster: "web", identity: { kind }, hosts: ["127.0.0.1"], days: 90, nowMs };
  return { ca: authority.cert, ...(await issue(authority, request)) };
}

export async function writeCertificate(paths: ServerPaths, certificate: ServerCertificate): Promise<void> {
  for (const file of ["cert", "key"] as const) await writeFile(paths[file], certificate[file], { mode: 0o600 });
}

/** Opens a new connection, which uses verified HTTPS if `ca` is given. */
export async function get(port: number, path: string, ca?: string) {
  const options = { host: "127.0.0.1", port, path, agent: false, signal: AbortSignal.timeout(20_000) };
  const response = await new Promise<IncomingMessage>((resolve, reject) =>
    (ca === undefined ? getPlain(options, resolve) : getSecure({ ...options, ca }, resolve)).on("error", reject),
  );
  return { status: response.statusCode, body: await text(response) };
}
