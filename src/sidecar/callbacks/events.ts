/** Sets up the commands that an administrator wants to be told by. Part of the composition root (sidecar.ts). */
import { join } from "node:path";
import type { ClusterConfig, NodeConfig } from "../../config/cluster_config.js";
import { viewOf } from "../../http/view.js";
import type { Loop } from "../../runtime/loop.js";
import type { ClockPort } from "../../runtime/ports.js";
import { snapshot } from "../../api/status_snapshot.js";
import type { Logger } from "../../telemetry/log.js";
import { snapshotOptions } from "../snapshot_options.js";
import { Callback, type Role } from "./callback.js";
import { roleNews, startNews } from "./news.js";

interface CallbacksOptions {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly loop: Loop;
  readonly clock: ClockPort;
  readonly logger: Logger;
}

/** None for events without a command, and none of a witness: as a replica it would be given to clients that read. */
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
