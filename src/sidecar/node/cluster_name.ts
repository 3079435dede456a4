import { recordClusterName } from "../../postgres/data_directory/origin.js";
import type { Instance } from "../../postgres/server/instance.js";
import type { LocalNode } from "./local_node.js";
import type { NodeContext, Service } from "./service.js";

/** Records the name in the data directory of each server that this sidecar runs, so that a snapshot shows its origin. */
export function clusterNameService(
  { config, environment, log }: NodeContext,
  local: Pick<LocalNode, "instance">,
): Service {
  let recorded: Instance | null = null;
  return {
    afterStep: () => {
      const instance = local.instance();
      if (instance === null || instance === recorded) return;
      recorded = instance;
      recordClusterName(environment.dataDir, config.cluster, environment.user).catch((err: unknown) =>
        log.logger.warn({ err }, "could not record the cluster's name in the data directory"),
      );
    },
  };
}
