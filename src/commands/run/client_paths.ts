/** Wires up the probes that take a client's path, on data nodes and witnesses. Part of the composition root. */

import { pathTargets } from "../../core/view/client_path.js";
import { unsupervisedLeader } from "../../core/view/unsupervised.js";
import { ClientPathMonitor, type PathResult } from "../../postgres/monitoring/client_path_monitor.js";
import { FilesProbe } from "../../postgres/monitoring/files_probe.js";
import { loginProbe } from "../../postgres/monitoring/login_probe.js";
import type { Loop } from "../../sidecar/event_loop/loop.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { type AdapterContext, peerAddressResolver } from "./postgres.js";

/** @returns a function that stops the probes. */
export function startClientPathProbes(context: AdapterContext, loop: Loop, local: LocalNode) {
  const { node, environment, clock } = context;
  const files = new FilesProbe();
  const addressOf = peerAddressResolver(context);
  const probe = async (id: string): Promise<PathResult> => {
    const instance = local.instance();
    if (id === node.id) return instance === null ? { kind: "unknown" } : files.run(instance);
    const [address, credentials] = [addressOf(id), environment.credentials.current()];
    if (address === null || credentials === null || address.tls?.isAssumed === true) return { kind: "unknown" };
    // The monitor reports the second failure.
    const hangMs =
      unsupervisedLeader(loop.state)?.leader === id ? loop.state.config.timings.slowLoginMs / 2 : undefined;
    return loginProbe(address, node.postgres.replication.user, credentials.replicationPassword, hangMs);
  };
  return new ClientPathMonitor({
    probe,
    duty: context.duties.add("client_path"),
    targets: () => pathTargets(loop.state),
    stallMs: loop.state.config.timings.stallMs,
    nowMs: () => clock.nowMs(),
    report: (paths) => loop.deliver({ kind: "postgres", report: { kind: "client_paths_observed", paths } }),
  }).start();
}
