/** Wires up a node with PostgreSQL: its adapter, the adoption adapter in front of it, and the fencing watchdog. */

import { buildWatchdogUpdate } from "../../core/sidecar_restart/restart_record.js";
import type { State } from "../../core/state/state.js";
import { createAdoptedPostgres, inspectUnmanaged } from "../../features/adoption/service.js";
import { SourceService } from "../../features/adoption/source_service.js";
import type { BackupService } from "../../features/backup/service.js";
import { walOfDataNode } from "../../features/regions/service.js";
import { startWalHold } from "../../features/regions/wal_hold.js";
import { RestoreService } from "../../features/restore/service.js";
import type { ReplicatedSettings } from "../../features/settings/service.js";
import { repairDataDirMode } from "../../postgres/data_directory/modes.js";
import { FencingWatchdog } from "../../postgres/fencing_watchdog/fencing_watchdog.js";
import { LocalPostgres } from "../../postgres/local_postgres.js";
import type { Loop } from "../../sidecar/event_loop/loop.js";
import { callbacksAfterFencing } from "../../sidecar/node/callbacks/events.js";
import { containsUnknownData } from "../../sidecar/node/data_dir_checks.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { forwardPostgresLog } from "../../sidecar/node/postgres_log.js";
import type { DataNodeContext } from "../../sidecar/node/service.js";
import { prepareRestart } from "../../sidecar/node/shutdown.js";
import { type AdapterContext, createNodeSettings, postgresOptions } from "./postgres.js";

export async function createDataNode(
  context: AdapterContext & DataNodeContext,
  replicated: ReplicatedSettings,
  backups: BackupService,
  restart: () => void,
) {
  const { environment, core, clock, log } = context;
  const source: SourceService = await SourceService.open(context, {
    restart,
    inspect: () => adopted.inspectForRequest(),
  });
  const isUnknownData = await containsUnknownData(environment);
  // Settings are validated before the first start, and may refer to a TLS key in the data directory.
  if (!isUnknownData) await repairDataDirMode(environment.dataDir, (text) => log.logger.warn(text));
  const logForwarder = await forwardPostgresLog(environment, log);
  const settings = createNodeSettings(context, () => postgres.reconfiguration, replicated.initial);
  const options = postgresOptions({ ...context, logForwarder, settings });
  const host = () => postgres.restoreHost;
  const restore = new RestoreService(context, { postgres: options, host, backups, settings: replicated });
  const postgres: LocalPostgres = new LocalPostgres(options, restore.committer);
  await loadDamageEvidence(context, postgres);
  const walHold = isUnknownData ? null : await startWalHold(context);
  let watchdog: FencingWatchdog | null = null;
  const armWatchdog = async (): Promise<void> => {
    if (watchdog !== null) return;
    watchdog = await startFencingWatchdog(context, () => postgres.emergencyFence());
    renewFencingWatchdog(watchdog, core.loop.state, clock.nowMs());
  };
  const adopted = await createAdoptedPostgres(
    { ...context, adapter: postgres, onTakenOver: armWatchdog, copyRole: source.role },
    isUnknownData,
  );
  const onDisk = adopted.isUnmanaged ? await inspectUnmanaged(adopted, isUnknownData) : await postgres.inspect();
  // Health checks must not fail until the first poll of a server that has just responded.
  if (onDisk.running !== null) core.observedMs = clock.nowMs();
  const local: LocalNode = {
    port: adopted,
    onDisk: { ...onDisk, isAssessed: true },
    settings,
    instance: () => postgres.instance,
    times: postgres.times,
    readings: () => ({ ...postgres.limits.readings(), freeBytes: postgres.diskSpace.last?.fullest.freeBytes }),
    slotReserveBytes: () => postgres.walBudget.slotReserveBytes(),
    leadershipLog: () => postgres.leadershipLog(),
    onPeerAddressChanged: (peer) => postgres.onAddressChanged(peer),
    inspectForAdoption: () => adopted.inspectForRequest(),
    begin: async (loop) => {
      void postgres.diskSpace.start();
      postgres.reachability.start();
      postgres.damage.start();
      if (!hasReattached(loop)) await postgres.fenceUnlessReattached();
      // An unmanaged server must keep running whatever happens to this sidecar.
      if (!adopted.isUnmanaged) await armWatchdog();
      adopted.start();
    },
    renewFencingWatchdog: (state) => renewFencingWatchdog(watchdog, state, clock.nowMs()),
    mayKeepRunning: async (mode) => {
      await adopted.close();
      if (adopted.isUnmanaged) return true;
      const keepsPostgres = mode === "detach" || mode === "reload";
      if (!keepsPostgres || watchdog === null || core.loop.state.volatile.stopping) return false;
      return prepareRestart({
        loop: core.loop,
        clock,
        watchdog,
        environment,
        warn: (text, err) => log.logger.warn({ err }, text),
      });
    },
    shutDownPrimary: () => postgres.shutDownPrimary(),
    end: async (how, cleanly) => {
      await (how === "fence" ? postgres.close(cleanly) : postgres.detach());
      if (how === "fence") watchdog?.stop();
      await logForwarder?.close();
    },
  };
  return {
    local,
    wal: () => walOfDataNode(environment),
    restore,
    source,
    walHold,
    upgradeTarget: { postgres, start: options.start },
  };
}

/** The backup tool reads the files itself, so PostgreSQL does not count the corrupt pages that it finds. */
async function loadDamageEvidence({ jobs }: DataNodeContext, { damage }: LocalPostgres): Promise<void> {
  await damage.load();
  jobs.on("ended", ({ error }) => {
    if (error?.code === "backup_damaged") damage.suspect("a backup found corrupt pages on this node");
  });
}

/** Whether the first step took over the server that was already running. */
function hasReattached({ state: { volatile } }: Loop): boolean {
  return volatile.leading !== null || volatile.following !== null;
}

/** The watchdog is renewed by loop steps, not by a timer, so that a leader with a hung loop is fenced. */
function startFencingWatchdog(
  { config, node, environment, core, clock, log }: DataNodeContext,
  fence: () => void,
): Promise<FencingWatchdog> {
  const { dataDir, stateDir, user } = environment;
  const { suspendLimitMs } = core.loop.state.config.timings;
  const nowMs = () => clock.nowMs();
  const warn = (text: string, cause: unknown) => log.logger.warn({ err: cause }, text);
  return FencingWatchdog.start(
    { dataDir, stateDir, user, nowMs, warn, suspendLimitMs, fence, afterFencing: callbacksAfterFencing(config, node) },
    buildWatchdogUpdate(core.loop.state, nowMs()),
  );
}

function renewFencingWatchdog(watchdog: FencingWatchdog | null, state: State, nowMs: number): void {
  watchdog?.setRole(state.volatile.leading?.stage === "established" ? "primary" : "replica");
  watchdog?.renew(buildWatchdogUpdate(state, nowMs), nowMs);
}
