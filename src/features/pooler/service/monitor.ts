/** Repeats `quorate pooler --check` in the running agent: PgBouncer's configuration can change at any time. */

import type { ClusterConfig } from "../../../config/cluster_config.js";
import { PGBOUNCER_SETTINGS } from "../../../config/pgbouncer_settings.js";
import { withHint } from "../../../core/failure.js";
import { errorMessage } from "../../../platform/errors.js";
import { Periodic } from "../../../platform/periodic.js";
import type { HostPort } from "../decide/node_view.js";
import { DatabasesFile } from "./databases_file.js";
import { errorFinding, type Finding, isForStatus, type StatusFinding } from "./finding.js";
import { type Inspection, inspect } from "./inspect.js";
import { probeLogin } from "./login_probe.js";
import { NodeAddresses, nodesOfClusters } from "./node_addresses.js";
import type { PgBouncerController, PoolerLog } from "./pgbouncer_controller.js";
import { type Failure, PrimaryCheck } from "./primary_check.js";
import { probeServer } from "./server_probe.js";
import { checkServerCertificates, checkServerVerification } from "./server_tls.js";
import { readServerTls } from "./tls_files.js";

export interface MonitorOptions {
  readonly file: string;
  readonly holdMs: number;
  /** The file with the administrator's database lines. */
  readonly databases?: string | undefined;
  /** Databases that are meant to stay at their address. */
  readonly pinned?: readonly string[] | undefined;
  /** The problems of the agent's own certificate. */
  readonly certificateFindings?: () => readonly Finding[];
  readonly log: PoolerLog;
  readonly clusters: () => readonly ClusterConfig[];
  /** The standalone source of a migration. */
  readonly from?: HostPort | undefined;
  readonly changed: (problems: readonly StatusFinding[]) => void;
}

const INSPECT_EVERY_MS = 2_000;
const SERVERS_EVERY_MS = 60_000;

export class Monitor {
  readonly primaryCheck = new PrimaryCheck();
  private readonly databases: DatabasesFile | null;
  private readonly addresses = new NodeAddresses();
  private readonly timer: Periodic;
  private inspected: readonly Finding[] = [];
  private latest: Inspection | null = null;
  private tlsFindings: readonly Finding[] = [];
  private serverFindings: readonly Finding[] = [];
  private serversChecked: { readonly subject: string; readonly atMs: number } | null = null;
  private reported: readonly Finding[] = [];
  private inspecting = false;

  constructor(
    private readonly bouncer: PgBouncerController,
    private readonly options: MonitorOptions,
  ) {
    this.databases = options.databases === undefined ? null : new DatabasesFile(options.databases);
    if (this.databases !== null) bouncer.useLines(this.databases.lines);
    this.timer = new Periodic(() => this.poll(), { intervalMs: INSPECT_EVERY_MS, keepAlive: true }).start();
  }

  close(): void {
    void this.timer.stop();
  }

  private nodes() {
    return nodesOfClusters(this.options.clusters(), this.options.from);
  }

  private poll(): void {
    this.databases?.poll();
    if (this.databases !== null) this.bouncer.useLines(this.databases.lines);
    void this.inspect();
    const { latest } = this;
    if (latest !== null) void this.primaryCheck.poll((primary) => this.probe(primary, latest));
  }

  private async probe(primary: HostPort, inspection: Inspection): Promise<Failure | null> {
    const { tls, findings } = await readServerTls(inspection.config, inspection.pid);
    this.tlsFindings = findings;
    void this.checkOtherServers(primary, inspection);
    const timeoutMs = PGBOUNCER_SETTINGS.server_connect_timeout * 1000;
    return (await probeServer(primary, tls, timeoutMs)) ?? probeLogin(primary, inspection, tls, timeoutMs);
  }

  /** The primary's own failure is `primary_unreachable`. A failure is checked again with every probe of the primary. */
  private async checkOtherServers(primary: HostPort, inspection: Inspection): Promise<void> {
    const others = this.nodes().filter(({ host, port }) => host !== primary.host || port !== primary.port);
    const subject = JSON.stringify([others, [...inspection.config].filter(([key]) => key.startsWith("server_tls"))]);
    const last = this.serversChecked;
    const isCurrent = last?.subject === subject && performance.now() - last.atMs < SERVERS_EVERY_MS;
    if (isCurrent && this.serverFindings.length === 0) return;
    this.serversChecked = { subject, atMs: performance.now() };
    this.serverFindings = await checkServerCertificates(inspection, others);
  }

  async inspect(): Promise<void> {
    if (this.inspecting) return;
    this.inspecting = true;
    const { file, holdMs, pinned = [], clusters, from } = this.options;
    try {
      await this.bouncer.reloadTlsFiles();
      const result = await this.bouncer.observe((console, pid) =>
        inspect({ console, pid, file, holdMs, pinned, nodes: this.nodes(), addresses: this.addresses }),
      );
      this.latest = result ?? this.latest;
      if (result !== null)
        this.inspected = [...result.findings, ...checkServerVerification(result.config, clusters(), from)];
    } catch (error) {
      const what = `could not inspect PgBouncer: ${errorMessage(error)}`;
      this.inspected = [errorFinding("inspection_failed", what, "run quorate pooler --check")];
    }
    this.inspecting = false;
    this.report();
  }

  private report(): void {
    const { log, changed } = this.options;
    const problem = this.databases?.problem;
    const all = [
      ...this.primaryCheck.problems,
      ...this.bouncer.problems,
      ...(problem ? [problem] : []),
      ...this.serverFindings,
      ...this.inspected,
      ...this.tlsFindings,
      ...(this.options.certificateFindings?.() ?? []),
    ].filter(isForStatus);
    const now = [...new Map(all.map((finding) => [finding.what, finding])).values()];
    const missingIn = (others: readonly Finding[]) => (finding: Finding) =>
      !others.some(({ code, what }) => code === finding.code && what === finding.what);
    const [added, resolved] = [now.filter(missingIn(this.reported)), this.reported.filter(missingIn(now))];
    this.reported = now;
    for (const { what, next } of added) log.warn(withHint(what, next, "open"));
    for (const { what } of resolved) log.info(`resolved: ${what}`);
    if (added.length + resolved.length > 0) changed(now);
  }
}
