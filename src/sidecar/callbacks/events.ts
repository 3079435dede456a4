/** Wires up the configured callback commands. Part of the composition root (sidecar.ts). */
import { join } from "node:path";
import { buildSnapshot } from "../../api/status_snapshot.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { buildView } from "../../http/view.js";
import type { Loop } from "../../runtime/loop.js";
import type { ClockPort } from "../../runtime/ports.js";
import type { Logger } from "../../telemetry/log.js";
import { snapshotOptions } from "../status_source.js";
import { Callback, type CallbackNotification, type Role } from "./callback.js";

interface CallbacksOptions {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly loop: Loop;
  readonly clock: ClockPort;
  readonly logger: Logger;
}

/** Omits events without a command. A witness has no callbacks: reported as a replica, it would be sent read traffic. */
export function createCallbacks({ config, node, loop, clock, logger }: CallbacksOptions): readonly Callback[] {
  if (node.witness) return [];
  const commands = node.callbacks;
  const currentRole = (): Role | null => {
    const { local } = buildView(loop.state, { nowMs: clock.nowMs(), observedAgoMs: 0 }, () =>
      buildSnapshot(loop.state, snapshotOptions(config), loop.replay),
    );
    if (local.leads && local.clientAccessOpen) return "primary";
    const { leading, following } = loop.state.volatile;
    return leading === null && following !== null ? "replica" : null;
  };
  const isRunning = () => loop.state.volatile.postgres.process === "running";
  const sources = [
    ...(commands.on_role_change === null
      ? []
      : [{ notification: roleChangeNotifications(currentRole), output: "on_role_change.log" }]),
    ...(commands.on_start === null && commands.on_stop === null
      ? []
      : [{ notification: startStopNotifications(currentRole, isRunning), output: "on_start_stop.log" }]),
  ];
  return sources.map(
    ({ notification, output }) =>
      new Callback({
        notification,
        cluster: config.cluster,
        node: node.id,
        environment: process.env,
        log: logger,
        commandFor: (event) => commands[event],
        outputFile: join(node.data_dir, "state", output),
      }),
  );
}

/** Returns null while the node is neither leader nor follower. */
type RoleSource = () => Role | null;

/**
 * A restarted sidecar needs a moment to confirm that it is still the leader. After this time, no role is reported as
 * `replica`.
 */
const SETTLE_MS = 10_000;

/**
 * Reports the initial role and each change. A former leader becomes a replica immediately, even without a new leader.
 */
export function roleChangeNotifications(
  currentRole: RoleSource,
  settleMs = SETTLE_MS,
): () => CallbackNotification | null {
  const startedMs = performance.now();
  let hasReported = false;
  return () => {
    const role = currentRole() ?? (hasReported || performance.now() - startedMs >= settleMs ? "replica" : null);
    if (role === null) return null;
    hasReported = true;
    return { event: "on_role_change", role };
  };
}

/**
 * Reports `on_start` with the role once the node is leader or follower, and `on_stop` with the last role once
 * PostgreSQL exits.
 */
export function startStopNotifications(
  currentRole: RoleSource,
  isRunning: () => boolean,
): () => CallbackNotification | null {
  let last: CallbackNotification | null = null;
  let role: Role = "replica";
  return () => {
    const observedRole = currentRole();
    role = observedRole ?? role;
    const started = last?.event === "on_start";
    if (started && !isRunning()) last = { event: "on_stop", role };
    if (!started && isRunning() && observedRole !== null) last = { event: "on_start", role };
    return last;
  };
}
