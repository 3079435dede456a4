/** Wires up the probes that take a client's path, on data nodes and witnesses. Part of the composition root. */
import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import { pathTargets } from "../core/view/client_path.js";
import type { NodeEnvironment } from "../node/environment.js";
import type { LocalNode } from "../node/local_node.js";
import { ClientPathMonitor, type PathResult } from "../postgres/monitoring/client_path_monitor.js";
import { FilesProbe } from "../postgres/monitoring/files_probe.js";
import { loginProbe } from "../postgres/monitoring/login_probe.js";
import type { Loop } from "../runtime/loop.js";
import { type Link, peerAddressResolver } from "./postgres.js";

interface Parts {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly environment: NodeEnvironment;
  readonly link: Link;
}

/** @returns a function that stops the probes. */
export function startClientPathProbes({ config, node, environment, link }: Parts, loop: Loop, local: LocalNode) {
  const files = new FilesProbe();
  const addressOf = peerAddressResolver(config, link);
  const probe = async (id: string): Promise<PathResult> => {
    const instance = local.instance();
    if (id === node.id) return instance === null ? { kind: "unknown" } : files.run(instance);
    const [address, credentials] = [addressOf(id), environment.credentials.current()];
    if (address === null || credentials === null || address.tls?.isAssumed === true) return { kind: "unknown" };
    return loginProbe(address, node.postgres.replication.user, credentials.replicationPassword);
  };
  return new ClientPathMonitor({
    probe,
    targets: () => pathTargets(loop.state),
    stallMs: loop.state.config.timings.stallMs,
    nowMs: () => link.clock.nowMs(),
    report: (paths) => loop.deliver({ kind: "postgres", report: { kind: "client_paths_observed", paths } }),
  }).start();
}
