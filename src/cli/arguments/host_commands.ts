/** Refuses the commands that need a host with systemd, if the configuration is that of a cluster in Kubernetes. */

import type { Command } from "commander";
import { findConfig } from "../../admin_client/configuration/lookup.js";
import { CommandFailed, EXIT } from "../../admin_client/errors.js";
import type { ClusterConfig } from "../../config/cluster_config.js";
import { reinitHint } from "../../core/hints.js";
import type { CliContext } from "../context.js";

/** The equivalent of each command, given the pod that it concerns. */
const PROCEDURES: ReadonlyMap<string, (pod: string) => string> = new Map([
  ["reinit", (pod: string) => `${reinitHint(pod, true)}. If ${pod} does not start, run it in another pod.`],
  [
    "uninstall",
    () =>
      "to remove a node, lower `replicas` with helm upgrade. To stop using Quorate, copy the data with pg_dump or " +
      "pg_basebackup before helm uninstall.",
  ],
  ["commit-guard install", () => "the image includes the module, and PostgreSQL loads it by default."],
  ["setup", () => "helm install creates a cluster, and helm upgrade with a higher `replicas` adds nodes."],
  [
    "tls init",
    () =>
      "the certificates are in Secrets, which the chart's CronJob or cert-manager renews. helm upgrade creates " +
      "missing ones.",
  ],
]);

/** Null if there is no valid file. The command itself reports that. */
async function optionalConfig({ env }: CliContext, file = findConfig(env)?.file): Promise<ClusterConfig | null> {
  if (file === undefined) return null;
  const { loadConfig } = await import("../../config/load.js");
  const read = await loadConfig({ file, env, secrets: "skip" });
  return read.kind === "loaded" ? read.config : null;
}

/** @param name the command's words after `quorate`. */
export async function refuseHostCommand(name: string, command: Command, context: CliContext): Promise<void> {
  const procedure = PROCEDURES.get(name);
  if (procedure === undefined || (name === "reinit" && command.getOptionValue("dryRun") === true)) return;
  const config = await optionalConfig(context, command.getOptionValue("config"));
  if (config?.kubernetes === undefined) return;
  const named = command.args[0] ?? context.env.QUORATE_NODE;
  const pod = config.nodes.find(({ id }) => id === named)?.id ?? "POD";
  throw new CommandFailed(
    EXIT.refused,
    "not_in_kubernetes",
    `quorate ${name} cannot be used for a cluster in Kubernetes; nothing was changed`,
    { hint: procedure(pod), layout: "open" },
  );
}
