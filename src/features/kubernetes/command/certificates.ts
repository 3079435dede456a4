/** The Secret of the CA, and the Secrets with the certificates that it signs. */

import { createPrivateKey, type X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { Failure } from "../../../core/failure.js";
import { type CertificatePair, canIssue, issue, newAuthority } from "../../../platform/tls/authority.js";
import { type Identity, uriOf } from "../../../platform/tls/identity.js";
import { parseCertificates } from "../../../platform/tls/material.js";
import type { StringMap } from "../api.js";
import { isDueForRenewal } from "../decide.js";
import type { SecretResult, SecretStore } from "./store.js";

export interface CertificateSecret {
  readonly name: string;
  readonly identity: Identity;
  /** DNS names in lower case, and IP addresses. */
  readonly hosts: readonly string[];
}

export interface IssueOptions {
  readonly days: number;
  readonly renew: boolean;
  readonly nowMs: number;
}

export interface Authority {
  readonly result: SecretResult;
  /** All of `ca.crt`, which has two certificates during a CA rotation. */
  readonly trusted: string;
  readonly signer: CertificatePair;
}

/**
 * Creates the CA unless it exists, and verifies that it has signed all existing certificates. Pods with certificates
 * from two CAs would reject each other.
 * @throws Failure `ca_missing`, `ca_invalid` or `ca_mismatch`.
 */
export async function ensureAuthority(
  store: SecretStore,
  name: string,
  certificates: readonly CertificateSecret[],
  nowMs: number,
): Promise<Authority> {
  // These are read before the CA, because a concurrent run creates them after it.
  const existing = new Map<string, X509Certificate>();
  for (const secret of certificates) {
    const leaf = leafOf(await store.read(secret.name));
    if (leaf !== undefined) existing.set(secret.name, leaf);
  }
  const { action, values } = await store.ensure(name, "Opaque", async (current): Promise<StringMap> => {
    if (current !== null) return {};
    if (existing.size > 0) throw missingAuthority(name, [...existing.keys()]);
    const { cert, key } = await newAuthority(store.cluster, nowMs);
    return { "ca.crt": cert, "ca.key": key };
  });
  const { "ca.crt": trusted = "", "ca.key": key = "" } = values;
  const authorities = parseCertificates(trusted);
  const signer = await findSigner(name, authorities, key, nowMs);
  const untrusted = [...existing].filter(([, leaf]) => !authorities.some(({ publicKey }) => leaf.verify(publicKey)));
  if (untrusted.length > 0)
    throw new Failure(
      "ca_mismatch",
      `could not issue certificates: the CA in Secret "${name}" did not sign the certificates in these Secrets: ` +
        `${untrusted.map(([secret]) => secret).join(", ")}`,
      { hint: "restore the CA that signed them, or delete them so that they are issued again" },
    );
  const result = { name, action, notAfterMs: Date.parse(signer.validTo) };
  return { result, trusted, signer: { cert: signer.toString(), key } };
}

function missingAuthority(name: string, certificates: readonly string[]): Failure {
  return new Failure(
    "ca_missing",
    `could not issue certificates: the CA's Secret "${name}" does not exist, but these Secrets have certificates: ` +
      `${certificates.join(", ")}`,
    {
      hint:
        `restore "${name}". To replace the CA instead, delete those Secrets, run this command again, and restart ` +
        "all pods of the cluster together",
    },
  );
}

async function findSigner(name: string, authorities: readonly X509Certificate[], key: string, nowMs: number) {
  const invalid = (detail: string, hint: string) =>
    new Failure("ca_invalid", `could not use the CA in Secret "${name}": ${detail}`, { hint });
  const signer = authorities.find((each) => each.ca && hasKey(each, key));
  if (signer === undefined)
    throw invalid("ca.crt has no CA certificate that matches ca.key", "restore the Secret from a backup");
  if (!(await canIssue(key)))
    throw invalid("ca.key is not an ECDSA P-256 key in PKCS #8 format", "replace the CA with one that has such a key");
  if (Date.parse(signer.validTo) <= nowMs)
    throw invalid(
      `it expired on ${signer.validTo}`,
      "delete this Secret and those of the certificates, and run this command again",
    );
  return signer;
}

export async function ensureCertificate(
  store: SecretStore,
  { trusted, signer }: Authority,
  secret: CertificateSecret,
  { days, renew, nowMs }: IssueOptions,
): Promise<SecretResult> {
  const { cluster } = store;
  const { name, identity, hosts } = secret;
  const { action, values } = await store.ensure(name, "kubernetes.io/tls", async (current): Promise<StringMap> => {
    const leaf = leafOf(current);
    const isUsable =
      leaf !== undefined &&
      hasKey(leaf, current?.["tls.key"] ?? "") &&
      hasExactNames(leaf, uriOf(cluster, identity), hosts) &&
      !isDueForRenewal(leaf, nowMs);
    if (isUsable && !renew) return { "ca.crt": trusted };
    const { cert, key } = await issue(signer, { cluster, identity, hosts, days, nowMs });
    return { "ca.crt": trusted, "tls.crt": cert, "tls.key": key };
  });
  const leaf = leafOf(values);
  return { name, action, notAfterMs: leaf === undefined ? null : Date.parse(leaf.validTo) };
}

function leafOf(values: StringMap | null): X509Certificate | undefined {
  return parseCertificates(values?.["tls.crt"] ?? "")[0];
}

function hasKey(certificate: X509Certificate, pem: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(pem));
  } catch {
    // The text is not a private key.
    return false;
  }
}

function hasExactNames(leaf: X509Certificate, uri: string, hosts: readonly string[]): boolean {
  const names = leaf.subjectAltName?.split(", ") ?? [];
  // An IPv6 address has several spellings.
  const has = (host: string) => (isIP(host) === 0 ? names.includes(`DNS:${host}`) : leaf.checkIP(host) !== undefined);
  return names.length === hosts.length + 1 && names.includes(`URI:${uri}`) && hosts.every(has);
}
