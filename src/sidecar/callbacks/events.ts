/** Wires up the configured callback commands. Part of the composition root (sidecar.ts). */
import { join } from "node:path";
import { snapshot } from "../../api/status_snapshot.js";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { viewOf } from "../../http/view.js";
import type { Loop } from "../../runtime/loop.js";
import type { ClockPort } from "../../runtime/ports.js";
import type { Logger } from "../../telemetry/log.js";
import { snapshotOptions } from "../status_source.js";
import { Callback, type News, type Role } from "./callback.js";

interface CallbacksOptions {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly loop: Loop;
  readonly clock: ClockPort;
  readonly logger: Logger;
}

/** Omits events without a command. A witness has no callbacks: reported as a replica, it would be sent read traffic. */
export function callbacksOf({ config, node, loop, clock, logger }: CallbacksOptions): readonly Callback[] {
  if (node.witness) return [];
  const commands = node.callbacks;
  const roleNow = (): Role | null => {
    const { own } = viewOf(loop.state, { nowMs: clock.nowMs(), observedAgoMs: 0 }, () =>
      snapshot(loop.state, snapshotOptions(config), loop.replay),
    );
    if (own.leads && own.doorOpen) return "primary";
    const { leading, following } = loop.state.volatile;
    return leading === null && following !== null ? "replica" : null;
  };
  const runs = () => loop.state.volatile.postgres.process === "running";
  const told = [
    ...(commands.on_role_change === null ? [] : [{ news: roleNews(roleNow), output: "on_role_change.log" }]),
    ...(commands.on_start === null && commands.on_stop === null
      ? []
      : [{ news: startNews(roleNow, runs), output: "on_start_stop.log" }]),
  ];
  return told.map(
    ({ news, output }) =>
      new Callback({
        news,
        cluster: config.cluster,
        node: node.id,
        environment: process.env,
        log: logger,
        commandOf: (event) => commands[event],
        outputFile: join(node.data_dir, "state", output),
      }),
  );
}

/** Returns null while the node is neither leader nor follower. */
type RoleNow = () => Role | null;

/**
 * A restarted sidecar needs a moment to confirm that it is still the leader. After this time, no role is reported as
 * `replica`.
 */
const SETTLE_MS = 10_000;

/**
 * Reports the initial role and each change. A former leader becomes a replica immediately, even without a new leader.
 */
export function roleNews(roleNow: RoleNow, settleMs = SETTLE_MS): () => News | null {
  const startedMs = performance.now();
  let known = false;
  return () => {
    const role = roleNow() ?? (known || performance.now() - startedMs >= settleMs ? "replica" : null);
    if (role === null) return null;
    known = true;
    return { event: "on_role_change", role };
  };
}

/**
 * Reports `on_start` with the role once the node is leader or follower, and `on_stop` with the last role once
 * PostgreSQL exits.
 */
export function startNews(roleNow: RoleNow, runs: () => boolean): () => News | null {
  let last: News | null = null;
  let role: Role = "replica";
  return () => {
    const now = roleNow();
    role = now ?? role;
    const started = last?.event === "on_start";
    if (started && !runs()) last = { event: "on_stop", role };
    if (!started && runs() && now !== null) last = { event: "on_start", role };
    return last;
  };
}
