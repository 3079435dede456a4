/** The logic of `quorate kubernetes secrets`. */

import { type Failure, hasPublicCode } from "../../../core/failure.js";
import type { KubernetesApi } from "../api.js";
import { type CertificateSecret, ensureAuthority, ensureCertificate, type IssueOptions } from "./certificates.js";
import { type ConnectionSecret, ensureConnection, ensurePassword, type PasswordSecret } from "./passwords.js";
import { type SecretResult, SecretStore } from "./store.js";

export interface SecretsRequest extends IssueOptions {
  readonly cluster: string;
  /** The CA's Secret. It is accessed only if there are certificates. */
  readonly ca: string;
  readonly certificates: readonly CertificateSecret[];
  readonly passwords: readonly PasswordSecret[];
  readonly connections: readonly ConnectionSecret[];
  /** The failure detection timeout, from which the connections' timeouts are derived. */
  readonly detectMs: number;
  /** How long failed requests are retried. */
  readonly timeoutMs: number;
  readonly warn: (problem: string) => void;
}

export interface SecretsOutcome {
  readonly secrets: readonly SecretResult[];
  readonly failures: readonly Failure[];
}

/** Continues after a failure, so that a problem with one Secret does not let the certificates in the others expire. */
export async function ensureSecrets(api: KubernetesApi, request: SecretsRequest): Promise<SecretsOutcome> {
  const { cluster, ca, certificates, timeoutMs, warn, nowMs } = request;
  const store = new SecretStore(api, cluster, performance.now() + timeoutMs, warn);
  const secrets: SecretResult[] = [];
  const failures: Failure[] = [];
  const recordFailure = (error: unknown): null => {
    if (!hasPublicCode(error)) throw error;
    failures.push(error);
    return null;
  };
  const record = (step: Promise<SecretResult>) => step.then((result) => secrets.push(result), recordFailure);

  const authority =
    certificates.length === 0 ? null : await ensureAuthority(store, ca, certificates, nowMs).catch(recordFailure);
  if (authority !== null) {
    secrets.push(authority.result);
    for (const secret of certificates) await record(ensureCertificate(store, authority, secret, request));
  }
  for (const secret of request.passwords) await record(ensurePassword(store, secret));
  for (const secret of request.connections) await record(ensureConnection(store, secret, request.detectMs));
  return { secrets, failures };
}
