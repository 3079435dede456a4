/** Wires up the probes that take a client's path, on data nodes and witnesses. Part of the composition root. */

import { isDeepStrictEqual } from "node:util";
import { isLoopback } from "../../config/hosts.js";
import { lookUp } from "../../core/lookup.js";
import { type ClientPaths, NO_CLIENT_PATHS } from "../../core/messages/probes.js";
import type { State } from "../../core/state/state.js";
import { pathTargets } from "../../core/view/client_path.js";
import { healthCheckTargets, silentLeader } from "../../core/view/health_checks.js";
import { unsupervisedLeader } from "../../core/view/unsupervised.js";
import { ClientPathMonitor, type PathResult } from "../../postgres/monitoring/client_path_monitor.js";
import { FilesProbe } from "../../postgres/monitoring/files_probe.js";
import { loginProbe, type ProbeMode } from "../../postgres/monitoring/login_probe.js";
import { lookupFor } from "../../postgres/session/connect_remote.js";
import type { Loop } from "../../sidecar/event_loop/loop.js";
import { httpAddressOf, probeHealthCheck } from "../../sidecar/node/health_check_probe.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { type AdapterContext, peerAddressResolver } from "./postgres.js";

/** @returns a function that stops the probes. */
export function startClientPathProbes(context: AdapterContext, loop: Loop, local: LocalNode) {
  const { node, environment, clock } = context;
  const files = new FilesProbe();
  const addressOf = peerAddressResolver(context);
  const probe = async (id: string): Promise<PathResult> => {
    const instance = local.instance();
    if (id === node.id)
      return instance === null ? { kind: "unknown" } : files.run(instance, pathTargets(loop.state).failing !== null);
    const [address, credentials] = [addressOf(id), environment.credentials.current()];
    if (address === null || credentials === null || address.tls?.isAssumed === true) return { kind: "unknown" };
    // The monitor reports the second failure.
    const hangMs = loop.state.config.timings.slowLoginMs / 2;
    const hasWorkingDisk = async () => instance === null || files.hasWorkingDataDisk(instance);
    const mode: ProbeMode =
      unsupervisedLeader(loop.state)?.leader === id
        ? { kind: "unsupervised", hangMs, hasWorkingDisk }
        : { kind: "supervised" };
    return loginProbe(address, node.postgres.replication.user, credentials.replicationPassword, mode);
  };
  let paths = NO_CLIENT_PATHS;
  const report = (next: ClientPaths) => {
    if (isDeepStrictEqual(next, paths)) return;
    paths = next;
    loop.deliver({ kind: "postgres", report: { kind: "client_paths_observed", paths } });
  };
  const stopLogins = new ClientPathMonitor({
    probe,
    duty: context.duties.add("client_path"),
    targets: () => pathTargets(loop.state),
    stallMs: loop.state.config.timings.stallMs,
    nowMs: () => clock.nowMs(),
    report: (logins) => report({ ...paths, ...logins }),
  }).start();
  const stopHealthChecks = new ClientPathMonitor({
    probe: (id) => sendHealthCheck(context, loop.state, id),
    targets: () => healthCheckTargets(loop.state),
    stallMs: loop.state.config.timings.stallMs,
    nowMs: () => clock.nowMs(),
    report: ({ failed, passed }) => {
      const healthChecks = { failed: failed.map(({ node }) => node), passed, error: failed[0]?.error ?? "" };
      report({
        failed: paths.failed,
        passed: paths.passed,
        ...(failed.length + passed.length > 0 && { healthChecks }),
      });
    },
  }).start();
  return () => {
    stopLogins();
    stopHealthChecks();
  };
}

async function sendHealthCheck(context: AdapterContext, state: State, id: string): Promise<PathResult> {
  const server = peerAddressResolver(context)(id);
  // The files of two nodes can differ, and this one lacks the nodes that joined after it was written.
  const configured = context.config.nodes.find((each) => each.id === id)?.http;
  const http = lookUp(state.volatile.peers, id)?.status?.facts.http ?? (configured && httpAddressOf(configured));
  if (server === null || http?.port == null) return { kind: "unknown" };
  const bound = http.host === null || ["0.0.0.0", "::"].includes(http.host) ? null : http.host;
  // Such a port serves only the programs on its own host.
  if (bound !== null && isLoopback(bound) && !isLoopback(server.host)) return { kind: "unknown" };
  const address = bound === null ? { ...server, port: http.port } : { host: bound, port: http.port };
  const target = { host: address.host, port: http.port, isHttps: http.isHttps, lookup: lookupFor(address) };
  const { slowLoginMs, stallMs } = state.config.timings;
  // A sidecar that sends its status fails `/primary` only on purpose, and has its own rules for overload.
  return probeHealthCheck(
    target,
    id === silentLeader(state)
      ? { path: "/primary", responseMs: slowLoginMs / 2, ifSlow: "failed" }
      : { path: "/liveness", responseMs: stallMs, ifSlow: "unknown" },
  );
}
