/** Reads quorate.yaml from its ConfigMap, which changes up to 90 s before the files that are mounted from it. */

import { basename } from "node:path";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { loadConfig } from "../../../config/load.js";
import { formatProblem } from "../../../config/problems.js";
import { lookUp } from "../../../core/lookup.js";
import type { KubernetesApi } from "../../kubernetes/api.js";

const KEY = "quorate.yaml";
/** A shutdown waits this long. */
const TIMEOUT_MS = 1_000;

export class PublishedConfig {
  private last: { readonly text: string; readonly config: ClusterConfig } | null = null;

  constructor(
    private readonly api: () => Promise<KubernetesApi>,
    private readonly name: string,
    private readonly running: Pick<ClusterConfig, "cluster" | "file">,
  ) {}

  /** @throws if the ConfigMap cannot be read, or has no valid configuration of this cluster. */
  async read(): Promise<ClusterConfig> {
    const { name, running } = this;
    const { data } = await (await this.api()).get("configmaps", name, { timeoutMs: TIMEOUT_MS });
    const text = data?.[KEY] ?? lookUp(data, basename(running.file));
    if (text === undefined) throw new Error(`ConfigMap "${name}" has no key ${KEY}`);
    if (text === this.last?.text) return this.last.config;
    const loaded = await loadConfig({ file: running.file, text, env: process.env, secrets: "skip" });
    if (loaded.kind === "refused")
      throw new Error(`ConfigMap "${name}" is invalid: ${loaded.problems.map(formatProblem).join("; ")}`);
    const { config } = loaded;
    if (config.cluster !== running.cluster) throw new Error(`ConfigMap "${name}" is for cluster "${config.cluster}"`);
    this.last = { text, config };
    return config;
  }
}
