/** The configuration files and certificates of `quorate pooler`, which are read again while it runs. */

import { requireClientTls } from "../../../admin_client/sidecars/certificates.js";
import { requireConfig } from "../../../cli/arguments/options.js";
import type { CliContext } from "../../../cli/context.js";
import type { ClusterConfig } from "../../../config/cluster_config.js";
import { CHECK_TLS_SECRET, inKubernetes } from "../../../platform/deployment.js";
import { errorMessage } from "../../../platform/errors.js";
import type { TlsMaterial } from "../../../platform/tls/material.js";

const certificateHint = () =>
  inKubernetes()
    ? `Hint: ${CHECK_TLS_SECRET}.`
    : "This command needs the certificate from `quorate tls init --pooler`, readable by the current user.";

export class PoolerCluster {
  /** The errors of the last reload. Each is printed once. */
  private errors: readonly string[] = [];

  private constructor(
    private readonly context: CliContext,
    private readonly source: { readonly file: string; readonly node: string | undefined },
    public config: ClusterConfig,
    private material: TlsMaterial | null,
  ) {}

  /** @throws CommandFailed if the file or the certificate is invalid. */
  static async load(context: CliContext, file: string, node?: string): Promise<PoolerCluster> {
    const config = await requireConfig(context, { config: file, secrets: "skip" });
    const material = await requireClientTls(context, config, node, certificateHint());
    return new PoolerCluster(context, { file, node }, config, material);
  }

  readonly tls = (): TlsMaterial | null => this.material;

  /** An invalid file does not keep a renewed certificate from being loaded, nor the reverse. */
  async reload(): Promise<void> {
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
    this.material = await requireClientTls(this.context, this.config, node, certificateHint()).catch(
      keep(this.material),
    );
    for (const error of errors) if (!this.errors.includes(error)) this.context.stderr.write(`${error}\n`);
    this.errors = errors;
  }
}
