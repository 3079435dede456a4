/** The frame of a command that changes nothing: load the configuration, fetch, render, set the exit code. */

import type { Cluster } from "../admin_client/context.js";
import { EXIT, type ExitCode } from "../admin_client/errors.js";
import { requireClientTlsForNode } from "../admin_client/sidecars/certificates.js";
import { type CommonOptions, requireConfig } from "./arguments/options.js";
import type { CliContext } from "./context.js";
import { printResult } from "./output/render.js";

/** Loads the configuration without its secrets, and the client certificate that `--node` selects. */
export async function openCluster(
  context: CliContext,
  options: { readonly config: string; readonly node?: string | undefined },
): Promise<Cluster> {
  const config = await requireConfig(context, { config: options.config, secrets: "skip" });
  return { config, tls: await requireClientTlsForNode(context, config, options.node) };
}

interface Query<Json> {
  readonly fetch: (cluster: Cluster) => Promise<Json>;
  readonly render: (json: Json, cluster: Cluster) => string;
  readonly exitCode?: (json: Json) => ExitCode;
}

export async function runQuery<Json>(context: CliContext, options: CommonOptions, query: Query<Json>): Promise<void> {
  const cluster = await openCluster(context, options);
  const json = await query.fetch(cluster);
  context.exitWith(query.exitCode?.(json) ?? EXIT.done);
  printResult(context, options, json, () => query.render(json, cluster));
}
