/** The TLS options for a user's connection string: https://www.postgresql.org/docs/current/libpq-ssl.html */

import { existsSync, readdirSync } from "node:fs";
import { isIP } from "node:net";
import { join } from "node:path";
import { type ConnectionOptions, checkServerIdentity, type PeerCertificate, type SecureVersion } from "node:tls";
import { Failure } from "../../core/failure.js";
import { WHOLE_LINE } from "../../platform/user_text.js";
import { type Conninfo, INVALID_CONNINFO } from "./conninfo.js";
import { homeOf, readParameterFile, requiresTls } from "./user_parameters.js";

/** @param server the parameters of one server. @throws Failure `invalid_conninfo` if a file cannot be read. */
export function userTlsOptions(server: Conninfo, env: NodeJS.ProcessEnv): ConnectionOptions {
  const { ssl_min_protocol_version: min, ssl_max_protocol_version: max } = server;
  const host = server.host ?? server.hostaddr ?? "localhost";
  const directory = join(homeOf(env), ".postgresql");
  return {
    host,
    ...(isIP(host) === 0 && server.sslsni !== "0" ? { servername: host } : {}),
    ...(server.sslnegotiation === "direct" ? { ALPNProtocols: ["postgresql"] } : {}),
    ...(min ? { minVersion: min as SecureVersion } : {}),
    ...(max ? { maxVersion: max as SecureVersion } : {}),
    ...clientCertificate(server, directory),
    ...verification(server, directory),
  };
}

const existing = (path: string) => (existsSync(path) ? path : undefined);

/** As in libpq, a certificate file that does not exist means that there is no certificate. */
function clientCertificate({ sslcert, sslkey, sslpassword, sslcertmode }: Conninfo, directory: string) {
  const path = existing(sslcert || join(directory, "postgresql.crt"));
  if (path === undefined || sslcertmode === "disable") return {};
  return {
    cert: readPem("sslcert", path),
    key: readPem("sslkey", sslkey || join(directory, "postgresql.key")),
    passphrase: sslpassword ?? "",
  };
}

/** The empty list saves loading the default authorities. */
const UNVERIFIED: ConnectionOptions = { rejectUnauthorized: false, ca: [] };

function verification(server: Conninfo, directory: string): ConnectionOptions {
  // A failed verification would only lead to an unencrypted connection.
  if (!requiresTls(server)) return UNVERIFIED;
  const root = server.sslrootcert || existing(join(directory, "root.crt"));
  if (root === undefined && server.sslmode === "require") return UNVERIFIED;
  const verified = {
    rejectUnauthorized: true,
    checkServerIdentity: checkHost,
    crl: revocationLists(server, directory),
  };
  // Anyone can get a certificate from a public authority, so the host name is checked even with `verify-ca`.
  if (root === undefined || root === "system") return verified;
  const ca = readRootCertificates(root);
  return { ...verified, ca, ...(server.sslmode === "verify-full" ? {} : { checkServerIdentity: () => undefined }) };
}

/** Unlike Node.js, libpq compares an IP address with the common name if no alternative name is an IP address. */
function checkHost(host: string, certificate: PeerCertificate): Error | undefined {
  const { subject, subjectaltname = "" } = certificate;
  if (isIP(host) !== 0 && subject?.CN === host && !subjectaltname.includes("IP Address:")) return undefined;
  return checkServerIdentity(host, certificate);
}

/** @throws Failure `invalid_conninfo` also for an empty file, instead of which Node.js would trust the default authorities. */
export function readRootCertificates(path: string): string {
  const pem = readPem("sslrootcert", path);
  if (!pem.includes("CERTIFICATE-----"))
    throw new Failure(INVALID_CONNINFO, `sslrootcert ${path} has no certificate in PEM format`);
  return pem;
}

function revocationLists({ sslcrl, sslcrldir }: Conninfo, directory: string): string[] {
  // The names that `openssl rehash` gives to revocation lists.
  const names = sslcrldir && existing(sslcrldir) ? readdirSync(sslcrldir).filter((name) => /\.r\d+$/.test(name)) : [];
  if (sslcrldir && names.length === 0)
    throw new Failure(INVALID_CONNINFO, `sslcrldir ${sslcrldir} has no revocation list`, {
      hint: "run openssl rehash on the directory",
    });
  const file = sslcrl || (sslcrldir ? undefined : existing(join(directory, "root.crl")));
  return [...(file === undefined ? [] : [file]), ...names.map((name) => join(sslcrldir ?? "", name))].flatMap(
    (path) => {
      // Node.js reads only the first list of each string.
      const lists = readPem("sslcrl", path).match(/-----BEGIN X509 CRL-----[^-]*-----END X509 CRL-----/g);
      if (lists === null) throw new Failure(INVALID_CONNINFO, `sslcrl ${path} has no revocation list in PEM format`);
      return lists;
    },
  );
}

function readPem(what: string, path: string): string {
  return readParameterFile(what, path, WHOLE_LINE);
}
