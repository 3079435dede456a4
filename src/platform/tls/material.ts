import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { createSecureContext } from "node:tls";
import { CHECK_TLS_SECRET, inKubernetes } from "../deployment.js";
import { errorMessage } from "../errors.js";
import { InvalidEncoding } from "../user_text.js";
import { DISK_TLS_FILES, type TlsFile, type TlsFiles } from "./files.js";
import { tryHandshake } from "./handshake.js";
import { describeClusterMismatch, describeNodeMismatch, type Identity, identityOf } from "./identity.js";
import type { ReleaseKeys } from "./release_keys.js";
import { latestDueMs, openSuccessor, parseRenewals, type Renewals, type Successor } from "./renewals.js";

/** Absolute paths of the TLS files. */
export interface TlsPaths {
  /** CA certificates in PEM format. There are two during a CA rotation. */
  readonly ca: string;
  /** The leaf certificate in PEM format, followed by any intermediate certificates. */
  readonly cert: string;
  readonly key: string;
}

/**
 * The certificates that one endpoint presents and trusts, in canonical PEM format, so that OpenSSL gets exactly what was
 * validated. The key and the renewals are not enumerable, so they never appear in logs or JSON.
 */
export interface TlsMaterial {
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly identity: Identity;
  /** Expiry of the leaf certificate, as Unix time in ms. */
  readonly notAfterMs: number;
  /** Absent unless the certificate is renewed automatically. */
  readonly renewals?: Renewals | undefined;
  /** When this certificate became due. Absent if it is the one in the files. */
  readonly renewedMs?: number | undefined;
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
  /** The problem, a semicolon, and a hint. */
  readonly message: string;
}

type ProblemDetail = Omit<TlsProblem, "file">;

export type MaterialRead =
  | { readonly kind: "read"; readonly material: TlsMaterial }
  | { readonly kind: "refused"; readonly problems: readonly TlsProblem[] };

export interface ExpectedIdentity {
  readonly cluster: string;
  /** The node that the certificate must identify. Null for the CLI, which may use any certificate of this cluster. */
  readonly node: string | null;
  readonly nowMs: number;
  /** Without these, only the certificate in the files is considered, and none of its successors. */
  readonly releaseKeys?: ReleaseKeys;
}

const CERTIFICATE = /-----BEGIN (?:TRUSTED )?CERTIFICATE-----[^-]+-----END (?:TRUSTED )?CERTIFICATE-----/g;
const CERTIFICATE_START = /-----BEGIN (?:TRUSTED )?CERTIFICATE-/g;
const CHAIN_MAX = 5;
export const SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
const CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

/** Reads the TLS files and rejects certificates that a peer would reject. */
export async function readMaterial(
  paths: TlsPaths,
  expected: ExpectedIdentity,
  files: TlsFiles = DISK_TLS_FILES,
): Promise<MaterialRead> {
  const problems: TlsProblem[] = [];
  const read = async (file: keyof TlsPaths) => {
    const result = await files.read(paths[file]).catch((error: unknown) => readFailure(paths[file], error));
    if (!("code" in result)) return result;
    problems.push({ file, ...result });
    return null;
  };
  const [ca, cert, key] = [await read("ca"), await read("cert"), await read("key")];
  const permissionProblem = key === null ? undefined : checkKeyPermissions(paths.key, key);
  if (permissionProblem !== undefined)
    problems.push({ file: "key", code: "key_permissions", message: permissionProblem });
  if (ca === null || cert === null || key === null) return { kind: "refused", problems };
  return validateNewest({ paths, ca: ca.text, cert: cert.text, key: key.text, expected, problems });
}

/** Prefers the newest released successor. The certificate in the files may then have expired, but no more than that. */
async function validateNewest(input: ValidationInput): Promise<MaterialRead> {
  const serial = parseCertificates(input.cert)[0]?.serialNumber;
  const renewals = serial === undefined ? null : parseRenewals(input.key, serial);
  if (renewals === "damaged") {
    const message = `${input.paths.key} is truncated or damaged after the private key; copy the file again`;
    return { kind: "refused", problems: [...input.problems, { file: "key", code: "key_invalid", message }] };
  }
  const installed = await validateMaterial(input, { renewals: renewals ?? undefined });
  const { releaseKeys, nowMs } = input.expected;
  if (renewals === null || releaseKeys === undefined) return installed;
  if (installed.kind === "refused" && installed.problems.some(({ code }) => code !== "expired")) return installed;
  const released = await findReleased(renewals, releaseKeys, nowMs);
  if (released === null) return installed;
  const { cert, key, dueMs, releaseKey } = released;
  const renewed = await validateMaterial({ ...input, cert, key }, { renewals, renewedMs: dueMs });
  if (renewed.kind === "read") releaseKeys.use(releaseKey);
  return renewed.kind === "refused" && installed.kind === "read" ? installed : renewed;
}

async function findReleased(renewals: Renewals, keys: ReleaseKeys, nowMs: number) {
  const wantedMs = latestDueMs(renewals, nowMs);
  if (wantedMs === 0) return null;
  let newest: (Successor & { readonly releaseKey: string }) | null = null;
  for await (const releaseKey of keys.candidates()) {
    const successor = openSuccessor(renewals, releaseKey);
    if (successor === null || (newest !== null && successor.dueMs <= newest.dueMs)) continue;
    newest = { ...successor, releaseKey };
    if (successor.dueMs >= wantedMs) break;
  }
  return newest;
}

interface ValidationInput {
  readonly paths: TlsPaths;
  readonly ca: string;
  readonly cert: string;
  readonly key: string;
  readonly expected: ExpectedIdentity;
  readonly problems: readonly TlsProblem[];
}

async function validateMaterial(
  { paths, ca, cert, key, expected, problems: earlierProblems }: ValidationInput,
  { renewals, renewedMs }: Pick<TlsMaterial, "renewals" | "renewedMs">,
): Promise<MaterialRead> {
  const authorities = parseCertificates(ca);
  const chain = parseCertificates(cert);
  const leaf = chain[0];
  const problems = [...earlierProblems];
  if (authorities.length === 0 || authorities.some((a) => !a.ca))
    problems.push({
      file: "ca",
      code: "no_authority",
      message: `${paths.ca} is not a valid CA certificate file; specify a PEM file that contains only CA certificates`,
    });
  if (leaf === undefined) {
    problems.push({
      file: "cert",
      code: "no_certificate",
      message: `${paths.cert} contains no valid certificate; specify a certificate file in PEM format`,
    });
    return { kind: "refused", problems };
  }
  const keyProblem = checkPrivateKey(leaf, key);
  if (keyProblem !== undefined)
    problems.push({ file: "key", code: keyProblem.code, message: `${paths.key} ${keyProblem.message}` });
  if (authorities.length > 0 && issuersOf(leaf, chain.slice(1), authorities) === null)
    problems.push({
      file: "cert",
      code: "unknown_issuer",
      message: `${paths.cert} is not signed by a CA in ${paths.ca}; use a certificate and a CA file that belong together`,
    });
  for (const { code, message } of checkCertificate(leaf, expected))
    problems.push({ file: "cert", code, message: `${paths.cert} ${message}` });
  const identity = identityOf(leaf.subjectAltName, expected.cluster);
  if (problems.length > 0 || identity === null) return { kind: "refused", problems };
  const privateKey = createPrivateKey(key).export({ type: "pkcs8", format: "pem" }).toString();
  const pem = { ca: authorities.join(""), cert: chain.join("") };
  const unusable = await checkHandshake({ ...pem, key: privateKey }, expected.node !== null);
  if (unusable !== undefined)
    return {
      kind: "refused",
      problems: [{ file: "cert", code: "rejected_by_openssl", message: `${paths.cert} ${unusable}` }],
    };
  const visible = { ...pem, identity, notAfterMs: Date.parse(leaf.validTo), ...(renewedMs && { renewedMs }) };
  const hidden = { key: { value: privateKey }, renewals: { value: renewals } };
  return { kind: "read", material: Object.freeze(Object.defineProperties(visible, hidden)) as TlsMaterial };
}

/** The latest certificates that completed a handshake, which a poll of unchanged files need not repeat. */
const handshaken: string[] = [];
/** An installed certificate and its successor, for two clusters. */
const HANDSHAKEN_MAX = 4;

async function checkHandshake(pem: Pick<TlsMaterial, "ca" | "cert" | "key">, isServer: boolean) {
  const tried = `${isServer} ${pem.ca} ${pem.cert}`;
  if (handshaken.includes(tried)) return undefined;
  const unusable = checkWithOpenssl(pem);
  if (unusable !== undefined) return unusable;
  const error = await tryHandshake(pem, isServer);
  if (error !== undefined)
    return `could not complete a TLS handshake (${error}); check that the CA file has the root CA, and that no CA has expired`;
  if (handshaken.push(tried) > HANDSHAKEN_MAX) handshaken.shift();
  return undefined;
}

/** Applies OpenSSL's own checks, such as the minimum key length, now instead of at the first connection. */
export function checkWithOpenssl(pem: {
  readonly ca?: string;
  readonly cert: string;
  readonly key: string;
}): string | undefined {
  try {
    createSecureContext(pem);
    return undefined;
  } catch (error) {
    return `was rejected by OpenSSL (${errorMessage(error)}); issue a certificate with a stronger key`;
  }
}

/** Lists the reasons, other than its signature, for which a peer would reject this certificate. */
function checkCertificate(leaf: X509Certificate, { cluster, node, nowMs }: ExpectedIdentity): readonly ProblemDetail[] {
  const problems: ProblemDetail[] = [];
  const add = (code: TlsProblemCode, message: string) => problems.push({ code, message });
  const mismatch =
    node === null
      ? describeClusterMismatch(leaf.subjectAltName, cluster)
      : describeNodeMismatch(leaf.subjectAltName, cluster, node);
  if (mismatch !== undefined)
    add("wrong_identity", `${mismatch}; issue a certificate for ${node ?? "an administrator"}`);
  problems.push(...checkValidityPeriod(leaf, nowMs, renewalHint()));
  const needed = node === null ? [CLIENT_AUTH] : [CLIENT_AUTH, SERVER_AUTH];
  const usages = leaf.keyUsage as readonly string[] | undefined;
  if (usages !== undefined && needed.some((use) => !usages.includes(use)))
    add(
      "wrong_key_usage",
      "lacks a required extended key usage; issue the certificate with both clientAuth and serverAuth",
    );
  return problems;
}

export function checkValidityPeriod(
  { validFrom, validTo }: X509Certificate,
  nowMs: number,
  hint = "renew the certificate",
): readonly ProblemDetail[] {
  if (Date.parse(validTo) <= nowMs)
    return [{ code: "expired", message: `${describeUpcomingExpiry(Date.parse(validTo), nowMs)}; ${hint}` }];
  const message = `is not valid before ${new Date(validFrom).toISOString()}; check the clock of this host`;
  return Date.parse(validFrom) > nowMs ? [{ code: "not_yet_valid", message }] : [];
}

/** Parses all certificates in a PEM text. Returns none if any of them is invalid or incomplete. */
export function parseCertificates(pem: string): readonly X509Certificate[] {
  try {
    const all = (pem.match(CERTIFICATE) ?? []).map((text) => new X509Certificate(text));
    return all.length === pem.match(CERTIFICATE_START)?.length ? all : [];
  } catch {
    return [];
  }
}

/** Whether a client with `sslmode=verify-full` accepts the certificate for this host name or IP address. */
export function coversHost(leaf: X509Certificate, host: string): boolean {
  const [address = host] = host.split("%");
  return (isIP(address) === 0 ? leaf.checkHost(host) : leaf.checkIP(address)) !== undefined;
}

/** The intermediate certificates and the CA that vouch for `leaf`; null if no trusted CA does. */
export function issuersOf(
  leaf: X509Certificate,
  intermediates: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
): readonly X509Certificate[] | null {
  const isIssuerOf = (subject: X509Certificate) => (issuer: X509Certificate) =>
    issuer.ca && subject.checkIssued(issuer) && subject.verify(issuer.publicKey);
  // A CA that was renewed with the same key may be listed twice.
  const newestFirst = authorities.toSorted((a, b) => Date.parse(b.validTo) - Date.parse(a.validTo));
  const issuers: X509Certificate[] = [];
  while (issuers.length < CHAIN_MAX) {
    const isIssuer = isIssuerOf(issuers.at(-1) ?? leaf);
    const authority = newestFirst.find(isIssuer);
    if (authority !== undefined) return [...issuers, authority];
    const next = intermediates.find(isIssuer);
    if (next === undefined) return null;
    issuers.push(next);
  }
  return null;
}

export function checkPrivateKey(leaf: X509Certificate, pem: string): ProblemDetail | undefined {
  let key: KeyObject;
  try {
    key = createPrivateKey(pem);
  } catch {
    return {
      code: "key_invalid",
      message: "contains no readable private key; specify a key file in PEM format without a passphrase",
    };
  }
  if (leaf.checkPrivateKey(key)) return undefined;
  return {
    code: "key_mismatch",
    message: "does not match the certificate; use the key for which the certificate was issued",
  };
}

function readFailure(path: string, error: unknown): ProblemDetail {
  if (error instanceof InvalidEncoding)
    return { code: "file_unreadable", message: `${path} is encoded in UTF-16; save it as UTF-8` };
  const { code, message } = error as NodeJS.ErrnoException;
  const create = inKubernetes()
    ? CHECK_TLS_SECRET
    : "create certificates with `quorate tls init` and copy the node's directory to its host";
  const detail =
    code === "ENOENT"
      ? `does not exist; ${create}`
      : `could not be read (${message}); run as the owner of the file, or specify another file`;
  return { code: code === "ENOENT" ? "file_missing" : "file_unreadable", message: `${path} ${detail}` };
}

/** Applies PostgreSQL's rule for its key file: mode 0600, or 0640 if root owns it. */
export function checkKeyPermissions(path: string, { uid, mode }: TlsFile): string | undefined {
  const allowed = uid === 0 ? 0o640 : 0o600;
  return (mode & 0o077 & ~allowed) === 0
    ? undefined
    : `${path} has group or world access (mode ${mode.toString(8)}); run \`chmod 600 ${path}\``;
}

const DAY_MS = 86_400_000;
/** Leaves enough time to renew during working hours. */
export const EXPIRY_WARNING_MS = 30 * DAY_MS;

export function renewalHint(): string {
  return inKubernetes()
    ? "check the job that renews its Secret, with kubectl get cronjobs,jobs or in cert-manager"
    : "renew it with `quorate tls init --renew`";
}

/**
 * Returns a phrase that follows "the certificate", such as "expires in 12 days (2027-01-31)". Null if expiry is not
 * near.
 */
export function describeUpcomingExpiry(notAfterMs: number, nowMs: number): string | null {
  const remainingMs = notAfterMs - nowMs;
  if (remainingMs >= EXPIRY_WARNING_MS) return null;
  const day = new Date(notAfterMs).toISOString().slice(0, 10);
  if (remainingMs <= 0) return `expired on ${day}`;
  const days = Math.floor(remainingMs / DAY_MS);
  return `expires ${days === 0 ? "within a day" : `in ${days} ${days === 1 ? "day" : "days"}`} (${day})`;
}
