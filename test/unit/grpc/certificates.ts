import "reflect-metadata";
import { KeyObject, webcrypto } from "node:crypto";
import * as x509 from "@peculiar/x509";
import { type CertificatePair, issue, newAuthority } from "../../../src/platform/tls/authority.js";
import type { TlsSource } from "../../../src/platform/tls/certificate_reloader.js";
import type { Identity } from "../../../src/platform/tls/identity.js";
import type { TlsMaterial } from "../../../src/platform/tls/material.js";

export const DAY_MS = 86_400_000;

export const node = (id: string): Identity => ({ kind: "node", node: id });
export const ADMIN: Identity = { kind: "admin" };
export const NODES: Identity = { kind: "nodes" };

export function authority(cluster = "shop"): Promise<CertificatePair> {
  return newAuthority(cluster, Date.now());
}

export interface IssueOptions {
  readonly by: CertificatePair;
  readonly identity: Identity;
  readonly cluster?: string;
  /** Valid from `nowMs` for `days`. The default is one year from now. */
  readonly nowMs?: number;
  readonly days?: number;
  /** The CA that the holder trusts. The default is the issuer. */
  readonly trusts?: string;
}

/** Issues a certificate and key, including ones that `readMaterial` would reject. */
export async function material({ by, identity, trusts, ...rest }: IssueOptions): Promise<TlsMaterial> {
  const { cluster = "shop", nowMs = Date.now(), days = 365 } = rest;
  const { cert, key } = await issue(by, { cluster, identity, hosts: ["127.0.0.1"], days, nowMs });
  return { ca: trusts ?? by.cert, cert, key, identity, notAfterMs: nowMs + days * DAY_MS };
}

/** Issues the shared certificate as cert-manager does by default: RSA, PKCS #1, no subject and no extended key usage. */
export async function certManagerMaterial(by: CertificatePair): Promise<TlsMaterial> {
  const { subtle } = webcrypto;
  const rsa = {
    name: "RSASSA-PKCS1-v1_5",
    modulusLength: 2048,
    publicExponent: Uint8Array.of(1, 0, 1),
    hash: "SHA-256",
  };
  const ecdsa = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const keys = await subtle.generateKey(rsa, true, ["sign", "verify"]);
  const names: x509.JsonGeneralNames = [
    { type: "dns", value: "shop-rw.default.svc" },
    { type: "dns", value: "*.shop.default.svc" },
    { type: "url", value: "quorate://shop/nodes" },
  ];
  const cert = await x509.X509CertificateGenerator.create({
    issuer: new x509.X509Certificate(by.cert).subjectName,
    notBefore: new Date(Date.now() - DAY_MS),
    notAfter: new Date(Date.now() + 90 * DAY_MS),
    publicKey: keys.publicKey,
    signingKey: await subtle.importKey("pkcs8", x509.PemConverter.decodeFirst(by.key), ecdsa, false, ["sign"]),
    signingAlgorithm: ecdsa,
    extensions: [
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature | x509.KeyUsageFlags.keyEncipherment, true),
      // RFC 5280 requires the extension to be critical if the subject is empty.
      new x509.SubjectAlternativeNameExtension(names, true),
    ],
  });
  const key = KeyObject.from(keys.privateKey).export({ type: "pkcs1", format: "pem" }).toString();
  return { ca: by.cert, cert: cert.toString("pem"), key, identity: NODES, notAfterMs: cert.notAfter.getTime() };
}

/** Returns a CA certificate with the same name and key that has expired. */
export async function expiredCopyOf({ cert, key }: CertificatePair): Promise<string> {
  const ecdsa = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
  const { subjectName, publicKey, extensions } = new x509.X509Certificate(cert);
  const copy = await x509.X509CertificateGenerator.create({
    subject: subjectName,
    issuer: subjectName,
    notBefore: new Date(Date.now() - 2 * DAY_MS),
    notAfter: new Date(Date.now() - DAY_MS),
    publicKey,
    signingKey: await webcrypto.subtle.importKey("pkcs8", x509.PemConverter.decodeFirst(key), ecdsa, false, ["sign"]),
    signingAlgorithm: ecdsa,
    extensions,
  });
  return copy.toString("pem");
}

/** An in-memory source of replaceable certificates. */
export function source(first: TlsMaterial): TlsSource & { replace(next: TlsMaterial): void } {
  let current = first;
  const listeners: (() => void)[] = [];
  return {
    current: () => current,
    changed: (listener) => listeners.push(listener),
    replace(next) {
      current = next;
      for (const listener of listeners) listener();
    },
  };
}
