/** The options that describe how a client reaches and verifies a server. */
import { type Command, InvalidArgumentError, Option } from "commander";
import type { Address } from "../../admin_client/connection/driver_settings.js";
import { SSL_MODES } from "../../admin_client/connection/server_verification.js";
import { readHost } from "../../config/hosts.js";

const PORT_MAX = 65_535;

export function parseAddress(text: string): Address {
  const [, name, digits] = /^(\[.*\]|[^:]*):(\d+)$/.exec(text) ?? [];
  const [parsed, port] = [readHost(name), Number(digits)];
  if ("host" in parsed && port >= 1 && port <= PORT_MAX) return { host: parsed.host, port };
  throw new InvalidArgumentError("Expected one host and port, such as 10.0.0.9:6432 or [fd00::9]:6432.");
}

/** Also accepts `*` for all addresses. */
export function parseListenAddress(text: string): Address {
  return text.startsWith("*:") ? { ...parseAddress(`any${text.slice(1)}`), host: "*" } : parseAddress(text);
}

function parsePath(text: string): string {
  if (text !== "" && !/\p{Cc}/u.test(text)) return text;
  throw new InvalidArgumentError("Expected a path without control characters.");
}

export const caFileOption = (holder: string) =>
  new Option(
    "--ca-file <file>",
    `path of the CA's certificate on ${holder} host (default: the cluster's ca.crt on this host)`,
  ).argParser(parsePath);

export function addVerificationOptions(command: Command, holder: string): Command {
  const help = "how to verify the server; prefer omits all TLS settings (default with tls: verify-full)";
  return command.addOption(new Option("--sslmode <mode>", help).choices(SSL_MODES)).addOption(caFileOption(holder));
}
