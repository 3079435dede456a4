import { X509Certificate } from "node:crypto";
import { mkdir, open } from "node:fs/promises";
import { dirname, join } from "node:path";
import { Failure } from "../../core/failure.js";
import { OWN_USER, syncDirectory, writeFileDurably } from "../durable_files.js";
import { errorMessage } from "../errors.js";
import { listDirectory, readIfExists } from "../exists.js";
import { type CertificatePair, hostsOf, issue, issueRenewable, type KnownNode, newAuthority } from "./authority.js";
import { expiryCode, validityOf } from "./expiry.js";
import { type Identity, parseIdentity } from "./identity.js";
import { coversHost, issuersOf, parseCertificates } from "./material.js";

/**
 * Writes the files of `quorate tls init`: DIR/ca.crt, DIR/ca.key, and one directory each for the nodes (DIR/nodes/n1),
 * the administrator (DIR/admin) and the pooler agents (DIR/pooler). The operator copies such a directory as a whole. It
 * contains ca.crt, tls.crt and tls.key, the file names that Kubernetes uses.
 */

const KEY_FILE_MODE = 0o600;
const CERT_FILE_MODE = 0o644;
const DIRECTORY_MODE = 0o700;

export interface CertificateDirOptions {
  readonly dir: string;
  readonly cluster: string;
  /** The identities that need certificates. The first host of a configured node is its address. */
  readonly members: readonly { readonly identity: Identity; readonly hosts: readonly string[] }[];
  /** The configured nodes. If they are given, the certificates of nodes and poolers are renewed automatically. */
  readonly nodes?: readonly KnownNode[];
  /** Limits the number of automatic renewals. */
  readonly successorsMax?: number;
  /** Whether to replace existing certificates even if they are not outdated. The CA is never replaced. */
  readonly renew: boolean;
  /** Whether a renewed certificate also has the host names and addresses of its predecessor. Defaults to true. */
  readonly keepsNames?: boolean;
  readonly days: number;
  readonly nowMs: number;
}

export interface IssuedCertificate {
  readonly identity: Identity;
  readonly directory: string;
  /** False if an existing certificate was kept. */
  readonly written: boolean;
  readonly notAfterMs: number;
}

export interface CertificateDirResult {
  readonly authority: {
    readonly cert: string;
    readonly key: string;
    readonly written: boolean;
    readonly notAfterMs: number;
  };
  readonly members: readonly IssuedCertificate[];
}

/**
 * Creates the CA if there is none, and the certificates that are missing or outdated.
 * @throws Failure `INVALID_CERTIFICATE_DIR`, or a file system error.
 */
export async function writeCertificateDir(options: CertificateDirOptions): Promise<CertificateDirResult> {
  const { dir, cluster, nowMs } = options;
  const created = await mkdir(dir, { recursive: true, mode: DIRECTORY_MODE });
  const paths = { cert: join(dir, "ca.crt"), key: join(dir, "ca.key") };
  const existing = await readPair(paths);
  const authority = existing ?? (await newAuthority(cluster, nowMs));
  if (existing === null) await writePair(paths, authority);
  const members: IssuedCertificate[] = [];
  const nodes = options.nodes && (await knownNodes(options, options.nodes));
  for (const member of options.members) members.push(await writeMember(options, authority, member, nodes));
  for (const written of new Set([...members.map(({ directory }) => dirname(directory)), dir]))
    await syncDirectory(written);
  if (created !== undefined) await syncDirectory(dirname(created));
  return { authority: { ...paths, written: existing === null, notAfterMs: expiryMs(authority) }, members };
}

export function identityDir(dir: string, identity: Identity): string {
  return identity.kind === "node" ? join(dir, "nodes", identity.node) : join(dir, identity.kind);
}

/** The identities that have a certificate in the directory. */
export async function identitiesIn(dir: string): Promise<Identity[]> {
  const nodes = await listDirectory(join(dir, "nodes"));
  const all = [...nodes.map((id) => `node/${id}`), "admin", "pooler"].flatMap((name) => parseIdentity(name) ?? []);
  const found: Identity[] = [];
  for (const identity of all)
    if ((await readPem(join(identityDir(dir, identity), "tls.crt"))) !== null) found.push(identity);
  return found;
}

/** A node that the configuration does not list may have joined with a file of its own, but may also have been removed. */
async function knownNodes({ dir, members }: CertificateDirOptions, configured: readonly KnownNode[]) {
  const nodes = new Map(configured.map((node) => [node.id, node]));
  for (const identity of [...members.map((member) => member.identity), ...(await identitiesIn(dir))])
    if (identity.kind === "node" && !nodes.has(identity.node))
      nodes.set(identity.node, { id: identity.node, witness: false, observer: true });
  return [...nodes.values()];
}

/**
 * Whether the certificate is one of this CA that a new host could not use: it is about to expire, or is for another
 * address. The hosts renew their copies, but not those in this directory.
 */
export function isOutdated(cert: string, ca: string, host: string | undefined, nowMs: number): boolean {
  const [leaf] = parseCertificates(cert);
  const [issuer] = (leaf && issuersOf(leaf, [], parseCertificates(ca))) ?? [];
  if (leaf === undefined || issuer === undefined) return false;
  if (host !== undefined && !coversHost(leaf, host)) return true;
  return expiryCode(validityOf(leaf), nowMs) !== null && Date.parse(leaf.validTo) < Date.parse(issuer.validTo);
}

/** The names of an existing certificate, without a former address of its node, which precedes `localhost`. */
function namesToKeep(existing: CertificatePair, host: string | undefined): readonly string[] {
  const names = hostsOf(existing);
  const hasMoved = host !== undefined && !names.includes(host) && (names.length === 1 || names[1] === "localhost");
  return hasMoved ? names.slice(1) : names;
}

async function writeMember(
  { dir, cluster, renew, keepsNames, days, nowMs, successorsMax }: CertificateDirOptions,
  authority: CertificatePair,
  { identity, hosts }: CertificateDirOptions["members"][number],
  nodes: readonly KnownNode[] | undefined,
): Promise<IssuedCertificate> {
  const directory = identityDir(dir, identity);
  const paths = { cert: join(directory, "tls.crt"), key: join(directory, "tls.key") };
  const existing = await readPair(paths);
  if (existing !== null && !renew && !isOutdated(existing.cert, authority.cert, hosts[0], nowMs))
    return { identity, directory, written: false, notAfterMs: expiryMs(existing) };
  const keeps = existing !== null && (keepsNames !== false || hosts.length === 0);
  const names = new Set([...hosts, ...(keeps ? namesToKeep(existing, hosts[0]) : [])]);
  const request = { cluster, identity, hosts: [...names], days, nowMs };
  const pair = await (nodes === undefined || identity.kind === "admin"
    ? issue(authority, request)
    : issueRenewable(authority, request, nodes, successorsMax));
  await mkdir(directory, { recursive: true, mode: DIRECTORY_MODE });
  await replaceFile(join(directory, "ca.crt"), authority.cert, CERT_FILE_MODE);
  if (existing === null) await writePair(paths, pair);
  else {
    await replaceFile(paths.key, pair.key, KEY_FILE_MODE);
    await replaceFile(paths.cert, pair.cert, CERT_FILE_MODE);
  }
  await syncDirectory(directory);
  return { identity, directory, written: true, notAfterMs: expiryMs(pair) };
}

/**
 * Reads both files, or returns null if neither exists. Rejects a single file: the other may have been moved
 * deliberately.
 */
async function readPair({ cert, key }: CertificatePair): Promise<CertificatePair | null> {
  const [certText, keyText] = [await readPem(cert), await readPem(key)];
  if (certText === null && keyText === null) return null;
  if (keyText === null)
    throw new Failure("INVALID_CERTIFICATE_DIR", `private key ${key} is missing for certificate ${cert}`, {
      hint: "restore the key, or use another directory",
    });
  if (certText === null)
    throw new Failure("INVALID_CERTIFICATE_DIR", `certificate ${cert} is missing for private key ${key}`, {
      hint: "restore the certificate, or move the key aside",
    });
  return { cert: certText, key: keyText };
}

async function readPem(path: string): Promise<string | null> {
  return readIfExists(path).catch((error: unknown) => {
    throw new Failure("INVALID_CERTIFICATE_DIR", `could not read file ${path}: ${errorMessage(error)}`);
  });
}

function expiryMs({ cert }: CertificatePair): number {
  return Date.parse(new X509Certificate(cert).validTo);
}

/** Writes the key first, so that a certificate never exists without its key. */
async function writePair(paths: CertificatePair, pair: CertificatePair): Promise<void> {
  await writeNew(paths.key, pair.key, KEY_FILE_MODE);
  await writeNew(paths.cert, pair.cert, CERT_FILE_MODE);
}

const withNewline = (text: string) => (text.endsWith("\n") ? text : `${text}\n`);

function replaceFile(path: string, text: string, mode: number): Promise<void> {
  return writeFileDurably({ path, content: withNewline(text), user: OWN_USER, mode, ignoresUmask: true, sync: "file" });
}

/** Needs no hard link, which the file system of a removable disk may lack. */
async function writeNew(path: string, text: string, mode: number): Promise<void> {
  await using handle = await open(path, "wx", mode);
  await handle.chmod(mode);
  await handle.writeFile(withNewline(text));
  await handle.sync();
}
