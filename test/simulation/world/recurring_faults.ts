/** Faults that no automatic action repairs: they are the same on every node, or follow the workload to the next one. */
import type { ClientPaths } from "../../../src/core/messages/probes.js";
import { timingsFrom } from "../../../src/core/timings.js";
import type { RecurringFault } from "../schedule/config.js";
import type { Machine } from "./machine.js";
import type { World } from "./world.js";

export const RENEW_US = 250_000;
const FULL_BYTES = 2 ** 20;
const FREE_BYTES = 2 ** 40;

export interface Targets {
  /** The leader, once the clients have reconnected to it. */
  readonly loaded: Machine | undefined;
  /** The standby that a fault of one node strikes. */
  readonly standby: Machine;
  /** False at the first call. */
  readonly hasBegun: boolean;
}

/** Called every `RENEW_US` while the fault lasts. */
export function renewFault(world: World, fault: RecurringFault, { loaded, standby, hasBegun }: Targets): void {
  const servers = world.machines.filter((machine) => !machine.witness);
  switch (fault) {
    case "primary_refuses":
      return loaded?.postgres.refuseConnections(2 * RENEW_US);
    case "primary_hangs": {
      const { stallMs, detectMs } = timingsFrom(world.detectMs, world.config);
      if (loaded !== undefined && loaded.storageHangsUntilUs < world.nowUs)
        loaded.hangStorage(2 * (stallMs + detectMs) * 1000);
      return;
    }
    case "primary_fills_disk":
      for (const machine of servers) reportDiskSpace(machine, machine === loaded ? FULL_BYTES : FREE_BYTES);
      return;
    case "all_refuse":
      for (const { postgres } of servers) postgres.refuseConnections(2 * RENEW_US);
      return;
    case "all_disks_full":
      for (const machine of servers) reportDiskSpace(machine, FULL_BYTES);
      return;
    case "all_lose_shared_memory":
      if (!hasBegun) for (const { postgres } of servers) postgres.probes.loseSharedMemory();
      return;
    case "no_transaction_ids":
      world.refusesRecordsUntilUs = world.nowUs + 2 * RENEW_US;
      if (!hasBegun) loaded?.postgres.killPostmaster();
      return;
    case "standby_loses_wal":
      if (standby.loop?.state.volatile.postgres.clientAccess !== "open") return;
      standby.postgres.killPostmaster();
      for (const { postgres } of servers) postgres.replication.slots.lose(standby.id);
      return;
    case "standby_fails_logins": {
      if (loaded === undefined) return;
      const fails = standby.postgres.running && standby.postgres.listens;
      const failed = fails ? [{ node: standby.id, error: "could not load library", failsLogin: true }] : [];
      reportPaths(loaded, { failed, passed: [loaded.id] });
      return reportPaths(standby, { failed: [], passed: [loaded.id] });
    }
  }
}

/** Withdraws the reports that `renewFault` has made. */
export function endFault(world: World): void {
  for (const machine of world.machines) {
    reportDiskSpace(machine, FREE_BYTES);
    reportPaths(machine, { failed: [], passed: [] });
  }
}

export function reportDiskSpace(machine: Machine, freeBytes: number): void {
  const diskSpace = { freeBytes, lacking: freeBytes < 2 ** 25 };
  if (machine.loop !== null)
    machine.whenAwake(() => machine.deliver({ kind: "postgres", report: { kind: "disk_space_observed", diskSpace } }));
}

function reportPaths(machine: Machine, paths: ClientPaths): void {
  machine.deliver({ kind: "postgres", report: { kind: "client_paths_observed", paths } });
}
