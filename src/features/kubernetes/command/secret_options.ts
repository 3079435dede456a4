/** Parsers for the options of `quorate kubernetes secrets`. */

import { isIP } from "node:net";
import { InvalidArgumentError } from "commander";
import { parseIdentity } from "../../../platform/tls/identity.js";
import type { CertificateSecret } from "./certificates.js";
import type { ConnectionSecret, PasswordSecret } from "./passwords.js";

/** An RFC 1123 subdomain, which Kubernetes also requires as the name of a Secret. */
const DNS_NAME = /^(?=.{1,253}$)[a-z0-9]([a-z0-9-]*[a-z0-9])?(\.[a-z0-9]([a-z0-9-]*[a-z0-9])?)*$/;
/** A cluster name that is also a valid label value. */
const CLUSTER_LABEL = /^[A-Za-z0-9]([A-Za-z0-9_.-]{0,61}[A-Za-z0-9])?$/;

export function parseClusterLabel(text: string): string {
  if (CLUSTER_LABEL.test(text)) return text;
  throw new InvalidArgumentError(
    "Expected at most 63 letters, digits, _, . and -, with a letter or digit at each end.",
  );
}

export function parseSecretName(text: string): string {
  if (DNS_NAME.test(text)) return text;
  throw new InvalidArgumentError("The name of a Secret consists of lower-case letters, digits, - and periods.");
}

/** Splits `SECRET=VALUE` at the first equals sign. */
function splitSecret(text: string): readonly [name: string, value: string | null] {
  const at = text.indexOf("=");
  return at === -1 ? [parseSecretName(text), null] : [parseSecretName(text.slice(0, at)), text.slice(at + 1)];
}

export function parseCertificateSecret(text: string): CertificateSecret {
  const [name, value] = splitSecret(text);
  const [path = "", ...names] = (value ?? "").split(",");
  const identity = parseIdentity(path);
  if (identity === null)
    throw new InvalidArgumentError("Expected SECRET=IDENTITY, where IDENTITY is nodes, node/NAME, pooler or admin.");
  const hosts = [...new Set(names.map((host) => host.toLowerCase()))];
  const invalid = hosts.find((host) => (isIP(host) === 0 || host.includes("%")) && !isDnsName(host));
  if (invalid !== undefined)
    throw new InvalidArgumentError(`${JSON.stringify(invalid)} is neither a DNS name nor an IP address.`);
  return { name, identity, hosts };
}

function isDnsName(host: string): boolean {
  return DNS_NAME.test(host.replace(/^\*\./, ""));
}

export function parsePasswordSecret(text: string): PasswordSecret {
  const [name, user] = splitSecret(text);
  if (user !== null && !/^\P{Cc}+$/u.test(user)) throw new InvalidArgumentError("Expected SECRET or SECRET=USER.");
  return { name, user };
}

export function parseConnectionSecret(text: string): ConnectionSecret {
  const [name, uri] = splitSecret(text);
  const malformed = new InvalidArgumentError("Expected SECRET=postgresql://USER@HOST[:PORT]/DATABASE[?PARAMETERS].");
  if (uri === null || !/^postgres(ql)?:\/\//.test(uri) || !URL.canParse(uri)) throw malformed;
  const url = new URL(uri);
  if (url.password !== "" || url.searchParams.has("password"))
    throw new InvalidArgumentError("The URI must not contain a password, because one is generated.");
  const decode = (part: string) => {
    try {
      return decodeURIComponent(part);
    } catch {
      throw malformed;
    }
  };
  const fields = {
    username: decode(url.username),
    dbname: decode(url.pathname.slice(1)),
    host: decode(url.hostname).replace(/^\[(.*)\]$/, "$1"),
    port: url.port || "5432",
  };
  if (Object.values(fields).includes("") || url.hash !== "") throw malformed;
  return { name, uri, fields };
}
