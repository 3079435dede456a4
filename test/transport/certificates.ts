import { type CertificatePair, issue, newAuthority } from "../../src/tls/authority.js";
import type { TlsSource } from "../../src/tls/certificate_reloader.js";
import type { Identity } from "../../src/tls/identity.js";
import type { TlsMaterial } from "../../src/tls/material.js";

export const DAY_MS = 86_400_000;

export const node = (id: string): Identity => ({ kind: "node", node: id });
export const ADMIN: Identity = { kind: "admin" };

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
