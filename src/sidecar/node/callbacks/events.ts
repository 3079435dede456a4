/** Wires up the configured callback commands. Part of the composition root (sidecar.ts). */

import { join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../../config/cluster_config.js";
import type { Problem } from "../../../core/messages/postgres_facts.js";
import type { ClockPort } from "../../../core/ports.js";
import { buildSnapshot } from "../../../json_output/status_snapshot.js";
import { shellQuote } from "../../../platform/shell_quote.js";
import type { Logger } from "../../../platform/telemetry/log.js";
import type { Loop } from "../../event_loop/loop.js";
import { buildView } from "../../http/view.js";
import { snapshotOptions } from "../status_source.js";
import { Callback, type CallbackNotification, callbackEnvironment, type Role } from "./callback.js";
import { callbackCommandLine } from "./command_line.js";

interface CallbacksOptions {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly loop: Loop;
  readonly clock: ClockPort;
  readonly logger: Logger;
  readonly reportProblems: (problems: readonly Problem[]) => void;
  /** Whether this sidecar found a primary running, and fenced it. */
  readonly fencedPrimary: boolean;
  /** Whether the sidecar has stopped PostgreSQL on its way out. After a fatal error, the core's state does not show it. */
  readonly hasStopped: () => boolean;
}

const OUTPUT_FILES = { on_role_change: "on_role_change.log", on_stop: "on_start_stop.log" };

/** The script with which the fencing watchdog runs the callbacks for a sidecar that is gone. */
export function callbacksAfterFencing({ cluster }: ClusterConfig, node: NodeConfig): string {
  const calls = (["on_role_change", "on_stop"] as const).flatMap((event) => {
    const command = node.callbacks[event];
    if (command === null) return [];
    const outputFile = join(node.data_dir, "state", OUTPUT_FILES[event]);
    const words = [...callbackCommandLine(command, { outputFile }).flat(), event].map(shellQuote).join(" ");
    const output = shellQuote(outputFile);
    const role = event === "on_stop" ? '"$role"' : "replica";
    // Through a pipe, so that the command also runs if the disk has failed or hangs.
    return [`${words} ${role} ${shellQuote(cluster)} 2>&1 | (umask 077; tee ${output}) &`];
  });
  if (calls.length === 0) return "";
  const variables = Object.entries(callbackEnvironment(process.env, node.id));
  const exports = variables.map(([name, value]) => `export ${shellQuote(`${name}=${value}`)}`);
  return ["unset QUORATE_AFTER_FENCING LC_ALL", ...exports, ...calls].join("\n");
}

/** Omits events without a command. A witness has no callbacks: reported as a replica, it would be sent read traffic. */
export function createCallbacks(options: CallbacksOptions): readonly Callback[] {
  const { config, node, loop, clock, logger, fencedPrimary, hasStopped } = options;
  if (node.witness) return [];
  const commands = node.callbacks;
  const currentRole = (): Role | null => {
    if (hasStopped()) return null;
    const { local } = buildView(loop.state, { nowMs: clock.nowMs(), observedAgoMs: 0 }, () =>
      buildSnapshot(loop.state, snapshotOptions(config), loop.replay),
    );
    if (local.leads && local.clientAccessOpen) return "primary";
    const { leading, following } = loop.state.volatile;
    return leading === null && following !== null ? "replica" : null;
  };
  const isRunning = () => !hasStopped() && loop.state.volatile.postgres.process === "running";
  const { durable, volatile } = loop.state;
  // The core's first step has decided whether this node still leads.
  const hasLed = durable.promotionStarted > 0n && durable.promotionStarted === durable.promise.term;
  const settleMs = volatile.leading === null && hasLed ? 0 : SETTLE_MS;
  const sources = [
    ...(commands.on_role_change === null
      ? []
      : [{ notification: roleChangeNotifications(currentRole, settleMs), output: OUTPUT_FILES.on_role_change }]),
    ...(commands.on_start === null && commands.on_stop === null
      ? []
      : [
          { notification: startStopNotifications(currentRole, isRunning, fencedPrimary), output: OUTPUT_FILES.on_stop },
        ]),
  ];
  const failures: (Problem | null)[] = [];
  return sources.map(
    ({ notification, output }, index) =>
      new Callback({
        notification,
        cluster: config.cluster,
        node: node.id,
        environment: process.env,
        log: logger,
        commandFor: (event) => commands[event],
        outputFile: join(node.data_dir, "state", output),
        onResult: (problem) => {
          failures[index] = problem;
          options.reportProblems(failures.filter((each) => each !== null));
        },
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
  fencedPrimary = false,
): () => CallbackNotification | null {
  let last: CallbackNotification | null = null;
  let role: Role = "replica";
  return () => {
    if (fencedPrimary && last === null) {
      last = { event: "on_stop", role: "primary" };
      return last;
    }
    const observedRole = currentRole();
    role = observedRole ?? role;
    const started = last?.event === "on_start";
    if (started && !isRunning()) last = { event: "on_stop", role };
    if (!started && isRunning() && observedRole !== null) last = { event: "on_start", role };
    return last;
  };
}
