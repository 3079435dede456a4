/** Renews this node's certificate, and releases the next certificates of others. */
import { withHint } from "../../core/failure.js";
import { newestTrustedRulesets } from "../../core/view/membership.js";
import type { CertificateReloader } from "../../platform/tls/certificate_reloader.js";
import { type Identity, uriOf } from "../../platform/tls/identity.js";
import type { ReleaseRequest } from "../../platform/tls/renewals.js";
import { CertificateRenewer } from "../../platform/tls/renewer.js";
import { membershipOf } from "../../sidecar/node/membership_of.js";
import { callPeer } from "../../sidecar/node/peer_request.js";
import { handleRpc, type NodeContext, type Service } from "../../sidecar/node/service.js";
import { release } from "./release.js";
import { RENEWAL_RPC, requireReleased } from "./schema.js";

const REQUEST_TIMEOUT_MS = 10_000;

export function certificateRenewalService(context: NodeContext, certificates: CertificateReloader): Service {
  const { config, node: self, core, problems, log } = context;
  const { cluster } = config;
  const ownUri = uriOf(cluster, { kind: "node", node: self.id });
  const observers = config.nodes.filter(({ observer }) => observer).map(({ id }) => id);
  const respond = (request: ReleaseRequest, holder: Identity | null) => {
    const { state } = core;
    const hasRuleset = state !== null && newestTrustedRulesets(state) !== undefined;
    const membership = hasRuleset ? (node: string) => membershipOf(state, config, node) : null;
    const { renewals } = certificates.current();
    return release({ cluster, self: self.id, renewals, membership, observers, nowMs: Date.now() }, holder, request);
  };
  let wasFailing = false;
  const renewer = new CertificateRenewer({
    cluster,
    keys: certificates.releaseKeys,
    current: () => certificates.current(),
    reload: () => certificates.reloadNow(),
    nodes: () => {
      const { state } = core.loop;
      const others = Object.keys(state.volatile.peers).filter((id) => membershipOf(state, config, id) === "member");
      // The only data node of a cluster has its own secret.
      const hasOwnSecret = certificates.current().renewals?.releases?.secrets.has(ownUri) === true;
      return hasOwnSecret ? [self.id, ...others] : others;
    },
    request: async (id, request, signal) => {
      if (id === self.id) return requireReleased(id, respond(request, certificates.current().identity));
      const peer = { id, deadlineMs: REQUEST_TIMEOUT_MS, detectMs: config.timings.detect_ms };
      return requireReleased(id, await callPeer(context, peer, RENEWAL_RPC, request, signal));
    },
    checked: () => {
      const { failure } = renewer;
      if (failure !== null && !wasFailing)
        log.logger.warn({ mark: "tls_not_renewed" }, withHint(failure.text, failure.next));
      wasFailing = failure !== null;
      problems.report(
        "certificate_renewal",
        failure === null ? [] : [{ code: "certificate_renewal_failed", ...failure }],
      );
    },
  });
  return {
    rpcs: [{ ...handleRpc(RENEWAL_RPC, async (request, holder) => respond(request, holder)), scope: "holder" }],
    start: () => {
      renewer.start().wake();
      certificates.changed(() => renewer.wake());
    },
    stop: () => renewer.stop(),
  };
}
