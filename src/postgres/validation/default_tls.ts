/** Enables `ssl` with the node's certificate, as far as the user has not configured it. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { SafeStartOptions } from "../server/start_options.js";
import { type Part, settingValue } from "./parts.js";

/** Takes the place of the file and line number. */
const AT = "Quorate's defaults";

export function isDefaultTls({ at }: Part): boolean {
  return at === AT;
}

/**
 * The result precedes the user's parts, like lines of postgresql.conf.
 * @param accepted the parts that are in effect.
 */
export function defaultTlsParts(
  start: Pick<SafeStartOptions, "nodeCertificate" | "dataDir" | "hba">,
  parts: readonly Part[],
  accepted: readonly Part[],
): readonly Part[] {
  const { nodeCertificate, dataDir, hba } = start;
  if (nodeCertificate === undefined) return [];
  const file = nodeCertificate.certificateFile.replaceAll("\\", "\\\\").replaceAll("'", "''");
  const hasFiles = parts.some(({ name }) => name === "ssl_cert_file" || name === "ssl_key_file");
  const files = hasFiles ? [] : [line("ssl_cert_file", `'${file}'`), line("ssl_key_file", `'${file}'`)];
  const ssl = parts.findLast(({ name }) => name === "ssl");
  if (ssl !== undefined)
    return /^(on|t|y|1)/i.test(settingValue(ssl)) && !existsSync(join(dataDir, "server.crt")) ? files : [];
  if (!hasFiles && !nodeCertificate.hasChannelBinding) return [];
  // Once it is enabled, clients may depend on TLS, so a new hba line does not disable it.
  const isEnabled = accepted.some((part) => isDefaultTls(part) && part.name === "ssl");
  return !isEnabled && wouldRejectTlsClients(hba.userLines ?? []) ? [] : [line("ssl", "on"), ...files];
}

/** Clients prefer TLS once the server offers it, and not all of them retry without it after a rejection. */
function wouldRejectTlsClients(hbaLines: readonly string[]): boolean {
  return (
    hbaLines.some((text) => /^\s*hostnossl\s/.test(text) && !/\sreject\s*(#|$)/.test(text)) &&
    !hbaLines.some((text) => /^\s*hostssl\s/.test(text))
  );
}

function line(name: string, value: string): Part {
  return { from: "own", name, text: `${name} = ${value}`, at: AT };
}
