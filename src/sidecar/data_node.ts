/** Wires up a node with PostgreSQL: its adapter, the adoption adapter in front of it, and the fencing watchdog. */

import type { ClusterConfig, NodeConfig } from "../config/cluster_config.js";
import type { SettingsVersion } from "../core/messages/cluster_settings.js";
import { buildWatchdogUpdate } from "../core/sidecar_restart/restart_record.js";
import type { State } from "../core/state/state.js";
import { createAdoptedPostgres, inspectUnmanaged } from "../features/adoption/service.js";
import { LostService } from "../features/regions/service/lost/service.js";
import { startWalHold } from "../features/regions/wal_hold.js";
import { dataNodeWal } from "../features/regions/service/lost_wal/local_wal.js";
import { ClusterRecovery } from "../features/restore/service/commit/cluster_recovery.js";
import { RestoreCommitService } from "../features/restore/service/commit/requests.js";
import { createRestoredCopy } from "../features/restore/service.js";
import { callbacksAfterFencing } from "../node/callbacks/events.js";
import { containsUnknownData } from "../node/data_dir_checks.js";
import type { DataNodeEnvironment } from "../node/environment.js";
import type { LocalNode } from "../node/local_node.js";
import { forwardPostgresLog } from "../node/postgres_log.js";
import { prepareRestart } from "../node/shutdown.js";
import { repairDataDirMode } from "../postgres/data_directory/modes.js";
import { FencingWatchdog } from "../postgres/fencing_watchdog/fencing_watchdog.js";
import type { LocalPostgres } from "../postgres/local_postgres.js";
import type { Loop } from "../runtime/loop.js";
import type { Log } from "../telemetry/log.js";
import { createLocalPostgres, createNodeSettings, type Link } from "./postgres.js";

interface Parts {
  readonly config: ClusterConfig;
  readonly node: NodeConfig;
  readonly environment: DataNodeEnvironment;
  readonly link: Link;
  readonly log: Log;
}

export async function createDataNode(parts: Parts, cached: SettingsVersion | null = null): Promise<LocalNode> {
  const { environment, link, log } = parts;
  const isUnknownData = await containsUnknownData(environment);
  // Settings are validated before the first start, and may refer to a TLS key in the data directory.
  if (!isUnknownData) await repairDataDirMode(environment.dataDir, (text) => log.logger.warn(text));
  const logForwarder = await forwardPostgresLog(environment, log);
  const settings = createNodeSettings(parts, () => postgres.reconfiguration, cached);
  const restoredCopy = createRestoredCopy(parts, () => postgres.instance);
  const recovery = new ClusterRecovery(parts, () => postgres.instance);
  const { afterPrivatePromotion } = recovery;
  const postgres: LocalPostgres = createLocalPostgres({ ...parts, logForwarder, settings, afterPrivatePromotion });
  link.restoreCommit = new RestoreCommitService(postgres, () => link.loop?.state, recovery);
  if (!isUnknownData) link.holdWal = await startWalHold(parts);
  link.lost = createLostService(parts, postgres);
  let watchdog: FencingWatchdog | null = null;
  const armWatchdog = async (): Promise<void> => {
    if (link.loop !== null) watchdog ??= await startFencingWatchdog(parts, link.loop);
  };
  const adopted = await createAdoptedPostgres({ ...parts, adapter: postgres, onTakenOver: armWatchdog }, isUnknownData);
  const onDisk = adopted.isUnmanaged ? await inspectUnmanaged(adopted, isUnknownData) : await postgres.inspect();
  // Health checks must not fail until the first poll of a server that has just responded.
  if (onDisk.running !== null) link.observedMs = link.clock.nowMs();
  return {
    port: adopted,
    onDisk,
    settings,
    instance: () => postgres.instance,
    times: postgres.times,
    leadershipLog: () => postgres.leadershipLog(),
    onPeerAddressChanged: (peer) => postgres.onAddressChanged(peer),
    inspectForAdoption: () => adopted.inspectForRequest(),
    begin: async (loop) => {
      void postgres.diskSpace.start();
      restoredCopy.load().catch((err: unknown) => log.logger.warn({ err }, "could not load the restored copy"));
      postgres.reachability.start();
      if (!hasAdopted(loop)) await postgres.fenceUnlessReattached();
      // An unmanaged server must keep running whatever happens to this sidecar.
      if (!adopted.isUnmanaged) await armWatchdog();
      adopted.start();
    },
    mayKeepRunning: async (mode) => {
      await adopted.close();
      if (adopted.isUnmanaged) return true;
      const { loop, clock } = link;
      const keepsPostgres = mode === "leave" || mode === "reload";
      if (!keepsPostgres || watchdog === null || loop === null) return false;
      return prepareRestart({
        loop,
        clock,
        watchdog,
        environment,
        warn: (text, err) => log.logger.warn({ err }, text),
      });
    },
    end: async (how, cleanly) => {
      // Fencing must not wait for the backup tool.
      const copyClosed = restoredCopy
        .close()
        .catch((err: unknown) => log.logger.warn({ err }, "could not stop the restored copy"));
      await (how === "fence" ? postgres.close(cleanly) : postgres.detach());
      if (how === "fence") watchdog?.stop();
      await Promise.all([logForwarder?.close(), copyClosed, link.lost?.close()]);
    },
  };
}

function createLostService({ node, environment, link }: Parts, postgres: LocalPostgres): LostService {
  const wal = () => dataNodeWal(environment.dataDir, environment.programs.binaries.major);
  return new LostService({ node, state: () => link.loop?.state, wal, instance: () => postgres.instance });
}

/** Whether the first step took over the server that was already running. */
function hasAdopted({ state: { volatile } }: Loop): boolean {
  return volatile.leading !== null || volatile.following !== null;
}

/** The watchdog is renewed by loop steps, not by a timer, so that a leader with a hung loop is fenced. */
async function startFencingWatchdog(
  { config, node, environment, link, log }: Parts,
  loop: Loop,
): Promise<FencingWatchdog> {
  const { dataDir, stateDir, user } = environment;
  const nowMs = () => link.clock.nowMs();
  const warn = (text: string, cause: unknown) => log.logger.warn({ err: cause }, text);
  const watchdog = await FencingWatchdog.start(
    { dataDir, stateDir, user, nowMs, warn, afterFencing: callbacksAfterFencing(config, node) },
    buildWatchdogUpdate(loop.state, nowMs()),
  );
  link.fencingWatchdog = watchdog;
  renewFencingWatchdog(link, loop.state);
  return watchdog;
}

export function renewFencingWatchdog(
  { fencingWatchdog: watchdog, clock }: Pick<Link, "fencingWatchdog" | "clock">,
  state: State,
): void {
  const nowMs = clock.nowMs();
  watchdog?.setRole(state.volatile.leading?.stage === "established" ? "primary" : "replica");
  watchdog?.renew(buildWatchdogUpdate(state, nowMs), nowMs);
}
