/** Reports the expiry of the certificates in use: docs/security/tls.md#certificate-renewal */
import type { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { CertificateValidity } from "../../core/status/readings.js";
import { SKIPPED } from "../../platform/duties.js";
import { Periodic } from "../../platform/periodic.js";
import { expiryCode, validityOf } from "../../platform/tls/expiry.js";
import {
  describeUpcomingExpiry,
  issuersOf,
  parseCertificates,
  renewalHint,
  type TlsMaterial,
} from "../../platform/tls/material.js";
import { oneRow } from "../../postgres/session/runner.js";
import type { LocalNode } from "./local_node.js";
import type { NodeContext, Service } from "./service.js";

const CHECK_INTERVAL_MS = 10_000;
const SERVER_FILE = "select case when current_setting('ssl')::bool then current_setting('ssl_cert_file') end as file";

/** The certificate that expires first, if there is any. */
function earliest(
  certificate: CertificateValidity["certificate"],
  chain: readonly X509Certificate[],
): CertificateValidity[] {
  const all = chain.map((each) => ({ certificate, ...validityOf(each) }));
  return all.sort((a, b) => a.notAfterMs - b.notAfterMs).slice(0, 1);
}

/** Ignores a CA that has not issued the node's certificate, such as the old one after a rotation. */
export function validitiesOf({ ca, cert }: TlsMaterial): CertificateValidity[] {
  const [leaf, ...intermediates] = parseCertificates(cert);
  if (leaf === undefined) return [];
  return [...earliest("node", [leaf]), ...earliest("ca", issuersOf(leaf, intermediates, parseCertificates(ca)) ?? [])];
}

/** @param rejection why the sidecar has not loaded its current TLS files. */
export function expiryProblems(
  { certificate, notAfterMs, lifetimeMs }: CertificateValidity,
  nowMs: number,
  rejection: string | null,
): Problem[] {
  const code = expiryCode({ notAfterMs, lifetimeMs }, nowMs);
  if (code === null) return [];
  const expiry = describeUpcomingExpiry(notAfterMs, nowMs);
  // No failover depends on it, and many clients do not verify it.
  if (certificate === "postgres") {
    const next = "replace the file; PostgreSQL is reloaded automatically";
    return [{ code: "certificate_renewal_due", text: `the certificate in ssl_cert_file ${expiry}`, next }];
  }
  // `quorate status` itself warns of the certificate that a sidecar presents.
  if (certificate === "node" && code !== "certificate_expiring" && rejection === null) return [];
  const renew = certificate === "ca" ? "rotate the CA, and issue new certificates" : renewalHint();
  return [
    {
      code,
      text: `the ${certificate === "ca" ? "CA" : "node"} certificate ${expiry}; after that, a sidecar that restarts cannot rejoin`,
      next: rejection === null ? renew : `fix the TLS files, which could not be loaded: ${rejection}`,
    },
  ];
}

/** @param nodeCopy the copy of the node's certificate, which PostgreSQL uses by default. */
export function certificateExpiryService(
  { node, certificates, problems, duties }: NodeContext,
  local: LocalNode,
  nodeCopy: string | undefined,
): Service {
  let own: CertificateValidity[] = [];
  let server: CertificateValidity[] = [];
  const report = () =>
    problems.report(
      "certificates",
      [...own, ...server].flatMap((each) => expiryProblems(each, Date.now(), certificates?.rejection ?? null)),
    );
  const readOwn = () => {
    own = certificates === null ? [] : validitiesOf(certificates.current());
    report();
  };
  const readServer = async () => {
    const instance = local.instance();
    if (instance === null) return SKIPPED;
    const { file } = await oneRow<{ file: string | null }>(instance.background, SERVER_FILE);
    const pem = file === null || file === nodeCopy ? "" : await readFile(resolve(instance.start.dataDir, file), "utf8");
    server = earliest("postgres", parseCertificates(pem).slice(0, 1));
    return report();
  };
  readOwn();
  certificates?.changed(readOwn);
  const duty = node.witness ? null : duties.add("server_certificate");
  // Separate schedules, so that a hung server cannot delay the report.
  const timers = [report, () => duty?.run(readServer)].map(
    (pass) => new Periodic(pass, { intervalMs: CHECK_INTERVAL_MS }),
  );
  return {
    start: () => {
      for (const timer of timers) void timer.start().run();
    },
    stop: () => {
      for (const timer of timers) void timer.stop();
    },
    readings: () => ({ certificates: [...own, ...server] }),
  };
}
