/** The configuration files and certificates of `quorate pooler`, which are read again while it runs. */

import { requireClientTls } from "../../../admin_client/sidecars/certificates.js";
import { requireConfig } from "../../../cli/arguments/options.js";
import type { CliContext } from "../../../cli/context.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { hintLine } from "../../../core/failure.js";
import { CHECK_TLS_SECRET, inKubernetes } from "../../../platform/deployment.js";
import { errorMessage } from "../../../platform/errors.js";
import { Mutex } from "../../../platform/mutex.js";
import type { TlsMaterial } from "../../../platform/tls/material.js";
import { ReleaseKeys } from "../../../platform/tls/release_keys.js";
import { CertificateRenewer } from "../../../platform/tls/renewer.js";
import type { Finding } from "../service/finding.js";
import { certificateFindings, poolerKeyPaths, requestRelease } from "./renewal.js";

const certificateHint = () =>
  inKubernetes()
    ? hintLine(`${CHECK_TLS_SECRET}.`)
    : "This command needs the certificate from `quorate tls init --pooler`, readable by the current user.";

export class PoolerCluster {
  /** The errors of the last reload. Each is printed once. */
  private errors: readonly string[] = [];
  private readonly reloads = new Mutex();
  readonly renewer: CertificateRenewer;

  private constructor(
    private readonly context: CliContext,
    private readonly source: { readonly file: string; readonly node: string | undefined },
    public config: ClusterConfig,
    private material: TlsMaterial | null,
    private readonly keys: ReleaseKeys,
  ) {
    this.renewer = new CertificateRenewer({
      cluster: config.cluster,
      keys,
      current: this.tls,
      reload: () => this.reload(),
      nodes: () => this.config.nodes.filter(({ witness }) => !witness).map(({ id }) => id),
      request: (...args) => requestRelease({ config: this.config, tls: this.material }, ...args),
    });
  }

  /** @throws CommandFailed if the file or the certificate is invalid. */
  static async load(context: CliContext, file: string, hostsFile: string, node?: string): Promise<PoolerCluster> {
    const config = await requireConfig(context, { config: file, secrets: "skip" });
    const keys = new ReleaseKeys(poolerKeyPaths(config.cluster, hostsFile, context.env.STATE_DIRECTORY));
    const material = await requireClientTls(context, config, node, certificateHint(), keys);
    return new PoolerCluster(context, { file, node }, config, material, keys);
  }

  readonly tls = (): TlsMaterial | null => this.material;

  certificateFindings(): Finding[] {
    return certificateFindings(this.material, this.renewer.failure, Date.now());
  }

  reload(): Promise<void> {
    return this.reloads.run(() => this.readFiles());
  }

  /** An invalid file does not keep a renewed certificate from being loaded, nor the reverse. */
  private async readFiles(): Promise<void> {
    const { file, node } = this.source;
    const withoutWarnings = { ...this.context, stderr: { write: () => undefined } };
    const errors: string[] = [];
    const keep =
      <T>(previous: T) =>
      (error: unknown) => {
        errors.push(errorMessage(error));
        return previous;
      };
    this.config = await requireConfig(withoutWarnings, { config: file, secrets: "skip" }).catch(keep(this.config));
    this.material = await requireClientTls(this.context, this.config, node, certificateHint(), this.keys).catch(
      keep(this.material),
    );
    for (const error of errors) if (!this.errors.includes(error)) this.context.stderr.write(`${error}\n`);
    this.errors = errors;
  }
}
