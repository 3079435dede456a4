// Must be imported before @peculiar/x509, which needs it at load time.
import { Failure } from "../../core/failure.js";
import "reflect-metadata";
import { webcrypto } from "node:crypto";
import { isIP } from "node:net";
import * as x509 from "@peculiar/x509";
import type { Identity } from "./identity.js";
import { uriOf } from "./identity.js";
import { type Successor, sealRenewals } from "./renewals.js";

/** A certificate and its private key in PEM format. */
export interface CertificatePair {
  readonly cert: string;
  readonly key: string;
}

export interface CertificateRequest {
  readonly cluster: string;
  readonly identity: Identity;
  /** The holder's host names and addresses, for other software such as libpq. Quorate does not verify them. */
  readonly hosts: readonly string[];
  readonly days: number;
  readonly nowMs: number;
  /** Defaults to an hour. */
  readonly backdatedMs?: number;
}

const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" } as const;
const DAY_MS = 86_400_000;
/** Twenty years, including leap days. Replacing the CA involves every client. */
const AUTHORITY_DAYS = 7305;
/** Certificates are backdated so that a host with a slow clock accepts them immediately. */
const BACKDATED_MS = 3_600_000;
const SERIAL_BYTES = 16;
/** Enough for ten years with certificates of 30 days, in a key file of about 500 kB. */
const SUCCESSORS_MAX = 250;

x509.cryptoProvider.set(webcrypto);

/** Creates a CA for one cluster. Anyone who has its key can impersonate any node. */
export async function newAuthority(cluster: string, nowMs: number): Promise<CertificatePair> {
  const keys = await newKeys();
  const cert = await x509.X509CertificateGenerator.createSelfSigned({
    serialNumber: newSerial(),
    name: [{ CN: [`Quorate CA of ${cluster}`] }],
    notBefore: new Date(nowMs - BACKDATED_MS),
    notAfter: new Date(nowMs + AUTHORITY_DAYS * DAY_MS),
    keys,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { cert: `${cert.toString("pem")}\n`, key: await exportPrivateKey(keys.privateKey) };
}

/**
 * Issues a certificate that expires no later than the CA. A certificate for nodes, or for a pooler with host names,
 * is valid for client and server authentication, any other only for client authentication.
 * @throws Error if the CA key was not created by `newAuthority`.
 */
export async function issue(
  authority: CertificatePair,
  { cluster, identity, hosts, days, nowMs, backdatedMs = BACKDATED_MS }: CertificateRequest,
): Promise<CertificatePair> {
  const issuer = new x509.X509Certificate(authority.cert);
  const signingKey = await importPrivateKey(authority.key);
  const keys = await newKeys();
  const usages = [x509.ExtendedKeyUsage.clientAuth];
  const isServer = identity.kind === "pooler" ? hosts.length > 0 : identity.kind !== "admin";
  if (isServer) usages.push(x509.ExtendedKeyUsage.serverAuth);
  const names: x509.JsonGeneralNames = [
    { type: "url", value: uriOf(cluster, identity) },
    ...hosts.map((value) => ({ type: isIP(value) === 0 ? ("dns" as const) : ("ip" as const), value })),
  ];
  const cert = await x509.X509CertificateGenerator.create({
    serialNumber: newSerial(),
    subject: [{ CN: [identity.kind === "node" ? identity.node : identity.kind] }, { O: [cluster] }],
    issuer: issuer.subjectName,
    notBefore: new Date(nowMs - backdatedMs),
    notAfter: new Date(Math.min(nowMs + days * DAY_MS, issuer.notAfter.getTime())),
    publicKey: keys.publicKey,
    signingKey,
    signingAlgorithm: ALGORITHM,
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(usages),
      new x509.SubjectAlternativeNameExtension(names),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer),
    ],
  });
  return { cert: `${cert.toString("pem")}\n`, key: await exportPrivateKey(keys.privateKey) };
}

export interface KnownNode {
  readonly id: string;
  readonly witness: boolean;
  readonly observer: boolean;
}

/**
 * Like `issue`, but appends the encrypted successors of the certificate to its key. One is due after each half of the
 * lifetime, until the CA expires.
 * @param nodes all nodes that the holder may meet.
 */
export async function issueRenewable(
  authority: CertificatePair,
  request: CertificateRequest,
  nodes: readonly KnownNode[],
  successorsMax = SUCCESSORS_MAX,
): Promise<CertificatePair> {
  const { cluster, identity, days, nowMs } = request;
  const first = await issue(authority, request);
  const stepMs = Math.round((days * DAY_MS) / 2);
  const caExpiryMs = new x509.X509Certificate(authority.cert).notAfter.getTime();
  const count = Math.min(successorsMax, Math.ceil((caExpiryMs - nowMs) / stepMs) - 2);
  // A successor is used as soon as it is due, and nobody is there to notice a host with a slow clock.
  const backdatedMs = Math.min(DAY_MS, stepMs / 4);
  const successors = await Promise.all(
    Array.from({ length: Math.max(0, count) }, async (_, i): Promise<Successor> => {
      const dueMs = nowMs + (i + 1) * stepMs;
      return { dueMs, ...(await issue(authority, { ...request, nowMs: dueMs, backdatedMs })) };
    }),
  );
  const holder = uriOf(cluster, identity);
  const uriOfNode = ({ id }: KnownNode) => uriOf(cluster, { kind: "node", node: id });
  const others = nodes.filter((node) => uriOfNode(node) !== holder);
  const isDataNode = identity.kind === "node" && !nodes.some(({ id, witness }) => id === identity.node && witness);
  const isAlone = others.every(({ witness, observer }) => witness || observer);
  const holders = [...others.map(uriOfNode), uriOf(cluster, { kind: "pooler" }), ...(isAlone ? [holder] : [])];
  const renewals = sealRenewals({
    caKey: authority.key,
    holder,
    serial: new x509.X509Certificate(first.cert).serialNumber,
    successors,
    nodes: others.map(uriOfNode),
    releasesTo: isDataNode ? holders : null,
  });
  return { cert: first.cert, key: `${first.key}${renewals}` };
}

/** Whether `issue` can sign with this CA key. */
export function canIssue(key: string): Promise<boolean> {
  return importPrivateKey(key).then(
    () => true,
    () => false,
  );
}

function newKeys(): Promise<webcrypto.CryptoKeyPair> {
  return webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
}

/** Serial numbers must be positive, so the top bit is cleared. */
function newSerial(): string {
  const bytes = webcrypto.getRandomValues(Buffer.alloc(SERIAL_BYTES));
  bytes[0] = ((bytes[0] ?? 0) & 0x3f) | 0x40;
  return bytes.toString("hex");
}

async function exportPrivateKey(key: webcrypto.CryptoKey): Promise<string> {
  return `${x509.PemConverter.encode(await webcrypto.subtle.exportKey("pkcs8", key), "PRIVATE KEY")}\n`;
}

async function importPrivateKey(pem: string): Promise<webcrypto.CryptoKey> {
  try {
    const [der] = x509.PemConverter.decode(pem);
    if (der === undefined) throw new Error("no PEM block found");
    return await webcrypto.subtle.importKey("pkcs8", der, ALGORITHM, false, ["sign"]);
  } catch (cause) {
    throw new Failure(
      "INVALID_CA_KEY",
      "could not import the CA key: it was not created by `quorate tls init` (ECDSA P-256, PKCS #8, PEM)",
      { hint: "use another --dir", cause },
    );
  }
}

/** The host names and IP addresses for which a certificate is valid. */
export function hostsOf({ cert }: CertificatePair): string[] {
  const names = new x509.X509Certificate(cert).getExtension(x509.SubjectAlternativeNameExtension)?.names.items ?? [];
  return names.filter(({ type }) => type === "dns" || type === "ip").map(({ value }) => value);
}
