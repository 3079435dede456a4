/** Creates the services of a node, and lists them in the order of their start and of their `afterStep`. */

import { failoverAgeMs } from "../../core/status/readings.js";
import { debianClusterService } from "../../features/adoption/debian_service.js";
import { uninstallNoticeService } from "../../features/adoption/uninstall_notice.js";
import { BackupService } from "../../features/backup/service.js";
import { certificateRenewalService } from "../../features/certificates/service.js";
import type { KubernetesNode } from "../../features/kubernetes/service.js";
import { AutomaticMembership } from "../../features/membership/service.js";
import { PasswordService } from "../../features/passwords/service.js";
import { PrewarmService } from "../../features/prewarm/service.js";
import { regionsService } from "../../features/quorum_loss/service.js";
import { type AutomaticReloadOptions, automaticReloadService } from "../../features/reload/service.js";
import { fileEditsService } from "../../features/settings/file_edits.js";
import { resourcesService } from "../../features/settings/resources.js";
import { ReplicatedSettings } from "../../features/settings/service.js";
import { silenceService } from "../../features/silences/service.js";
import { type UpgradeOptions, UpgradeService } from "../../features/upgrade/service.js";
import { ReplayStaleness } from "../../sidecar/event_loop/replay_staleness.js";
import { BackgroundChecks, dutyRoleOf } from "../../sidecar/node/background_checks.js";
import { bootstrapRecorder } from "../../sidecar/node/bootstrap_recorder.js";
import { certificateExpiryService } from "../../sidecar/node/certificate_expiry.js";
import { ClientRouting } from "../../sidecar/node/client_routing.js";
import { clusterNameService } from "../../sidecar/node/cluster_name.js";
import { DivergedWalService } from "../../sidecar/node/diverged_wal.js";
import { startDnsMonitor } from "../../sidecar/node/dns_monitor.js";
import { HostStatus } from "../../sidecar/node/host_status.js";
import { startLeaderHostProbe } from "../../sidecar/node/leader_host_probe.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { OutageService } from "../../sidecar/node/outages/service.js";
import { watchPasswordFiles } from "../../sidecar/node/password_watcher.js";
import { ReplicationTls } from "../../sidecar/node/replication_tls/replication_tls.js";
import { backgroundService, type NodeContext, type Service } from "../../sidecar/node/service.js";
import { KnownPositionsFile } from "../../sidecar/state_files/known_positions_file.js";
import { startClientPathProbes } from "./client_paths.js";
import { createDataNode } from "./data_node.js";
import { peerAddressResolver, publishRoute } from "./postgres.js";
import { createWitnessNode } from "./witness_node.js";

interface Options extends Pick<AutomaticReloadOptions, "loadStatus" | "apply" | "privileged"> {
  readonly kubernetes: KubernetesNode | null;
  readonly upgrade: UpgradeOptions["file"];
  /** Resolves if the sidecar fails. */
  readonly failed: Promise<unknown>;
}

export type NodeServices = Awaited<ReturnType<typeof createServices>>;

export async function createServices(context: NodeContext, options: Options) {
  const { node, environment, certificates, core, duties, log } = context;
  const { kubernetes, privileged } = options;
  const warn = (text: string, err?: unknown) => log.logger.warn({ err }, text);
  const settings: ReplicatedSettings = await ReplicatedSettings.open(context, (): LocalNode => local);
  const slotReserveBytes = (): number => local.slotReserveBytes?.() ?? 0;
  const backups = await BackupService.open(context, () => local.instance(), settings, slotReserveBytes);
  const tls = certificates && (await ReplicationTls.open({ ...context, certificates, report: core.report, warn }));
  const [clients, { programs }] = [new ClientRouting(), environment];
  const adapterContext = { ...context, tls: tls ?? undefined, clients };
  const adapter = await (programs === null
    ? createWitnessNode(adapterContext)
    : createDataNode({ ...adapterContext, environment: { ...environment, programs } }, settings, backups, () =>
        options.apply(context, null),
      ));
  const { local, restore, walHold, wal, failsafe } = adapter;
  tls?.on("offer", (peer) => local.onPeerAddressChanged(peer));
  const positions = new KnownPositionsFile(environment, warn);
  const positionsDuty = duties.add("positions");
  const onDisk = { ...local.onDisk, known: await positions.read(), clusterSettings: settings.initialStatus };
  const membership = new AutomaticMembership(context, options.failed);
  const role = () => (node.witness || local.instance() !== null ? core.read(dutyRoleOf) : null);
  const checks = await BackgroundChecks.open({ ...context, role, logger: log.logger });
  const [host, nowMs] = [new HostStatus(context), () => context.clock.nowMs()];
  const outages = await OutageService.open(context, local);

  // These start before the sidecar answers health checks and reports that it is ready.
  const beforeReady = withoutNull([
    restore,
    { start: (loop) => local.begin(loop) },
    { afterStep: (state) => publishRoute(adapterContext, state) },
    // It publishes the result of the health checks, so the endpoints start and stop it.
    kubernetes && { afterStep: () => kubernetes.afterStep() },
    settings,
    tls,
    walHold,
  ]);
  // The service of a new feature belongs at the end of this list, before `checks`.
  const afterReady = withoutNull([
    membership,
    backgroundService("first", (loop) => startClientPathProbes(adapterContext, loop, local)),
    backgroundService("first", (loop) => startLeaderHostProbe(loop, nowMs, peerAddressResolver(adapterContext))),
    backgroundService("before_switchover", (loop) =>
      positions.keepCurrent(() => [loop.state.durable, loop.state.volatile.postgres.known], positionsDuty),
    ),
    ...passwordServices(context, local, privileged !== null),
    backups,
    automaticReloadService({ ...context, ...options }),
    regionsService(context, local, wal, () => options.apply(context, null), peerAddressResolver(adapterContext)),
    outages,
    await silenceService(context),
    coreReadings(context),
    { readings: () => local.readings() },
    certificateExpiryService(context, local, tls?.files.certificateFile),
    node.witness ? null : new DivergedWalService(context, local),
    await uninstallNoticeService(context),
    "source" in adapter ? adapter.source : null,
    node.witness ? null : fileEditsService(context, local),
    node.witness ? null : resourcesService(context, local),
    new UpgradeService(context, {
      file: options.upgrade,
      target: adapter.upgradeTarget,
      requests: membership.requests,
      restart: () => options.apply(context, null),
    }),
    backgroundService("first", () => startDnsMonitor(context)),
    node.witness ? null : debianClusterService(context),
    node.witness ? null : new PrewarmService(context, local),
    clusterNameService(context, local),
    bootstrapRecorder(context),
    certificates && certificateRenewalService(context, certificates),
    failsafe,
    host,
    // It stores only the duties that have been added.
    checks,
  ]);
  const phases = { beforeReady, afterReady, all: [...beforeReady, ...afterReady] };
  return { ...phases, local, failsafe, host, onDisk, settings, membership, restore, checks, outages, lag: clients.lag };
}

function passwordServices(context: NodeContext, local: LocalNode, startedAsRoot: boolean): readonly Service[] {
  const { node, environment, problems, duties } = context;
  const watch = () => watchPasswordFiles(node, environment.credentials, problems.report, startedAsRoot, duties);
  return [backgroundService("first", watch), new PasswordService(context, local)];
}

function coreReadings({ core, clock }: NodeContext): Service {
  const staleness = new ReplayStaleness();
  return {
    afterStep: ({ volatile }) => staleness.record(volatile.postgres, volatile.nowMs),
    readings: () => ({
      replayStalenessMs: staleness.ms(clock.nowMs()),
      failoverAgeMs: failoverAgeMs(core.loop.state, clock.nowMs()),
    }),
  };
}

/** Null stands for a service that this node's role or configuration excludes. */
function withoutNull(services: readonly (Service | null)[]): readonly Service[] {
  return services.filter((service) => service !== null);
}
