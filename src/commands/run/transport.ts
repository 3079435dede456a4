/**
 * Wires up a node's transport, with its certificates and peers, and forwards incoming events to the loop. Part of the
 * composition root (sidecar.ts).
 */

import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { isLoopback } from "../../config/hosts.js";
import { releaseKeyPaths } from "../../config/release_key_paths.js";
import { Failure, withHint } from "../../core/failure.js";
import type { ReloadRequest, ReloadResult } from "../../core/messages/admin_requests.js";
import type { Event } from "../../core/messages/events.js";
import type { Problem } from "../../core/messages/postgres_facts.js";
import type { Deliver } from "../../core/ports.js";
import type { State } from "../../core/state/state.js";
import { step } from "../../core/step.js";
import type { LoadStatus } from "../../features/reload/reloadable.js";
import { configurationText } from "../../features/reload/reloadable.js";
import type { DuplicateNode } from "../../grpc/duplicate_detector.js";
import { PROTOCOL } from "../../grpc/envelope.js";
import { createTransport, type Transport } from "../../grpc/transport.js";
import type { Duties } from "../../platform/duties.js";
import type { Log } from "../../platform/telemetry/log.js";
import { CertificateReloader } from "../../platform/tls/certificate_reloader.js";
import { DISK_TLS_FILES, type TlsFiles } from "../../platform/tls/files.js";
import { membershipOf } from "../../sidecar/node/membership_of.js";
import type { OpenPorts } from "../../sidecar/node/privileges/privileged_ports.js";
import type { NodeContext } from "../../sidecar/node/service.js";
import { mayLoseUnloggedRows } from "../../sidecar/node/unlogged_rows.js";
import type { NodeServices } from "./services.js";

/** @throws Failure if a file is missing or the peers would reject its content. */
export async function openCertificates(
  config: ClusterConfig,
  node: NodeConfig,
  log: Log,
  files: TlsFiles = DISK_TLS_FILES,
  duties?: Duties,
): Promise<CertificateReloader | null> {
  if (node.tls === null) return null;
  const opened = await CertificateReloader.open({
    paths: node.tls,
    expected: { cluster: config.cluster, node: node.id },
    releaseKeyPaths: releaseKeyPaths(config, node),
    nowMs: () => Date.now(),
    log: log.logger,
    files,
    duty: duties?.add("certificates"),
  });
  if (opened.kind === "opened") return opened.source;
  throw new Failure("start_refused", opened.problems.map(({ file, message }) => `tls.${file}: ${message}`).join("\n"));
}

export interface NodeTransportOptions extends NodeContext {
  readonly services: NodeServices;
  readonly snapshot: () => string;
  /** Rejects with the reason if the history is currently unavailable. */
  readonly history: () => Promise<string>;
  readonly report: () => Promise<string>;
  readonly loadStatus: LoadStatus;
  readonly reload: (request: ReloadRequest) => Promise<ReloadResult>;
  readonly openPorts: OpenPorts;
}

export function createNodeTransport(parts: NodeTransportOptions): Transport {
  const { config, node, certificates, environment, core, services, log } = parts;
  const { timings } = config;
  const deliver = deliverTo(
    parts,
    (reply) => transport.answer(reply),
    (text, err) => log.logger.error({ err }, text),
  );
  const transport: Transport = createTransport({
    self: node.id,
    cluster: config.cluster,
    protocol: PROTOCOL,
    listen: {
      host: isLoopback(node.host) ? node.host : "::",
      port: node.port,
      open: parts.openPorts.get(node.port) ?? null,
    },
    peers: config.nodes.filter((n) => n.id !== node.id).map((p) => ({ id: p.id, host: p.host, port: p.port })),
    address: { host: node.host, port: node.port },
    sidecarStart: environment.sidecarStart,
    tls: certificates,
    timings: {
      heartbeatMs: timings.heartbeat_ms,
      rpcDeadlineMs: timings.rpc_deadline_ms,
      recruitDeadlineMs: timings.recruit_deadline_ms,
      silenceMs: timings.status_stale_ms,
    },
    sender: () => {
      const { node: id, incarnation, systemIdentifier } = core.state?.durable ?? environment.durable;
      return { node: id, incarnation, systemIdentifier };
    },
    membership: (id) => membershipOf(core.state, config, id),
    snapshot: parts.snapshot,
    history: parts.history,
    report: parts.report,
    rpcs: services.all.flatMap(({ rpcs }) => rpcs ?? []),
    configuration: () => configurationText(config, node.id, parts.loadStatus, services.membership.report()),
    reload: (request) => {
      log.logger.info({ mark: "reload", cause: request.cause }, "received a request to reload the configuration");
      return parts.reload(request);
    },
    settings: services.settings.service,
    deliver,
    poolers: (poolers) => core.deliver({ kind: "poolers", poolers }),
    addressChanged: (peer) => services.local.onPeerAddressChanged(peer),
    onDuplicates: (nodes) => parts.problems.report("peer_duplicates", nodes.map(duplicateInstanceProblem)),
    log: log.logger,
  });
  return transport;
}

function duplicateInstanceProblem({ node, addresses }: DuplicateNode): Problem {
  return {
    code: "runs_twice",
    text:
      `duplicate instances of ${node} are running at ${addresses.length === 2 ? "two" : addresses.length} locations: ` +
      `${addresses.join(" and ")}`,
    next: `stop and disable the unintended sidecar of ${node}; only one instance can vote`,
  };
}

function deliverTo(
  { core, jobs, log, environment, services: { local, restore } }: NodeTransportOptions,
  answer: Transport["answer"],
  warn: (text: string, cause: unknown) => void,
): Deliver {
  const { credentials } = environment;
  return (incoming, received = null) => {
    const deliver = () => core.deliver(incoming);
    if (incoming.kind === "adopt") return void local.inspectForAdoption().then(deliver);
    if (incoming.kind === "restart" && core.state?.volatile.leading != null)
      return void mayLoseUnloggedRows({ environment, log }).then((inPlace) =>
        core.deliver(inPlace ? { ...incoming, request: { ...incoming.request, inPlace } } : incoming),
      );
    if (incoming.kind === "commit_restore" && restore !== null)
      return void restore.commits.check(incoming.request).then((checked) => {
        if ("request" in checked) core.deliver({ ...incoming, ...checked });
        else answer({ kind: "answer_restore", call: incoming.call, result: { kind: "refused", ...checked } });
      });
    if (incoming.kind === "cancel_request") {
      const outcome = jobs.cancel(incoming.request.cause);
      if (outcome === null) return deliver();
      return void outcome.then((job) =>
        answer({ kind: "answer_cancel", call: incoming.call, result: { orders: [job] } }),
      );
    }
    const { state } = core;
    // Store only the passwords of a leader that this node will follow. `step` is pure, so the outcome can be computed
    // in advance.
    if (received === null || state === null || credentials.knows(received) || !wouldFollow(state, incoming)) deliver();
    else
      credentials
        .learn(received)
        .then(deliver, (error: unknown) =>
          warn(
            withHint(
              "could not store the passwords sent by the leader; this node does not follow that leader until they " +
                "are stored",
              "check the free space and permissions of data_dir",
            ),
            error,
          ),
        );
  };
}

function wouldFollow(state: State, event: Event): boolean {
  const { output } = step(state, event, { nowMs: state.volatile.nowMs, jitter: 0 });
  return output.after.some((effect) => effect.kind === "answer_follow" && effect.result.ok);
}
