/** Renews the agent's certificate, and reports its expiry. */
import { dirname, join } from "node:path";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { jsonCall, sendAdminRequest } from "../../../grpc/admin_request_client.js";
import { expiryCode, validityOf } from "../../../platform/tls/expiry.js";
import {
  describeUpcomingExpiry,
  parseCertificates,
  renewalHint,
  type TlsMaterial,
} from "../../../platform/tls/material.js";
import type { ReleaseRequest } from "../../../platform/tls/renewals.js";
import type { RenewalFailure } from "../../../platform/tls/renewer.js";
import { RENEWAL_RPC, requireReleased } from "../../certificates/schema.js";
import { type Finding, warningFinding } from "../service/finding.js";

const REQUEST_TIMEOUT_MS = 10_000;

/** @param hostsFile the file of `--file`. Its directory serves an agent that systemd gives no state directory. */
export function poolerKeyPaths(cluster: string, hostsFile: string, stateDirectory: string | undefined): string[] {
  const name = `quorate.${encodeURIComponent(cluster)}.renewal`;
  return [...(stateDirectory?.split(":") ?? []), dirname(hostsFile)].map((directory) => join(directory, name));
}

export async function requestRelease(
  { config, tls }: { readonly config: ClusterConfig; readonly tls: TlsMaterial | null },
  id: string,
  request: ReleaseRequest,
  signal: AbortSignal,
): Promise<string> {
  const node = config.nodes.find((each) => each.id === id);
  if (node === undefined) throw new Error(`${id} is no longer configured`);
  const { host, port, data_dir: dataDir } = node;
  const target = { id, host, port, dataDir, cluster: config.cluster, deadlineMs: REQUEST_TIMEOUT_MS, tls };
  const reply = await sendAdminRequest(target, jsonCall(RENEWAL_RPC.method), JSON.stringify(request), signal);
  if (!reply.ok) throw new Error(`request to ${id} failed: ${reply.reason}`);
  return requireReleased(id, RENEWAL_RPC.response.parse(JSON.parse(reply.result), { jitless: true }));
}

export function certificateFindings(tls: TlsMaterial | null, failure: RenewalFailure | null, nowMs: number): Finding[] {
  const findings = failure === null ? [] : [warningFinding("certificate_renewal_failed", failure.text, failure.next)];
  const [leaf] = parseCertificates(tls?.cert ?? "");
  const code = leaf === undefined ? null : expiryCode(validityOf(leaf), nowMs);
  if (tls === null || code === null) return findings;
  const expiry = describeUpcomingExpiry(tls.notAfterMs, nowMs);
  const what = `the agent's certificate ${expiry}; after that, the agent cannot follow a leader change`;
  return [...findings, warningFinding(code, what, renewalHint())];
}
