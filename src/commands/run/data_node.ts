/** Wires up a node with PostgreSQL: its adapter, the adoption adapter in front of it, and the fencing watchdog. */

import { createAdoptedPostgres, inspectUnmanaged } from "../../features/adoption/service.js";
import { SourceService } from "../../features/adoption/source_service.js";
import type { BackupService } from "../../features/backup/service.js";
import { walOfDataNode } from "../../features/quorum_loss/service.js";
import { startWalHold } from "../../features/quorum_loss/wal_hold.js";
import { RestoreService } from "../../features/restore/service.js";
import type { ReplicatedSettings } from "../../features/settings/service.js";
import { repairDataDirMode } from "../../postgres/data_directory/modes.js";
import { LocalPostgres } from "../../postgres/local_postgres.js";
import { containsUnknownData } from "../../sidecar/node/data_dir_checks.js";
import type { LocalNode } from "../../sidecar/node/local_node.js";
import { forwardPostgresLog } from "../../sidecar/node/postgres_log.js";
import type { DataNodeContext } from "../../sidecar/node/service.js";
import { type AdapterContext, createNodeSettings, postgresOptions } from "./postgres.js";
import { hasReattached, ServerGuard } from "./server_guard.js";

export async function createDataNode(
  context: AdapterContext & DataNodeContext,
  replicated: ReplicatedSettings,
  backups: BackupService,
  restart: () => void,
) {
  const { environment, core, log } = context;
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
  const guard = await ServerGuard.prepare(context, postgres);
  const adopted = await createAdoptedPostgres(
    { ...context, adapter: postgres, onTakenOver: async () => guard.renew(core.loop.state), copyRole: source.role },
    isUnknownData,
  );
  const onDisk = adopted.isUnmanaged ? await inspectUnmanaged(adopted, isUnknownData) : await postgres.inspect();
  const local: LocalNode = {
    port: adopted,
    onDisk: { ...onDisk, isAssessed: true },
    settings,
    instance: () => postgres.instance,
    times: postgres.times,
    readings: () => ({ ...postgres.limits.readings(), freeBytes: postgres.diskSpace.last?.fullest.freeBytes }),
    slotReserveBytes: () => postgres.walBudget.slotReserveBytes(),
    walDisk: () => postgres.diskSpace.walDisk,
    leadershipLog: () => postgres.leadershipLog(),
    onPeerAddressChanged: (peer) => postgres.onAddressChanged(peer),
    inspectForAdoption: () => adopted.inspectForRequest(),
    begin: async (loop) => {
      void postgres.diskSpace.start();
      postgres.reachability.start();
      postgres.damage.start();
      void loadSoleSlots(context, postgres);
      if (!hasReattached(loop.state)) await postgres.fenceUnlessReattached();
      // An unmanaged server must keep running whatever happens to this sidecar.
      if (!adopted.isUnmanaged) guard.renew(loop.state);
      adopted.start();
    },
    renewFencingWatchdog: (state) => guard.afterStep(state),
    newestProof: () => guard.watchdog.newestProof(),
    mayKeepRunning: async (mode) => {
      await adopted.close();
      return adopted.isUnmanaged || guard.leave(mode);
    },
    shutDownPrimary: () => postgres.shutDownPrimary(),
    end: async (how, cleanly) => {
      await (how === "fence" ? postgres.close(cleanly) : postgres.detach());
      guard.end(how);
      await logForwarder?.close();
    },
  };
  return {
    local,
    failsafe: guard.failsafe,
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

/** The core must be running, because it would not receive an earlier report, and a stopped server causes no other. */
async function loadSoleSlots({ environment, log }: AdapterContext, postgres: LocalPostgres): Promise<void> {
  await postgres.soleSlots.load().catch((err: unknown) => {
    log.logger.warn({ err }, "could not determine whether this node has logical slots that an election should keep");
  });
  await postgres.soleSlots.offerUnloggedRows(environment.durable.promotionStarted).catch((err: unknown) => {
    log.logger.warn({ err }, "could not determine whether this node has unlogged rows that an election should keep");
  });
}
