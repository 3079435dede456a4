/** Encrypts replication in a cluster with `tls`: design/replication.md#replication-tls */
import { EventEmitter } from "node:events";
import type { ClusterConfig, NodeConfig } from "../../../config/cluster_config.js";
import { isLoopback } from "../../../config/hosts.js";
import type { PostgresReport } from "../../../core/messages/postgres.js";
import { offersTls, type TlsOffer } from "../../../core/messages/replication_tls.js";
import type { NodeId } from "../../../core/ruleset/ruleset.js";
import type { State } from "../../../core/state/state.js";
import type { Duties, Duty } from "../../../platform/duties.js";
import { errorMessage } from "../../../platform/errors.js";
import { Mutex } from "../../../platform/mutex.js";
import type { OsUser } from "../../../platform/process/os_user.js";
import type { TlsSource } from "../../../platform/tls/certificate_reloader.js";
import type { TlsRequirement } from "../../../postgres/session/replication_tls.js";
import { PeerOffers } from "./peer_offers.js";
import { PostgresTlsFiles } from "./postgres_files.js";
import { probeTls } from "./probe.js";

/** Well below `EXPIRY_MARGIN_MS`, since an unchanged certificate can expire. */
const PROBE_INTERVAL_MS = 60_000;

export interface ReplicationTlsOptions {
  readonly config: Pick<ClusterConfig, "nodes">;
  readonly node: NodeConfig;
  readonly environment: { readonly stateDir: string; readonly user: OsUser };
  readonly certificates: TlsSource;
  readonly report: (report: PostgresReport) => void;
  readonly duties: Duties;
  readonly warn: (text: string, cause: unknown) => void;
}

/** Emits `offer` when the offer of another node changes, and `required` when `isRequired` changes. */
export class ReplicationTls extends EventEmitter<{ offer: [NodeId]; required: [] }> {
  readonly files: PostgresTlsFiles;
  private readonly peers: PeerOffers;
  private offer: TlsOffer = "unknown";
  private probed: { readonly version: string; readonly ca: string; readonly atMs: number } | null = null;
  private readonly checks = new Mutex();
  private readonly duty: Duty;
  /** Whether this node's server must reject unencrypted connections of the replication role. */
  isRequired = false;

  private constructor(private readonly options: ReplicationTlsOptions) {
    super();
    const { config, node, environment } = options;
    this.duty = options.duties.add("replication_tls");
    this.files = new PostgresTlsFiles(environment.stateDir, environment.user);
    this.peers = new PeerOffers(config.nodes.map(({ id }) => id).filter((id) => id !== node.id));
  }

  static async open(options: ReplicationTlsOptions): Promise<ReplicationTls> {
    const tls = new ReplicationTls(options);
    const write = () => tls.writeFiles().catch((error: unknown) => options.warn(errorMessage(error), error));
    await write();
    // A rewind needs the current CA while no server runs, and `check` is not called.
    options.certificates.changed(() => void tls.checks.run(write));
    return tls;
  }

  get certificates(): TlsSource {
    return this.options.certificates;
  }

  /**
   * Returns undefined only if the node has reported that its server has no TLS. Without a report TLS is required, so
   * that blocking the sidecar's port cannot cause unencrypted replication.
   */
  requirementFor(node: NodeId | null): TlsRequirement | undefined {
    const offer = node === null ? "unknown" : this.peers.of(node);
    if (offer === "off") return undefined;
    return {
      ca: offer === "ca" || offer === "ca_and_channel_binding" ? this.certificates.current().ca : null,
      caFile: this.files.caFile,
      channelBinding: offer !== "ca" && offer !== "unverified",
      isAssumed: offer === "unknown",
    };
  }

  afterStep({ volatile }: State): void {
    for (const node of this.peers.update(volatile.peers)) this.emit("offer", node);
    this.updateRequired();
  }

  /**
   * Called regularly while the local server runs. Never rejects, since the next call retries.
   * @param version changes whenever the server may have loaded other TLS settings.
   */
  check(version: string): Promise<void> {
    return this.checks.run(() =>
      this.duty.run(async () => {
        const results = await Promise.allSettled([this.writeFiles(), this.probeIfDue(version)]);
        const failed = results.find((result) => result.status === "rejected");
        if (failed !== undefined) throw failed.reason;
      }),
    );
  }

  private async writeFiles(): Promise<void> {
    if (!this.options.node.witness) await this.files.write(this.certificates.current());
  }

  private async probeIfDue(version: string): Promise<void> {
    const { probed } = this;
    const { ca } = this.certificates.current();
    const atMs = performance.now();
    if (probed?.version === version && probed.ca === ca && atMs - probed.atMs < PROBE_INTERVAL_MS) return;
    const { host, postgres } = this.options.node;
    const offer = await probeTls({ host: isLoopback(host) ? host : "127.0.0.1", port: postgres.port }, ca);
    this.probed = { version, ca, atMs };
    if (offer === this.offer) return;
    this.offer = offer;
    this.updateRequired();
    this.options.report({ kind: "tls_observed", offer });
  }

  private updateRequired(): void {
    const isRequired = offersTls(this.offer) && this.peers.canAllEncrypt;
    if (isRequired === this.isRequired) return;
    this.isRequired = isRequired;
    this.emit("required");
  }
}
