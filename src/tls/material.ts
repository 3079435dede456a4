import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { createSecureContext } from "node:tls";
import { explain } from "../platform/errors.js";
import { DISK, type TlsFile, type TlsFiles } from "./files.js";
import { type Identity, identityOf, notNode, notOfCluster } from "./identity.js";

/** The three files, as absolute paths. */
export interface TlsPaths {
  /** Certificates of authorities, PEM: two while the operator replaces one by another. */
  readonly ca: string;
  /** The own certificate, PEM, followed by intermediate ones. */
  readonly cert: string;
  readonly key: string;
}

/** The certificates that one end of a connection shows and trusts. The key is not enumerable: no log or JSON contains it. */
export interface TlsMaterial {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly identity: Identity;
  /** End of validity of the own certificate, in ms since 1970. */
  readonly notAfterMs: number;
}

export type TlsProblemCode =
  | "file_missing"
  | "file_unreadable"
  | "key_permissions"
  | "key_invalid"
  | "key_mismatch"
  | "no_authority"
  | "no_certificate"
  | "unknown_issuer"
  | "rejected_by_openssl"
  | "wrong_identity"
  | "wrong_key_usage"
  | "expired"
  | "not_yet_valid";

export interface TlsProblem {
  readonly code: TlsProblemCode;
  readonly file: keyof TlsPaths;
  /** The problem, a semicolon, and what to do. */
  readonly message: string;
}

type Fault = Omit<TlsProblem, "file">;

export type MaterialRead =
  | { readonly kind: "read"; readonly material: TlsMaterial }
  | { readonly kind: "refused"; readonly problems: readonly TlsProblem[] };

export interface Expected {
  readonly cluster: string;
  /** The node whose certificate it must be; null for a command line, which may use any of this cluster. */
  readonly node: string | null;
  readonly nowMs: number;
}

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
const CHAIN_MAX = 5;
const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

/** Reads the three files, and refuses certificates that the other end of a connection would refuse. */
export async function readMaterial(paths: TlsPaths, expected: Expected, files: TlsFiles = DISK): Promise<MaterialRead> {
  const problems: TlsProblem[] = [];
  const read = async (file: keyof TlsPaths) => {
    const found = await files.read(paths[file]).catch((error: unknown) => unreadable(paths[file], error));
    if (!("code" in found)) return found;
    problems.push({ file, ...found });
    return null;
  };
  const [ca, cert, key] = [await read("ca"), await read("cert"), await read("key")];
  const loose = key === null ? undefined : looseMode(paths.key, key);
  if (loose !== undefined) problems.push({ file: "key", code: "key_permissions", message: loose });
  if (ca === null || cert === null || key === null) return { kind: "refused", problems };
  return judge({ paths, ca: ca.text, cert: cert.text, key: key.text, expected, problems });
}

interface Texts {
  readonly paths: TlsPaths;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly expected: Expected;
  readonly problems: readonly TlsProblem[];
}

function judge({ paths, ca, cert, key, expected, problems: found }: Texts): MaterialRead {
  const authorities = certificates(ca);
  const chain = certificates(cert);
  const own = chain[0];
  const problems = [...found];
  if (authorities.length === 0 || authorities.some((a) => !a.ca))
    problems.push({
      file: "ca",
      code: "no_authority",
      message: `${paths.ca} holds no certificate of an authority; name the file with it (PEM)`,
    });
  if (own === undefined) {
    problems.push({
      file: "cert",
      code: "no_certificate",
      message: `${paths.cert} holds no certificate; name the file with it (PEM)`,
    });
    return { kind: "refused", problems };
  }
  const wrong = wrongKey(own, key);
  if (wrong !== undefined) problems.push({ file: "key", code: wrong.code, message: `${paths.key} ${wrong.message}` });
  if (authorities.length > 0 && !isIssued(own, chain.slice(1), authorities))
    problems.push({
      file: "cert",
      code: "unknown_issuer",
      message: `${paths.cert} is not signed by an authority in ${paths.ca}; take both from the same one`,
    });
  for (const { code, message } of unfit(own, expected))
    problems.push({ file: "cert", code, message: `${paths.cert} ${message}` });
  const unusable = problems.length === 0 ? refusedByLibrary({ ca, cert, key }) : undefined;
  if (unusable !== undefined)
    problems.push({ file: "cert", code: "rejected_by_openssl", message: `${paths.cert} ${unusable}` });
  const identity = identityOf(own.subjectAltName, expected.cluster);
  if (problems.length > 0 || identity === null) return { kind: "refused", problems };
  return { kind: "read", material: hidden({ ca, cert, identity, notAfterMs: Date.parse(own.validTo) }, key) };
}

/** OpenSSL has rules of its own, such as a minimum length of keys. Apply them now, not at the first connection. */
function refusedByLibrary(pem: {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
}): string | undefined {
  try {
    createSecureContext(pem);
    return undefined;
  } catch (error) {
    return `is refused by OpenSSL (${explain(error)}); issue one with a stronger key`;
  }
}

/** Why the other end would refuse this certificate although its signature is valid. */
function unfit(own: X509Certificate, { cluster, node, nowMs }: Expected): readonly Fault[] {
  const wrong: Fault[] = [];
  const add = (code: TlsProblemCode, message: string) => wrong.push({ code, message });
  const stranger =
    node === null ? notOfCluster(own.subjectAltName, cluster) : notNode(own.subjectAltName, cluster, node);
  if (stranger !== undefined) add("wrong_identity", `${stranger}; issue one for ${node ?? "you"}`);
  if (Date.parse(own.validTo) <= nowMs) add("expired", `${expirySoon(Date.parse(own.validTo), nowMs)}; renew it`);
  if (Date.parse(own.validFrom) > nowMs)
    add("not_yet_valid", `is not valid before ${new Date(own.validFrom).toISOString()}; check the clock of this host`);
  const needed = node === null ? [CLIENT_AUTH] : [CLIENT_AUTH, SERVER_AUTH];
  const uses = own.keyUsage as readonly string[] | undefined;
  if (uses !== undefined && needed.some((use) => !uses.includes(use)))
    add(
      "wrong_key_usage",
      `may not be used on both ends; issue it with the extended key usages clientAuth and serverAuth`,
    );
  return wrong;
}

/** All certificates of a PEM text; none if any of them cannot be read. */
function certificates(pem: string): readonly X509Certificate[] {
  try {
    return (pem.match(CERTIFICATE) ?? []).map((text) => new X509Certificate(text));
  } catch {
    return [];
  }
}

function isIssued(
  own: X509Certificate,
  between: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): boolean {
  const by = (subject: X509Certificate) => (issuer: X509Certificate) =>
    issuer.ca && subject.checkIssued(issuer) && subject.verify(issuer.publicKey);
  let subject = own;
  for (let depth = 0; depth < CHAIN_MAX; depth += 1) {
    if (authorities.some(by(subject))) return true;
    const next = between.find(by(subject));
    if (next === undefined) return false;
    subject = next;
  }
  return false;
}

function wrongKey(own: X509Certificate, pem: string): Fault | undefined {
  let key: KeyObject;
  try {
    key = createPrivateKey(pem);
  } catch {
    return {
      code: "key_invalid",
      message: "holds no private key that can be read (PEM, without a passphrase); name the file with it",
    };
  }
  if (own.checkPrivateKey(key)) return undefined;
  return { code: "key_mismatch", message: "does not belong to the certificate; take both from the same folder" };
}

function unreadable(path: string, error: unknown): Fault {
  const { code, message } = error as NodeJS.ErrnoException;
  const wrong =
    code === "ENOENT"
      ? "does not exist; `quorate tls init` makes certificates, copy the node's folder to its host"
      : `cannot be read (${message}); run as the owner of the file, or name another`;
  return { code: code === "ENOENT" ? "file_missing" : "file_unreadable", message: `${path} ${wrong}` };
}

/** The same rule as Postgres has for its key: mode 0600, or 0640 if root owns the file. */
function looseMode(path: string, { uid, mode }: TlsFile): string | undefined {
  const allowed = uid === 0 ? 0o640 : 0o600;
  return (mode & 0o077 & ~allowed) === 0
    ? undefined
    : `${path} can be read by others (mode ${mode.toString(8)}); run \`chmod 600 ${path}\``;
}

function hidden(shown: Omit<TlsMaterial, "key">, key: string): TlsMaterial {
  return Object.freeze(Object.defineProperty({ ...shown }, "key", { value: key, enumerable: false })) as TlsMaterial;
}

const DAY_MS = 86_400_000;
/** Time enough to renew in working hours. */
const EXPIRY_WARNING_MS = 30 * DAY_MS;

/** The rest of a sentence that begins with the certificate: "expires in 12 days (2027-01-31)". Null if it is valid longer. */
export function expirySoon(notAfterMs: number, nowMs: number): string | null {
  const leftMs = notAfterMs - nowMs;
  if (leftMs >= EXPIRY_WARNING_MS) return null;
  const day = new Date(notAfterMs).toISOString().slice(0, 10);
  if (leftMs <= 0) return `expired on ${day}`;
  const days = Math.floor(leftMs / DAY_MS);
  return `expires ${days === 0 ? "within a day" : `in ${days} ${days === 1 ? "day" : "days"}`} (${day})`;
}
