/** Writes the bootstrap record once this node belongs to a cluster, and again if it is removed. */

import { homedir } from "node:os";
import { bootstrapRecordDir } from "../../config/cluster_config.js";
import type { State } from "../../core/state/state.js";
import { privileged } from "../../platform/deployment.js";
import { errorMessage } from "../../platform/errors.js";
import { Periodic } from "../../platform/periodic.js";
import { shellQuote } from "../../platform/shell_quote.js";
import { bootstrapRecordPaths, findBootstrapRecord, writeBootstrapRecord } from "../state_files/bootstrap_record.js";
import type { NodeContext, Service } from "./service.js";

const CHECK_MS = 60_000;

/** Returns null in Kubernetes, where a ConfigMap has the record. */
export function bootstrapRecorder({ config, node, environment, problems, log }: NodeContext): Service | null {
  if (config.kubernetes !== undefined) return null;
  const { user } = environment;
  const paths = bootstrapRecordPaths(config, node.id);
  let isBootstrapped = false;
  const check = async () => {
    if (!isBootstrapped) return;
    if ((await findBootstrapRecord(paths)) === null) await writeBootstrapRecord(paths, user);
    problems.report("bootstrap_record", []);
  };
  const onError = (err: unknown) => {
    const text = `could not record the bootstrap outside data_dir: ${errorMessage(err)}`;
    if (config.founded) return log.logger.debug({ err }, text);
    const command = `install -d -o ${shellQuote(user.name)} ${shellQuote(bootstrapRecordDir(config))}`;
    problems.report("bootstrap_record", [
      {
        code: "bootstrap_unrecorded",
        text: `${text}. If the data of all nodes is missing, they will bootstrap an empty cluster`,
        next: `run \`${privileged(command)}\`, or in a container mount a volume at ${shellQuote(homedir())}`,
      },
    ]);
  };
  const checks = new Periodic(check, { pauseMs: () => CHECK_MS, onError });
  return {
    start: () => void checks.start().run(),
    afterStep: (state) => {
      if (isBootstrapped || !hasCompletedBootstrap(state)) return;
      isBootstrapped = true;
      void checks.wake();
    },
    stop: () => void checks.stop(),
  };
}

/** Until then, the bootstrap may have to be repeated. */
function hasCompletedBootstrap({ durable, volatile }: State): boolean {
  return durable.hadData && (volatile.leading?.stage === "established" || volatile.postgres.streaming);
}
